// SPDX-License-Identifier: Apache-2.0

// Package archtest has the tests that keep the structure of the source. They check that imports follow layers.txt and form no circle
// between top-level directories, that pure packages perform no I/O, that every package has one doc comment, and that every file
// begins with its licence and stays short.
//
// The package consists of test files only.
package archtest
