// SPDX-License-Identifier: Apache-2.0

// Package groupingtest holds test cases for groupings. compat-tests runs them on both Storm's classes and gust's, and the unit
// test of package grouping replays Storm's recorded results. Only tests use it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package groupingtest
