// SPDX-License-Identifier: Apache-2.0

// This file defines how the members get the files of a topology's next version while the running version still works.
//
// The home announces the version in its record. Each site of that version fetches its site part as if to admit it, and its Nimbus checks
// the part and keeps the files. That is called staging. Files are identified by their content, so none is sent that a site already has.

package multisite

import "slices"

// maxUpcoming limits the versions that a site stages for one peer at a time.
const maxUpcoming = 64

// Upcoming is the version that is about to replace a topology.
type Upcoming struct {
	ID string `json:"id"`
	// Members are the member sites of the upcoming version's first placement.
	Members []string `json:"members"`
}

// Includes reports whether a site is to stage the version. u may be nil.
func (u *Upcoming) Includes(site string) bool { return u != nil && slices.Contains(u.Members, site) }

// Staging says whether one site has fetched the files of a topology's next version.
type Staging struct {
	ID   string `json:"id"`
	Site string `json:"site"`
	Done bool   `json:"done,omitempty"`
	// Refused is why the site's last attempt to stage the version has failed.
	Refused string `json:"refused,omitempty"`
}

// StagingSteps returns a Stage step for each upcoming version in a peer's view whose id is not in staged.
func StagingSteps(peer string, theirs View, staged []string) (steps []Step) {
	for _, id := range theirs.Upcoming[:min(len(theirs.Upcoming), maxUpcoming)] {
		if !slices.Contains(staged, id) {
			steps = append(steps, Step{Do: Stage, Peer: peer, ID: id})
		}
	}
	return steps
}
