// SPDX-License-Identifier: Apache-2.0

package workerlogs

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestEachNewLineIsCopiedOnce(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	log := filepath.Join(dir, "words-1-2", "6700", "worker.log")
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	add := func(text string) {
		t.Helper()
		file, err := os.OpenFile(log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
		check(err)
		_, err = file.WriteString(text)
		check(err, file.Close())
	}
	var out strings.Builder
	c := New(dir, &out)
	expect := func(lines ...string) {
		t.Helper()
		c.poll(false)
		var want strings.Builder
		for _, line := range lines {
			want.WriteString("[words-1-2:6700] " + line + "\n")
		}
		if out.String() != want.String() {
			t.Errorf("got %.200q, want %.200q", out.String(), want.String())
		}
		out.Reset()
	}
	check(os.MkdirAll(filepath.Dir(log), 0o700))
	add("old\n")
	c.poll(true)
	add("one\ntw")
	expect("one")

	add("o\nlast")
	check(os.Rename(log, log+".1"))
	add("rotated\n")
	expect("two", "last", "rotated")

	check(os.Truncate(log, 0))
	add("cut\n")
	expect("cut")
	long := strings.Repeat("x", maxLine)
	add(long + "y\n")
	expect(long, "y")

	outside := filepath.Join(t.TempDir(), "other")
	check(os.WriteFile(outside, []byte("no log\n"), 0o600), os.Symlink(outside, log+".err"), syscall.Mkfifo(log+".out", 0o600))
	expect()
	check(os.RemoveAll(filepath.Dir(log)))
	expect()
	if len(c.logs) > 0 {
		t.Errorf("%d removed files are still open", len(c.logs))
	}
}
