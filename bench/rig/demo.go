// SPDX-License-Identifier: Apache-2.0

// This file runs "gust demo" from the file tree of the archive that includes a Storm home.

package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Demo measures from the exec of "gust demo" until it reports its first ack. The files and the user's home directory are new,
// so there is no class-data archive yet.
func (s *Site) Demo(ctx context.Context) (took time.Duration, err error) {
	dir, err := os.MkdirTemp(s.Dir, "archive-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	gust := filepath.Join(dir, "gust", "bin", "gust")
	faults := []error{copyBinary(s.Gust, gust)}
	for _, part := range []string{"lib-worker", "conf", "log4j2"} {
		faults = append(faults, os.CopyFS(filepath.Join(dir, "gust", "storm", part), os.DirFS(filepath.Join(s.Home, part))))
	}
	if err := errors.Join(faults...); err != nil {
		return 0, fmt.Errorf("lay out the archive: %w", err)
	}
	began := time.Now()
	demo, err := testbed.Start(testbed.Command{
		Name: "gust demo", Log: filepath.Join(dir, "demo.log"), Dir: dir, Argv: []string{gust, "demo", "--seconds", "3600"},
		Env: []string{"HOME=" + dir, "TMPDIR=" + dir, "XDG_CACHE_HOME=", "XDG_DATA_HOME=", "STORM_HOME=", "STORM_CONF_DIR="},
	})
	if err != nil {
		return 0, err
	}
	defer demo.Stop()
	err = testbed.Await(ctx, "the demo's first ack", 10*time.Millisecond, func() (bool, error) {
		return strings.Contains(demo.Output(), "The first tuple was acked"), demo.Ended()
	})
	return time.Since(began), err
}
