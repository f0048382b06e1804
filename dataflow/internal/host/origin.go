// SPDX-License-Identifier: Apache-2.0

package host

// This file derives the origin of a job, which must be known before the job has any checkpoint, and again after a crash.

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"

	"github.com/gust-stream/gust/config"
)

// clusterOrigin identifies a submit to a Nimbus that provides no identity. A topology's id has the second of its submit, which
// two clusters can have in common.
func clusterOrigin(topologyID string, conf config.Conf) string {
	return origin("cluster", topologyID, fmt.Sprint(conf.Strings(config.NimbusSeeds)))
}

// localOrigin identifies a local run by its machine and its state directory, or else its working directory. A run that follows a killed one
// thus has the same origin, and its sinks abort what that has left open.
func localOrigin(stateDir string) (string, error) {
	machine, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("find the name of this machine: %w", err)
	}
	dir, err := filepath.Abs(stateDir)
	if err != nil {
		return "", fmt.Errorf("find the working directory: %w", err)
	}
	return origin("local", machine, dir), nil
}

// localHome identifies a state directory by its inode, which a rename keeps and a copy does not. It returns "" if there is none.
func localHome(stateDir string) string {
	if info, err := os.Stat(stateDir); err == nil {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok {
			return strconv.FormatUint(stat.Ino, 10)
		}
	}
	return ""
}

func origin(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return hex.EncodeToString(sum[:8])
}
