// SPDX-License-Identifier: Apache-2.0

// This file reads the renames of an update.

package update

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// ParseRenamed returns the new name of each component, given entries of the form OLD=NEW.
func ParseRenamed(entries []string) (map[string]string, error) {
	renamed := map[string]string{}
	for _, entry := range entries {
		old, next, _ := strings.Cut(entry, "=")
		switch {
		case old == "" || next == "" || old == next:
			return nil, fmt.Errorf("%.200q is not an old and a new name, such as count=totals", entry)
		case renamed[old] != "" || slices.Contains(slices.Collect(maps.Values(renamed)), next):
			return nil, fmt.Errorf("%.200q has a name that another rename has too", entry)
		}
		renamed[old] = next
	}
	return renamed, nil
}
