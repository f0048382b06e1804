// SPDX-License-Identifier: Apache-2.0

// This file warns of spouts that begin again after a restart, while the bolts go on with their kept fields.

package discovery

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// SpoutWarnings says which spouts seem to begin again after a restart.
func (r Report) SpoutWarnings() (warnings []string) {
	for _, id := range slices.Sorted(maps.Keys(r.Components)) {
		if line := r.Components[id].positionLine(id); line != "" {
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
