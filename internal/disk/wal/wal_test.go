// SPDX-License-Identifier: Apache-2.0

package wal

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// disk is a File that refuses to grow beyond room, and remembers its content at the last sync.
type disk struct {
	File
	room    int64
	refusal error
	durable []byte
}

func (d *disk) Allocate(size int64) error {
	if size > d.room {
		return d.refusal
	}
	return d.File.Allocate(size)
}

func (d *disk) Sync() (err error) {
	d.durable, err = os.ReadFile(d.Name())
	return err
}

func create(t *testing.T) File {
	t.Helper()
	f, err := Open(filepath.Join(t.TempDir(), "log"), os.O_CREATE|os.O_EXCL)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func TestReserve(t *testing.T) {
	for name, c := range map[string]struct {
		room, want int64
		refusal    error
	}{
		"room for all":        {110, 110, syscall.ENOSPC},
		"room for the record": {109, 10, syscall.ENOSPC},
		"no room":             {9, 0, syscall.ENOSPC},
		"no preallocation":    {0, 110, syscall.EOPNOTSUPP},
		"no system call":      {0, 110, syscall.ENOSYS},
	} {
		d := &disk{File: create(t), room: c.room, refusal: c.refusal}
		got, err := Reserve(d, 10, 100)
		if got != c.want || errors.Is(err, c.refusal) != (c.want == 0) || err != nil && !strings.Contains(err.Error(), d.Name()) {
			t.Errorf("%s: reserved %d, want %d; error: %v", name, got, c.want, err)
		}
	}
}

func TestEachStepIsDurableWhenItReturns(t *testing.T) {
	d := &disk{File: create(t)}
	leaves := func(err error, want string) {
		t.Helper()
		if err != nil || string(d.durable) != want {
			t.Fatalf("%q is durable, want %q; error: %v", d.durable, want, err)
		}
	}
	leaves(Begin(d, []byte("head")), "head")
	leaves(Append(d, []byte(" first"), 4), "head first")
	leaves(Cut(d, 4), "head")
	leaves(Append(d, []byte(" 2"), 4), "head 2")
}
