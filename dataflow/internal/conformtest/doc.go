// SPDX-License-Identifier: Apache-2.0

// Package conformtest tests that a format or a sink carries each value unchanged, or says why not. It generates types with tags, and records
// with the values at the edges of their types. The connector writes them, and a program that shares no code with it reads them. To test
// reading, such a program writes them.
//
// A connector joins with a test in its own package:
//
//	conformtest.Run(t, conformtest.Connector{Tag: "db", TimeUnit: time.Microsecond, Carry: func(t *testing.T, cases []*conformtest.Case) {
//		for _, c := range cases {
//			// Set c.Refusal if the connector refuses c.Shape.Type. Otherwise, for each r of c.Records,
//			// write r.Value, and set r.Err or call r.Saw with what the other program has read.
//		}
//	}})
//
// The expected values come from the generator's own model of each type, a [Shape], and not from package gotype, which is under test too.
// A run is seeded and quick. The flags -conformance.seed and -conformance.types choose another, and the tag "live" makes it longer.
package conformtest
