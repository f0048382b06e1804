// SPDX-License-Identifier: Apache-2.0

// This file relates the ids of a topology's versions to its name.

package update

import "regexp"

// versionID matches a topology id, which is the name, a counter and a time.
var versionID = regexp.MustCompile(`^(.+)-\d+-\d+$`)

// NameOf returns the name of the topology to which an id belongs, or "" if it is not an id.
func NameOf(id string) string {
	if found := versionID.FindStringSubmatch(id); found != nil {
		return found[1]
	}
	return ""
}
