// SPDX-License-Identifier: Apache-2.0

// Package transcript plays the files that hold the Go and the Java implementation of early failure to the same decisions. They are in
// java/src/test/resources/transcripts, whose README has their format.
package transcript
