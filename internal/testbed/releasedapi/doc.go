// SPDX-License-Identifier: Apache-2.0

// Package releasedapi keeps lists of what gust's releases have offered: commands and flags, conf keys, REST routes, Thrift methods, metrics,
// values of the Helm chart, and Java and Python names. A test named TestReleased... in each package concerned passes today's list to [Keeps].
//
// The lists in testdata are what those same tests wrote when scripts/record-release ran them in the source of each release, except for
// logviewer-paths.txt, which has one path for each pattern in the release's logviewer/routes.go. Lines are never removed from them.
// releases.txt has the version and the commit of each release, the oldest first.
// The Go API is compared by scripts/apidiff, and stored data by compat-tests/takeover/upgrade.
//
// It is no part of the product.
package releasedapi
