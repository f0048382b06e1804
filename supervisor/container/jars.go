// SPDX-License-Identifier: Apache-2.0

package container

// This file writes the JARs that are embedded in the binary to disk, for the class path of Java workers.

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/localstate"
)

// stateJar writes gust's library for Java workers, unless it is there, and returns its path.
func stateJar(layout localstate.Layout) (string, error) {
	path, err := placeJar(layout, "gust-state", jars.State())
	if err != nil {
		return "", fmt.Errorf("write the JAR of the state provider: %w", err)
	}
	return path, nil
}

// maskingJar writes the JAR that keeps passwords out of worker.log and returns its path, or "" if the worker's conf has none.
func maskingJar(layout localstate.Layout, cmd *Command) (string, error) {
	for _, conf := range []config.Conf{cmd.Host.Conf, cmd.Topology.Conf} {
		for key, value := range conf {
			nested := key == config.GustKafkaSpouts || key == config.GustTopologySiteConf
			secret := nested || slices.Contains([]string{".password", ".secret", ".payload"}, filepath.Ext(key))
			if value == nil || !secret {
				continue
			}
			path, err := placeJar(layout, "gust-masking", jars.Masking())
			if err != nil {
				return "", fmt.Errorf("write the JAR that masks passwords: %w", err)
			}
			return path, nil
		}
	}
	return "", nil
}

// placeJar writes a JAR that the workers of all users can read. Its name depends on its content, so that an upgraded gust
// does not change the file under a JVM that has it open.
func placeJar(layout localstate.Layout, name string, jar []byte) (string, error) {
	sum := sha256.Sum256(jar)
	dir := filepath.Join(layout.Supervisor(), "launcher")
	path := filepath.Join(dir, name+"-"+hex.EncodeToString(sum[:8])+".jar")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	if found, err := regularfile.ReadFile(path); err != nil || !bytes.Equal(found, jar) {
		if err := localstate.WriteFile(path, jar, 0o644); err != nil {
			return "", err
		}
	}
	// They may date from a run under a stricter umask, before workers ran as other users.
	if err := regularfile.Permit(dir, 0o755); err != nil {
		return "", err
	}
	return path, regularfile.Permit(path, 0o644)
}
