// SPDX-License-Identifier: Apache-2.0

// This file keeps the logs of a cluster, whose directory the next one takes over.

package rig

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"
)

// SaveLogs copies the logs of the daemons and workers to rounds/NAME in the site's directory. With stacks, it adds a stack dump of each
// Java worker.
func (c *Cluster) SaveLogs(ctx context.Context, name string, stacks bool) error {
	save := func(path string, data []byte) error {
		path = filepath.Join(filepath.Dir(c.dir), "rounds", name, path)
		return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644))
	}
	var faults error
	if stacks {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		var pids []int
		pids, faults = c.launcher.JavaWorkers()
		for _, pid := range pids {
			dump, _ := exec.CommandContext(ctx, "jstack", strconv.Itoa(pid)).CombinedOutput() // The output says why it has failed.
			faults = errors.Join(faults, save(fmt.Sprintf("jstack-%d.txt", pid), dump))
		}
	}
	files := os.DirFS(c.dir)
	return errors.Join(faults, fs.WalkDir(files, ".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && slices.Contains([]string{".log", ".out", ".err"}, filepath.Ext(path)) {
			var data []byte
			if data, err = fs.ReadFile(files, path); err == nil {
				err = save(path, data)
			}
		}
		if errors.Is(err, fs.ErrNotExist) { // The daemons are still running.
			return nil
		}
		return err
	}))
}
