// SPDX-License-Identifier: Apache-2.0

// This file recognizes storage that ends with its pod or container.

package room

import (
	"os"
	"path/filepath"
	"strings"
)

// Ephemeral reports whether a directory is on a Kubernetes emptyDir, or on the root file system of a container. The directory need not exist.
func Ephemeral(dir string) bool {
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return false
	}
	return isEphemeral(string(mounts), resolve(dir))
}

// resolve follows the links in the part of a path that exists.
func resolve(path string) string {
	resolved, err := filepath.EvalSymlinks(path)
	if parent := filepath.Dir(path); err != nil && parent != path {
		return filepath.Join(resolve(parent), filepath.Base(path))
	}
	return resolved
}

func isEphemeral(mountinfo, dir string) (ephemeral bool) {
	longest := 0
	for line := range strings.Lines(mountinfo) {
		before, after, _ := strings.Cut(line, " - ")
		fields := strings.Fields(before)
		if len(fields) < 5 {
			continue
		}
		source := fields[3]
		point := strings.ReplaceAll(fields[4], `\040`, " ")
		if below, err := filepath.Rel(point, dir); err != nil || !filepath.IsLocal(below) || len(point) < longest {
			continue
		}
		longest = len(point)
		// containerd creates a directory for each volume that the image declares and the pod does not mount.
		ofPod := strings.Contains(source, "/kubernetes.io~empty-dir/") || strings.Contains(source, ".cri/containers/")
		ephemeral = ofPod || point == "/" && strings.HasPrefix(after, "overlay ")
	}
	return ephemeral
}
