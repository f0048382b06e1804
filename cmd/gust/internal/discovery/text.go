// SPDX-License-Identifier: Apache-2.0

// This file puts a report into words.

package discovery

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/spelling"
)

// Lines describes the report, and ends with the configuration to paste. A topology without Java components has no lines.
// The names in them come from the topology, so the caller makes them printable.
func (r Report) Lines() (lines []string) {
	failed := map[string][]string{}
	var trident *TridentState
	for _, id := range slices.Sorted(maps.Keys(r.Components)) {
		switch c := r.Components[id]; {
		case c.Error != "":
			failed[c.Error] = append(failed[c.Error], id)
		case c.Trident != nil:
			trident = c.Trident
		case c.Refusal != "":
			lines = append(lines, fmt.Sprintf("%s: no field can be kept, because %s", id, c.Refusal))
		default:
			lines = append(lines, c.lines(id)...)
		}
	}
	if trident != nil && trident.Kept {
		lines = append(lines, "Trident's MemoryMapState: kept")
	} else if trident != nil {
		lines = append(lines, "Trident's MemoryMapState: lost in a crash; can be kept")
	}
	for _, reason := range slices.Sorted(maps.Keys(failed)) {
		lines = append(lines, fmt.Sprintf("The fields of %s were not analysed: %s", strings.Join(failed[reason], ", "), reason))
	}
	if len(lines) == 0 && len(r.Components) > 0 {
		lines = append(lines, "No field was found that a crash would erase.")
	}
	_, advisesWaiting := r.Configuration[config.GustStateFieldsMaxWaiting]
	if advisesWaiting && len(r.Configuration) == 1 {
		lines = append(lines, "For a higher rate, submit the topology to gust with:")
	} else if len(r.Configuration) > 0 {
		lines = append(lines, "To keep this state, submit the topology to gust with:")
	}
	for _, key := range slices.Sorted(maps.Keys(r.Configuration)) {
		value, _ := json.Marshal(r.Configuration[key]) // It holds only what came from JSON, which is valid both in YAML and after -c.
		lines = append(lines, fmt.Sprintf("  %s: %s", key, value),
			fmt.Sprintf("  or, after storm jar: -c '%s=%s'", key, strings.ReplaceAll(string(value), "'", `'\''`)))
	}
	if advisesWaiting {
		lines = append(lines, fmt.Sprintf("With %s, each spout task may have that many tuples beyond %s, which only wait for a commit.",
			config.GustStateFieldsMaxWaiting, config.TopologyMaxSpoutPending))
	}
	return lines
}

func (c *Component) lines(id string) (lines []string) {
	for _, path := range slices.Sorted(maps.Keys(c.Unknown)) {
		lines = append(lines, fmt.Sprintf("%s, field %s: named in the configuration, but the bolt has no such instance field and cannot start%s",
			id, path, spelling.Hint(path, c.Unknown[path])))
	}
	for _, f := range c.Fields {
		var status string
		switch {
		case f.Kept && f.canBeKept():
			status = "kept as a " + f.How + ", because"
		case f.Kept:
			status = "named in the configuration, although"
		case f.canBeKept():
			status = "lost in a crash; can be kept as a " + f.How + ", because"
		default:
			status = "lost in a crash; " + f.How + ", because"
		}
		lines = append(lines, fmt.Sprintf("%s, field %s: %s %s", id, f.Path, status, f.Reason))
		if f.Cost != nil {
			lines = append(lines, "  in its most expensive task: "+f.Cost.String())
		}
		if f.surprises() {
			lines = append(lines, "  that task keeps it as a "+f.Cost.How)
		}
	}
	if line := c.positionLine(id); line != "" {
		lines = append(lines, "Note: "+line)
	}
	if c.skippedByAuto() && slices.ContainsFunc(c.Fields, func(f Field) bool { return f.canBeKept() && !f.Kept }) {
		lines = append(lines, id+": auto skips this bolt. Name its other fields only if they do not depend on the refused ones.")
	}
	return lines
}
