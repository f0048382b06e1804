// SPDX-License-Identifier: Apache-2.0

package container

// This file writes the JARs that are embedded in the binary to disk, for the class path of Java workers.

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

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

// provideMasking gives cmd the JAR and the keys that keep secrets out of worker.log, if the worker's conf has any.
func provideMasking(layout localstate.Layout, cmd *Command) error {
	// The worker reads the file as it is now, which may be newer than the supervisor's conf. It reports a fault in it itself.
	text, _ := regularfile.ReadFile(confFile(cmd.Host.ConfDir, cmd.Host.StormConfFile))
	file, _ := config.ParseYAML(text)
	var keys []string
	for _, conf := range []config.Conf{cmd.Host.Conf, file, cmd.Topology.Conf} {
		keys = append(keys, config.SecretKeys(conf)...)
		for _, key := range []string{config.GustKafkaSpouts, config.GustTopologySiteConf, config.GustTopologySiteConfReplaced} {
			if conf[key] != nil { // These hold whole confs of clients and sites.
				keys = append(keys, key)
			}
		}
	}
	if len(keys) == 0 {
		return nil
	}
	slices.Sort(keys)
	cmd.MaskedKeys = slices.Compact(keys)
	var err error
	if cmd.MaskingJar, err = placeJar(layout, "gust-masking", jars.Masking()); err != nil {
		return fmt.Errorf("write the JAR that masks passwords: %w", err)
	}
	return nil
}

// maskingOptions returns the JVM's options that name the keys to the MaskingJar.
func (c Command) maskingOptions() []string {
	if len(c.MaskedKeys) == 0 {
		return nil
	}
	var escaped []string
	for _, key := range c.MaskedKeys {
		escaped = append(escaped, url.QueryEscape(key))
	}
	return []string{"-Dgust.masked.keys=" + strings.Join(escaped, ",")}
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
