// SPDX-License-Identifier: Apache-2.0

// This file is difference 10: a JAR that was not uploaded, on Storm 3.

package diffs

func diff10() Diff {
	outside := func(location string) any {
		return map[string]any{"class": "AuthorizationException", "message": "uploadedJarLocation " + location + " is not inside the nimbus inbox. " +
			"Topology jars must be uploaded through beginFileUpload/uploadChunk/finishFileUpload before the topology is submitted."}
	}
	return Diff{
		Number: 10,
		Name:   "JarLocationException",
		Sentence: "A submit whose JAR is not one that was uploaded to Nimbus's inbox is refused with an InvalidTopologyException, " +
			"where Storm 3 answers with an AuthorizationException.",
		Major:    3,
		Scenario: Refusals,
		At: []Place{
			refusal("jar empty", outside(""), invalid("No JAR was uploaded for the topology: its location is empty")),
			refusal("jar missing", outside("/nowhere/stormjar-x.jar"), invalid("Uploaded JAR '/nowhere/stormjar-x.jar' is not in the inbox of Nimbus")),
		},
	}
}
