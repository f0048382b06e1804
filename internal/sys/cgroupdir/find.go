// SPDX-License-Identifier: Apache-2.0

// This file combines a process's memberships with the mounted hierarchies.

package cgroupdir

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Find returns the directory of the group in which a process is for a controller. proc is where procfs is mounted, and pid may be "self".
func Find(proc, pid, controller string) (dir string, v2 bool, err error) {
	memberships, err := os.ReadFile(filepath.Join(proc, pid, "cgroup"))
	if err != nil {
		return "", false, err
	}
	mounts, err := os.ReadFile(filepath.Join(proc, "self", "mountinfo"))
	if err != nil {
		return "", false, err
	}
	path, v2 := membership(string(memberships), controller)
	unescape := strings.NewReplacer(`\040`, " ", `\134`, `\`).Replace
	for line := range strings.Lines(string(mounts)) {
		before, after, _ := strings.Cut(line, " - ")
		mount := strings.Fields(before)
		system := strings.Fields(after)
		if len(mount) < 5 || len(system) < 3 {
			continue
		}
		fits := v2 && system[0] == "cgroup2" || !v2 && system[0] == "cgroup" && slices.Contains(strings.Split(system[2], ","), controller)
		if below, err := filepath.Rel(unescape(mount[3]), path); fits && err == nil && filepath.IsLocal(below) {
			return filepath.Join(unescape(mount[4]), below), v2, nil
		}
	}
	return "", false, errors.New("no cgroup hierarchy with it is mounted")
}

// membership returns the path of the group in the version 1 hierarchy that has a controller, or else in the version 2 hierarchy.
func membership(memberships, controller string) (path string, v2 bool) {
	for line := range strings.Lines(memberships) {
		switch parts := strings.SplitN(strings.TrimSuffix(line, "\n"), ":", 3); {
		case len(parts) < 3:
		case slices.Contains(strings.Split(parts[1], ","), controller):
			return parts[2], false
		case parts[1] == "":
			path = parts[2]
		}
	}
	return path, true
}
