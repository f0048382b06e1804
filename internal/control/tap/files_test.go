// SPDX-License-Identifier: Apache-2.0

// This file passes taps through a worker's directory.

package tap

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

func TestTapFiles(t *testing.T) {
	dir, q := DirOf(t.TempDir()), Query{Component: "a b/ü%", Count: 3, WaitMillis: 5}
	if _, err := dir.Ask(q); !errors.Is(err, ErrNoTaps) {
		t.Fatalf("a worker without the directory: %v", err)
	}
	served := dir.Serve()
	id, err := dir.Ask(q)
	if err := errors.Join(served, err, os.WriteFile(dir.path("newer"+tapRequest), []byte("2 c  1 1"), 0o600)); err != nil {
		t.Fatal(err)
	}
	if got, err := dir.Take(); err == nil || len(got) != 1 || got[id] != q {
		t.Errorf("the worker gets %v, %v", got, err)
	}
	if _, err := dir.Result(id); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("before the answer: %v", err)
	}
	answered := dir.Answer(id, []Tuple{{Task: 7}})
	if got, err := dir.Result(id); errors.Join(answered, err) != nil || len(got) != 1 || got[0].Task != 7 {
		t.Errorf("the answer is %v, %v, %v", got, answered, err)
	}
	if info, err := os.Stat(dir.path(id + tapAnswer)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the answer's file is %v, %v", info, err)
	}
	for _, text := range [][]byte{[]byte(`[{"task":`), []byte(`[{"values":[1]}]`), make([]byte, 4*MaxBytes)} {
		written := os.WriteFile(dir.path(id+tapAnswer), text, 0o600)
		if _, err := dir.Result(id); written != nil || err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the answer %.20q: %v, %v", text, written, err)
		}
	}
	dir.Forget(id)
	if left, err := dir.list(); err != nil || len(left) > 0 {
		t.Errorf("%v are left, %v", left, err)
	}
}

func FuzzTapRequest(f *testing.F) {
	f.Add("1 c default 10 3000")
	f.Add("1 %zz  -1 99999999999999999999")
	f.Fuzz(func(t *testing.T, text string) {
		if q, err := parseTap(text); err == nil && (q.Count < 1 || q.Count > MaxCount || q.Wait() <= 0 || q.Wait() > MaxWait) {
			t.Errorf("%q is accepted as %+v", text, q)
		}
	})
}
