// SPDX-License-Identifier: Apache-2.0

package files

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/testbed"
)

// splitsOfAUser lists on a thread that is subject to permissions, even if the test runs as root. The thread ends with its goroutine.
func splitsOfAUser(t *testing.T, s dataflow.Source[string]) (splits []dataflow.Split) {
	t.Helper()
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &new([2]unix.CapUserData)[0])
		if err == nil {
			splits, err = s.Splits(t.Context())
		}
		done <- err
	}()
	testbed.Must(t, <-done)
	return splits
}

// Another worker may have read the file, and would not be the one that a guess chooses.
func TestAFileThatCannotBeOpenedGoesToNoTask(t *testing.T) {
	path := save(t, filepath.Join(t.TempDir(), "log"), "a\n")
	first, _ := Lines(path, dataflow.Text()).(*source[string])
	first.byContents = true
	readable := splitsOfAUser(t, first)
	end, err := step(t, Lines(path, dataflow.Text()), readable[0].ID, nil, -1, new(batches[string]))
	testbed.Must(t, err)
	for _, c := range []struct {
		option            SourceOption
		read, fails       bool
		workers, warnings int
	}{
		{workers: 2, fails: true},
		{workers: 1, read: true},
		{workers: 1, option: Watch(time.Nanosecond), fails: true},
		{workers: 2, option: Watch(time.Nanosecond), warnings: 1},
	} {
		core, logs := observer.New(zap.WarnLevel)
		s := Lines(path, dataflow.Text(), c.option)
		opened, err := s.Open(t.Context(), dataflow.Task{Count: c.workers, Log: zap.New(core)})
		testbed.Must(t, err, os.Chmod(path, 0))
		r, _ := opened.(*reader[string])
		r.IdentifyByContents(true)
		for range 2 {
			splits := splitsOfAUser(t, s)
			if c.read { // The task that has read it may be opened after another has listed the files.
				testbed.Must(t, r.Ended(readable[0], end))
			}
			if err := r.ReviewListing(); splits != nil || errors.Is(err, fs.ErrPermission) != c.fails || logs.Len() != c.warnings {
				t.Errorf("%+v: got %q, %v and %v", c, fmt.Sprint(splits), err, logs.All())
			}
		}
		testbed.Must(t, os.Chmod(path, 0o600))
		if splits := splitsOfAUser(t, s); !c.read && fmt.Sprint(splits) != fmt.Sprint(readable) {
			t.Errorf("%+v: got %v, want %v", c, splits, readable)
		}
	}
}
