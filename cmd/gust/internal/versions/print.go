// SPDX-License-Identifier: Apache-2.0

// This file prints plans and histories.

package versions

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// PlanLines describes what Nimbus has accepted, or in a dry run would accept.
func PlanLines(p update.Plan, dryRun bool) []string {
	tense := func(is, would string) string {
		if dryRun {
			return would
		}
		return is
	}
	switch x := p.Next; {
	case p.Cancels:
		return []string{termtext.Linef("The update of %s to version %d %s cancelled, and version %d keeps running.", p.Topology, x.Number, tense("is", "would be"), p.Running)}
	case p.Running == 0:
		return []string{termtext.Linef("No topology %s %s running, so it %s submitted.", p.Topology, tense("was", "is"), tense("has been", "would be"))}
	case x.Restores > 0:
		return append([]string{termtext.Linef("%s %s from version %d to the code of version %d, as version %d:",
			tense("Rolling back", "Would roll back"), p.Topology, p.Running, x.Restores, x.Number)}, changeLines(&x)...)
	default:
		return append([]string{termtext.Linef("%s %s from version %d to version %d:", tense("Updating", "Would update"), p.Topology, p.Running, x.Number)},
			changeLines(&x)...)
	}
}

func changeLines(x *update.Version) (lines []string) {
	if len(x.Changes) == 0 && x.Kind != update.Submitted {
		return []string{"  nothing differs, so the workers only restart"}
	}
	for _, change := range x.Changes {
		lines = append(lines, termtext.Linef("  %s", change))
	}
	return lines
}

// HistoryLines returns a table of the versions, followed by what each has changed.
func HistoryLines(h update.History) []string {
	lines := termtext.Table("VERSION\tTIME\tBY\tKIND\tSTATUS\tID", h.Versions, func(x *update.Version) []string {
		number, kind := strconv.Itoa(x.Number), string(x.Kind)
		if x.Number == h.Current {
			number += " (current)"
		}
		if x.Restores > 0 {
			kind += fmt.Sprintf(" to %d", x.Restores)
		}
		return []string{number, termtext.Time(x.Time), cmp.Or(x.By, "-"), kind, string(x.Status), x.ID}
	})
	for i := range h.Versions {
		x := &h.Versions[i]
		details := changeLines(x)
		if x.Why != "" {
			details = append(details, termtext.Linef("  %s: %s", x.Status, x.Why))
		}
		if len(details) > 0 {
			lines = append(append(lines, "", fmt.Sprintf("Version %d:", x.Number)), details...)
		}
	}
	return lines
}
