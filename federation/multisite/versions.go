// SPDX-License-Identifier: Apache-2.0

// This file has what a member knows of the versions of a topology. Who made the versions and what they changed stays in the home.

package multisite

import "fmt"

// maxVersions limits the entries of a topology's history of updates that a member keeps.
const maxVersions = 16

// Version is one entry of a topology's history of updates, with only the fields of update.Version that the home shares with members.
type Version struct {
	Number   int    `json:"number"`
	Kind     string `json:"kind"`
	Restores int    `json:"restores,omitempty"`
	Time     int64  `json:"time"`
	Status   string `json:"status"`
}

// LimitVersions returns the newest maxVersions of a peer's version history, with their texts truncated to a size that is safe to store.
func LimitVersions(all []Version) (kept []Version) {
	for _, v := range all[max(len(all)-maxVersions, 0):] {
		v.Kind = fmt.Sprintf("%.30s", v.Kind)
		v.Status = fmt.Sprintf("%.30s", v.Status)
		kept = append(kept, v)
	}
	return kept
}
