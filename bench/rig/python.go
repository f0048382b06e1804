// SPDX-License-Identifier: Apache-2.0

// This file provides the libraries of the measured Python bolts.

package rig

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// addPythonPackage adds the packages gust and gust_state to a JAR's resources.
func (s *Site) addPythonPackage(z *zip.Writer) error {
	files, err := filepath.Glob(filepath.Join(s.Root, "python", "gust*", "*.py"))
	for _, file := range files {
		text, readErr := os.ReadFile(file)
		err = errors.Join(err, readErr, addText(z, filepath.Base(filepath.Dir(file))+"/"+filepath.Base(file), string(text)))
	}
	return err
}

// RedisClient installs redis-py with its C parser, and returns the directory from which to import it.
func (s *Site) RedisClient(ctx context.Context) (string, error) {
	dir := filepath.Join(s.Dir, "redis-py")
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	pip := filepath.Join(s.Root, "build", "multilang", "venv", "bin", "pip")
	cmd := exec.CommandContext(ctx, pip, "install", "--disable-pip-version-check", "--target", dir, "redis==6.4.0", "hiredis==3.2.1")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("install redis-py: %w\n%s", err, out)
	}
	return dir, nil
}

// Port is the server's port on 127.0.0.1.
func (r *Redis) Port() int { return r.port }
