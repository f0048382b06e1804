// SPDX-License-Identifier: Apache-2.0

// This file finds the version and the commit that this binary was built from.

package command

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// version and commit are set by the linker in the binaries of "make dist".
var version, commit string //nolint:gochecknoglobals // the linker can set nothing else

// lastRelease is the version from which builds count on if the repository has no tag for it.
const lastRelease = "0.7.0"

// build identifies the source of a binary. commit is empty if it is not known.
type build struct{ Version, Commit string }

// ThisBuild returns what the linker was told, or else what the go command has recorded.
func ThisBuild() build {
	if version != "" {
		return build{version, commit}
	}
	info, _ := debug.ReadBuildInfo()
	b := recordedBuild(info)
	if snapshot, untagged := strings.CutPrefix(b.Version, "0.0.0-"); untagged {
		b.Version = lastRelease + "+" + strings.ReplaceAll(snapshot, "+", ".")
	}
	return b
}

// recordedBuild reads the build information, which may be nil. A build in a checkout records the commit. After "go install" of a commit
// without a tag, the commit is the end of the module's pseudo-version.
func recordedBuild(info *debug.BuildInfo) build {
	if info == nil {
		return build{Version: "(devel)"}
	}
	b := build{Version: cmp.Or(strings.TrimPrefix(info.Main.Version, "v"), "(devel)")}
	for _, setting := range info.Settings {
		if setting.Key == "vcs.revision" {
			b.Commit = setting.Value[:min(len(setting.Value), 12)]
			return b
		}
	}
	parts := strings.Split(b.Version, "-")
	if last := parts[len(parts)-1]; len(parts) >= 3 && len(last) == 12 && strings.Trim(last, "0123456789abcdef") == "" {
		b.Commit = last
	}
	return b
}

func (b build) String() string {
	if b.Commit == "" {
		return b.Version
	}
	return b.Version + " (commit " + b.Commit + ")"
}
