// SPDX-License-Identifier: Apache-2.0

// This file parses versions and looks them up in the maps of the configuration.

package stormversion

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// Line is a release line. Storm compares versions by major and minor number only, because all releases of a line are compatible.
type Line struct{ Major, Minor int }

// Parse returns the line of a version. A version that cannot be read has the line -1.-1, which is not known.
func Parse(version string) Line {
	first, rest, _ := strings.Cut(version, ".")
	second, _, _ := strings.Cut(rest, ".")
	major, err := strconv.Atoi(first)
	minor, err2 := strconv.Atoi(second)
	if err != nil || err2 != nil {
		return Line{-1, -1}
	}
	return Line{major, minor}
}

// Known reports whether the version could be read.
func (l Line) Known() bool { return l != Line{-1, -1} }

// Before reports whether the line is known and older than the given one.
func (l Line) Before(major, minor int) bool { return l.Known() && l.compare(Line{major, minor}) < 0 }

func (l Line) compare(o Line) int {
	return cmp.Or(cmp.Compare(l.Major, o.Major), cmp.Compare(l.Minor, o.Minor))
}

// Compare orders two versions by their lines.
func Compare(a, b string) int { return Parse(a).compare(Parse(b)) }

// Release is the result of a look-up.
type Release struct {
	Version string
	// Entry is the map's value for the release. It is "" for the release of the Storm home.
	Entry string
}

// Choose picks the release for a wanted version from the Storm home and a map such as supervisor.worker.version.classpath.map. As in
// Storm, that is the same or the next newer line of the same major version, or else the next older one, and entries for the home's own
// line are ignored. Of two entries for one line, the one with the greater text counts. If no release has the major version, Choose
// returns the home and false.
func Choose(byVersion map[string]any, home, wanted string) (Release, bool) {
	versions, want := []string{home}, Parse(wanted)
	for version := range byVersion {
		if Parse(version) != Parse(home) {
			versions = append(versions, version)
		}
	}
	versions = slices.DeleteFunc(versions, func(version string) bool { return Parse(version).Major != want.Major })
	if len(versions) == 0 {
		return Release{Version: home}, false
	}
	slices.SortFunc(versions, func(a, b string) int { return cmp.Or(Compare(a, b), strings.Compare(b, a)) })
	versions = slices.CompactFunc(versions, func(a, b string) bool { return Parse(a) == Parse(b) })
	chosen := versions[len(versions)-1]
	if i := slices.IndexFunc(versions, func(version string) bool { return Parse(version).compare(want) >= 0 }); i >= 0 {
		chosen = versions[i]
	}
	if entry, _ := byVersion[chosen].(string); entry != "" && chosen != home {
		return Release{Version: chosen, Entry: entry}, true
	}
	return Release{Version: home}, true
}

// OfLine returns a map's value for exactly the line of a version, or "".
func OfLine(byVersion map[string]any, version string) string {
	key := ""
	for other := range byVersion {
		if Parse(other) == Parse(version) && other > key {
			key = other
		}
	}
	value, _ := byVersion[key].(string)
	return value
}
