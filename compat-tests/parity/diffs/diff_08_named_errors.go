// SPDX-License-Identifier: Apache-2.0

// This file is difference 8: requests that name something unknown.

package diffs

func diff08() Diff {
	application := func(text string) any {
		return map[string]any{"class": "TApplicationException", "message": text, "type": 6.0}
	}
	named := func(name, method, text string) Place {
		return refusal(name, application("Internal error processing "+method), application(text))
	}
	return Diff{
		Number: 8,
		Name:   "NamedErrors",
		Sentence: "A request that names something unknown or asks for something impossible gets a TApplicationException that says what is wrong, " +
			"where Storm's says \"Internal error\".",
		Scenario: Refusals,
		At: []Place{
			named("blob bad key", "getBlobMeta", `not a key for a blob: "a/b"`),
			named("chunk to unknown location", "uploadChunk", `session "/nowhere/stormjar-x.jar": no such session is open`),
			named("finish unknown location", "finishFileUpload", `session "/nowhere/stormjar-x.jar": no such session is open`),
		},
	}
}
