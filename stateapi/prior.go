// SPDX-License-Identifier: Apache-2.0

// This file names the copy of a state that an update keeps until its new version is healthy.

package stateapi

import "strings"

// priorPrefix cannot begin a component's name, because Storm reserves two underscores.
const priorPrefix = "__before-"

// PriorName returns the Name.Component under which a state is kept as it was before the topology with an id.
func PriorName(topologyID, state string) string { return priorPrefix + topologyID + "/" + state }

// ParsePrior reverses PriorName.
func ParsePrior(name string) (topologyID, state string, ok bool) {
	rest, ok := strings.CutPrefix(name, priorPrefix)
	topologyID, state, _ = strings.Cut(rest, "/")
	return topologyID, state, ok
}
