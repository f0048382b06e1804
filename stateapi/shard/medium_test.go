// SPDX-License-Identifier: Apache-2.0

// This file tests tables on a disk, and tables in a control group with a memory limit.

package shard

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/cgroupdir"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// TestTablesOnADisk cuts the power when the disk has the newest descriptor of a table, but older segments.
func TestTablesOnADisk(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	c := Config{Dir: t.TempDir(), ArenaDir: filepath.Join(disk.Dir, "tables")}
	const count = 50_000
	r := start(t, c)
	first := r.session(t, "count")
	fill := func(number byte) {
		t.Helper()
		_, err := r.Write(t.Context(), first.Session, filling(count, number))
		if err := errors.Join(err, filled(r.Store, first.Session, count, number)); err != nil {
			t.Fatal(err)
		}
	}
	fill(1)
	r.end(t)
	r = start(t, c)
	if again, err := r.Open(t.Context(), definition("count"), first.Session); err != nil || again.ArenaID != first.ArenaID {
		t.Fatalf("a restart without a reboot has not adopted the tables: %v", err)
	}
	file, err := os.OpenFile(first.ArenaPath, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	if err := file.Sync(); err != nil {
		t.Fatal(err)
	}
	fill(2)
	r.end(t)
	const write = unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	if err := errors.Join(unix.SyncFileRange(int(file.Fd()), int64(first.Descriptor), 64, write), file.Close()); err != nil {
		t.Fatal(err)
	}
	disk.Cut()
	disk.Reboot()
	r = start(t, c)
	defer r.end(t)
	if err := filled(r.Store, r.session(t, "count").Session, count, 2); err != nil {
		t.Error(err)
	}
}

// cgroupEnv names the control group that the test's child process enters.
const cgroupEnv = "GUST_SHARD_CGROUP"

func TestAContainerIsFullBeforeItIsKilled(t *testing.T) {
	t.Parallel()
	if group := os.Getenv(cgroupEnv); group != "" {
		fillCgroup(t, group)
		return
	}
	testbed.Long(t)
	testbed.NeedRoot(t, "to create a control group")
	own, v2, err := cgroupdir.Find("/proc", "self", "memory")
	group := filepath.Join(own, fmt.Sprint("gust-test-", os.Getpid()))
	limit := "memory.limit_in_bytes"
	if v2 { // A group that has processes cannot have children with limits.
		group = filepath.Join("/sys/fs/cgroup", filepath.Base(group))
		limit = "memory.max"
	}
	if err == nil {
		err = os.Mkdir(group, 0o755)
	}
	if err == nil {
		t.Cleanup(func() { _ = os.Remove(group) })
		err = os.WriteFile(filepath.Join(group, limit), []byte(strconv.Itoa(256<<20)), 0o600)
	}
	if err != nil {
		testbed.Missing(t, "needs a memory controller that root may use: "+err.Error())
	}
	c := folders(t)
	cmd := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), cgroupEnv+"="+group, cgroupEnv+"_DIR="+c.Dir, cgroupEnv+"_ARENA="+c.ArenaDir)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func fillCgroup(t *testing.T, group string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(group, "cgroup.procs"), []byte(strconv.Itoa(os.Getpid())), 0o600); err != nil {
		t.Fatal(err)
	}
	r := start(t, Config{Dir: os.Getenv(cgroupEnv + "_DIR"), ArenaDir: os.Getenv(cgroupEnv + "_ARENA")})
	defer r.end(t)
	session := r.session(t, "bolt").Session
	written := 0
	for range 400 {
		var b stateapi.Batch
		for range 50 {
			b.Put(fillingKey(written), valueOf(written))
			written++
		}
		_, err := r.Write(t.Context(), session, b.Bytes())
		if errors.Is(err, stateapi.ErrNoRoom) && written > 2000 {
			return
		}
		if err != nil {
			t.Fatalf("after %d values: %v", written, err)
		}
	}
	t.Error("the state has outgrown the group's limit")
}
