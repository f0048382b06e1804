// SPDX-License-Identifier: Apache-2.0

// This file warns of spouts that begin again after a restart, while the bolts go on with their kept fields.

package discovery

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SpoutWarnings analyses only the spouts of a topology. It says nothing of one that cannot be analysed, because the workers warn too.
func SpoutWarnings(ctx context.Context, in Input) (warnings []string) {
	spouts := javaComponents(in.Conf, in.Topology)
	maps.DeleteFunc(spouts, func(_ string, c *Component) bool { return !c.spout || c.Trident != nil })
	if len(spouts) == 0 || analyse(ctx, in, slices.Collect(maps.Values(spouts))) != nil {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(spouts)) {
		if line := spouts[id].positionLine(id); line != "" {
			warnings = append(warnings, line)
		}
	}
	return warnings
}

// positionLine returns "" unless the component is a spout with its position in fields.
func (c *Component) positionLine(id string) string {
	if len(c.Position) == 0 {
		return ""
	}
	return fmt.Sprintf("the spout %q seems to have its position only in \"%s\", so it begins again after a restart or a new submit, "+
		"and bolts with kept fields get its tuples twice", id, strings.Join(c.Position, `", "`))
}
