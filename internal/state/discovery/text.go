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
	"github.com/gust-stream/gust/internal/format/termtext"
)

// Lines describes the report, and ends with the configuration to paste. A topology without Java components has no lines.
// The names in them come from the topology, so the caller makes them printable. Without all, the fields that cannot be kept share one line.
func (r Report) Lines(all bool) (lines []string) {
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
			lines = append(lines, c.lines(id, all)...)
		}
	}
	if line := r.foldedLine(); line != "" && !all {
		lines = append(lines, line)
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
		lines = append(lines, "gust cannot tell which of this state is worth keeping; a cache or a buffer is not. To keep all of it, submit the topology to gust with:")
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

// foldedLine counts the fields that cannot be kept, or is "" if there are none.
func (r Report) foldedLine() string {
	var parts []string
	total := 0
	for _, id := range slices.Sorted(maps.Keys(r.Components)) {
		shown := slices.DeleteFunc(slices.Clone(r.Components[id].Fields), r.Components[id].isDetail)
		if n := len(r.Components[id].Fields) - len(shown); n > 0 {
			parts = append(parts, fmt.Sprintf("%d of %s", n, id))
			total += n
		}
	}
	if total == 0 {
		return ""
	}
	return fmt.Sprintf("%s cannot be kept across a crash (%s); --all-fields gives the reasons.",
		termtext.Plural(total, "field"), strings.Join(parts, ", "))
}

// isDetail reports whether nothing can be done about a field, and it does not stand in the way of others.
func (c *Component) isDetail(f Field) bool {
	blocks := f.How == refused && slices.ContainsFunc(c.Fields, Field.canBeKept)
	return !f.Kept && !f.canBeKept() && !blocks
}

func (c *Component) lines(id string, all bool) (lines []string) {
	for _, path := range slices.Sorted(maps.Keys(c.Unknown)) {
		lines = append(lines, fmt.Sprintf("%s, field %s: named in the configuration, but the bolt has no such instance field and cannot start%s",
			id, path, spelling.Hint(path, c.Unknown[path])))
	}
	for _, f := range c.Fields {
		if c.isDetail(f) && !all {
			continue
		}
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
	if missing := c.missing(); missing != nil {
		lines = append(lines, fmt.Sprintf("%s: a restore may be inexact without %s, on which a kept field or an emit may depend.", id, strings.Join(missing, ", ")))
	}
	if c.skippedByAuto() && slices.ContainsFunc(c.Fields, func(f Field) bool { return f.canBeKept() && !f.Kept }) {
		lines = append(lines, id+": auto skips this bolt, so it starts empty, apart from fields that are already stored. "+
			"Name its other fields only if they do not depend on the refused ones.")
	}
	return lines
}
