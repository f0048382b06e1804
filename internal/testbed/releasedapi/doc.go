// SPDX-License-Identifier: Apache-2.0

// Package releasedapi provides gust's releases to tests, and checks that what follows the user docs of [Documented] keeps working.
//
// The programs in that release's docs, examples and templates are checked here, and its command lines and YAML files in cmd/gust. They are
// read from the release's source, which [Source] takes from the git history.
//
// The lists in testdata have what the reference shows: commands and flags, conf keys, REST routes, metrics, values of the Helm chart, and
// the documented and stored Java classes. A test named TestReleased... in each package concerned passes today's list to [Keeps]. The lists
// are what those same tests wrote when scripts/record-release ran them in the source of each release, except for logviewer-paths.txt, which
// has one path for each pattern in the release's logviewer/routes.go. releases.txt has the version and the commit of each release, the
// oldest first. Stored data is checked by compat-tests/takeover/upgrade.
//
// It is no part of the product.
package releasedapi
