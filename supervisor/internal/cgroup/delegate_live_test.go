// SPDX-License-Identifier: Apache-2.0

//go:build live

package cgroup

// This file runs the packaged unit's delegation on the kernel's version 1, in child groups of the test's own.

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

const asNobody = "GUST_TEST_AS_NOBODY"

func TestAnOrdinaryAccountGetsLimitsFromThePackagedUnit(t *testing.T) {
	if os.Getenv(asNobody) != "" {
		limitAsNobody(t)
		return
	}
	self, err := os.Executable()
	testbed.Must(t, err)
	program, err := os.ReadFile(self)
	testbed.Must(t, err)
	readable := filepath.Join(testbed.OpenDir(t), "test")
	testbed.Must(t, testbed.WriteProgram(readable, program), os.Chmod(readable, 0o755))
	script := `echo $$ >"$2"; echo $$ >"$3"; ../../../packaging/delegate-cgroups 65534
exec setpriv --reuid 65534 --regid 65534 --clear-groups "$0" -test.run "$1"`
	args, name := []string{"-ec", script, readable, t.Name()}, "gust-test-"+rand.Text()
	for _, controller := range []string{cpuController, memoryController} {
		own, err := realKernel().groupOf("self", controller)
		testbed.Must(t, err)
		top := own.child(name).dir
		unit := filepath.Join(top, "system-gust.slice", "gust-supervisor.service")
		testbed.Must(t, os.MkdirAll(unit, 0o755))
		t.Cleanup(func() { removeTree(t, top) })
		args = append(args, filepath.Join(unit, procsFile))
	}
	cmd := exec.CommandContext(t.Context(), "sh", args...)
	cmd.Env = append(os.Environ(), asNobody+"=1")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "PASS") {
		t.Errorf("%v: %s", err, out)
	}
}

func limitAsNobody(t *testing.T) {
	t.Helper()
	m := manager(t, config.Conf{config.StormCgroupMemoryEnforcementEnable: true, config.StormWorkerCgroupMemoryMbLimit: int64(16)})
	g := m.Create("w", Request{CPU: 10})
	process, err := g.Start("/bin/sh", []string{"sh", "-c", "tail /dev/zero; exit 0"}, &os.ProcAttr{Sys: &syscall.SysProcAttr{Setsid: true}})
	testbed.Must(t, err)
	if fault := m.Fault(); fault != "" {
		_ = syscall.Kill(-process.Pid, syscall.SIGKILL) // nothing else would stop it
		t.Fatal(fault)
	}
	_, err = process.Wait()
	testbed.Must(t, err)
	if os.Geteuid() == 0 || g.Killed() == "" {
		t.Errorf("user %d has the groups %v, in which the kernel says %q", os.Geteuid(), g.places, g.Killed())
	}
	if !strings.Contains(g.places[0].dir, "system-gust.slice/gust-workers/storm/w") {
		t.Errorf("user %d has the groups %v, in which the kernel says %q", os.Geteuid(), g.places, g.Killed())
	}
	testbed.Must(t, g.Remove())
}

func removeTree(t *testing.T, top string) {
	t.Helper()
	var dirs []string
	testbed.Must(t, filepath.WalkDir(top, func(path string, entry os.DirEntry, err error) error {
		if err == nil && entry.IsDir() {
			dirs = append(dirs, path)
		}
		return err
	}))
	for _, dir := range slices.Backward(dirs) {
		testbed.Must(t, (&Group{m: manager(t, nil), places: []place{{dir: dir}}}).Remove())
	}
}
