// SPDX-License-Identifier: Apache-2.0

// This file reads a home with several releases of Storm, as gust's packages have.
//
// The newest release lies in the home itself. Each older one has its lib and lib-worker in releases/VERSION. All share the home's conf,
// extlib, log4j2 and data.

package stormhome

import (
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/internal/format/stormversion"
)

const releasesDir = "releases"

// Storm2 is the release of Storm 2 that gust's packages carry. It is also the only one that those of 0.7.0 and earlier have.
const Storm2 = "2.8.3"

// Releases returns the versions in a home with several releases, from the newest down. It returns nil for any other home.
func Releases(home string) []string {
	if home == "" {
		return nil
	}
	older := newestFirst(filepath.Join(home, releasesDir), "")
	if len(older) == 0 {
		return nil
	}
	for i, dir := range older {
		older[i] = filepath.Base(dir)
	}
	if own := Release(home); own != "" {
		return slices.Insert(older, 0, own)
	}
	return nil
}

// Provides reports whether a release meets a request for a version: it has the same first two numbers, and is no older.
func Provides(release, wanted string) bool {
	return stormversion.Compare(release, wanted) == 0 && !olderThan(release, numbers(wanted)...)
}

// Libraries returns the directory that has the lib and lib-worker of a release of a home.
func Libraries(home, version string) string {
	if dir := filepath.Join(home, releasesDir, version); home != "" && CheckVersion(version) == nil && isDir(dir) {
		return dir
	}
	return home
}
