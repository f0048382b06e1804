// SPDX-License-Identifier: Apache-2.0

// This file is difference 9: a submit without a JAR.

package diffs

func diff09() Diff {
	return Diff{
		Number:   9,
		Name:     "NullJar",
		Sentence: "A submit without the location of a JAR is refused with an InvalidTopologyException, where Storm answers an internal error.",
		Scenario: Refusals,
		At:       []Place{refusal("jar null", internal(), invalid("No JAR was uploaded for the topology: its location is empty"))},
	}
}
