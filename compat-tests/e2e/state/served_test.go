// SPDX-License-Identifier: Apache-2.0

// This file runs the state server as a process.

package state

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// newServed starts gust state serve with nothing in it.
func newServed(tb testing.TB, d *driver, remote bool) *bed {
	tb.Helper()
	binary := testbed.Gust(tb)
	memory, err := os.MkdirTemp("/dev/shm", "gust-java-") //nolint:usetesting // it must be on a tmpfs
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := os.RemoveAll(memory); err != nil {
			tb.Error(err)
		}
	})
	dir := tb.TempDir()
	argv := []string{binary, "state", "serve", "--dir", dir, "--memory-dir", memory, "--log-level", "warn"}
	b := &bed{driver: d, remote: remote, socket: filepath.Join(dir, "state.sock")}
	var process *testbed.Process
	with := func(more ...string) func() error {
		return func() (err error) {
			process, err = testbed.Start(testbed.Command{
				Name: "state server", Log: filepath.Join(dir, "serve.out"), Argv: append(slices.Clip(argv), more...),
			})
			return err
		}
	}
	b.start, b.retire = with(), with("--new-arena")
	b.end = func() error {
		process.Stop()
		return nil
	}
	b.kill = func() error {
		process.Kill()
		return nil
	}
	b.memory = func(tb testing.TB) int64 {
		tb.Helper()
		bytes, err := process.DataMemory()
		if err != nil {
			tb.Fatal(err)
		}
		return bytes
	}
	b.begin(tb)
	return b
}
