// SPDX-License-Identifier: Apache-2.0

// This file is difference 11: a secret that is empty.

package diffs

func diff11() Diff {
	return Diff{
		Number:   11,
		Name:     "EmptySecret",
		Sentence: "getTopologyConf shows an empty secret as empty, where Storm 3 masks it like any other.",
		Major:    3,
		Scenario: EveryTopology,
		At:       []Place{{Path: []string{"conf", "drpc.https.keystore.password"}, Stock: "*****", Gust: ""}},
	}
}
