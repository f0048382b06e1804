// SPDX-License-Identifier: Apache-2.0

// This file has two users with states on one machine: the real store, the real client.

package server_test

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
)

// keepSecret commits a value to an owner's state and reads it in a second session.
func keepSecret(ctx context.Context, socket, owner string) error {
	cfg := client.Config{Socket: socket, Wait: time.Minute}
	def := stateapi.Definition{Topology: "words", Owner: owner, Component: "count", Tasks: 1, Shards: 1}
	s, err := client.Open(ctx, cfg, def)
	if err != nil {
		return err
	}
	if err := errors.Join(s.Put([]byte("secret"), []byte(owner)), s.CommitNow(), s.Close()); err != nil {
		return err
	}
	if s, err = client.Open(ctx, cfg, def); err != nil {
		return err
	}
	value, _, err := s.Get(nil, []byte("secret"))
	if err == nil && string(value) != owner {
		err = errors.New("the secret is " + string(value))
	}
	return errors.Join(err, s.Close())
}

func TestUsersOfOneMachine(t *testing.T) {
	if paths := filepath.SplitList(os.Getenv(otherUserVariable)); len(paths) > 0 {
		openAsOtherUser(t, paths[0], paths[1:])
		return
	}
	must := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	testbed.NeedRoot(t, "to run a process as another user")
	dir := testbed.OpenDir(t)
	m, err := server.NewMachine(server.MachineConfig{Dir: filepath.Join(dir, "state"), Shared: true, FreeOnStop: true}, zap.NewNop())
	must(err)
	done := make(chan error, 1)
	go func() { done <- m.Run(t.Context()) }()
	t.Cleanup(func() {
		if err := <-done; err != nil && !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	must(keepSecret(t.Context(), m.Socket(), "root"), m.Store().Snapshot(t.Context()))
	paths := []string{m.Socket()}
	for _, pattern := range []string{m.Memory() + "/arena-*", dir + "/state/journal-*", dir + "/state/images-*", dir + "/state/snapshot*.json"} {
		files, err := filepath.Glob(pattern)
		if len(files) == 0 {
			t.Fatalf("no %s: %v", pattern, err)
		}
		paths = append(paths, files...)
	}
	self, err := os.ReadFile("/proc/self/exe")
	program := filepath.Join(dir, "other")
	must(err, testbed.WriteProgram(program, self))
	cmd := exec.CommandContext(t.Context(), program, "-test.run=^TestUsersOfOneMachine$")
	cmd.Dir, cmd.Env = dir, []string{otherUserVariable + "=" + strings.Join(paths, ":")}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "PASS") {
		t.Fatalf("%v\n%s", err, out)
	}
}

func openAsOtherUser(t *testing.T, socket string, files []string) {
	t.Helper()
	if err := keepSecret(t.Context(), socket, "nobody"); err != nil {
		t.Errorf("its own state: %v", err)
	}
	if err := keepSecret(t.Context(), socket, "root"); !errors.Is(err, stateapi.ErrDenied) {
		t.Errorf("another's state: %v", err)
	}
	for _, file := range files {
		if _, err := os.Open(file); !errors.Is(err, fs.ErrPermission) {
			t.Errorf("open %s: %v", file, err)
		}
	}
}
