// SPDX-License-Identifier: Apache-2.0

package multilang

import (
	"errors"
	"syscall"
	"testing"
)

// This test is not parallel, because the limit applies to the whole process.
func TestLaunchWithoutFileDescriptors(t *testing.T) {
	var usual syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &usual); err != nil {
		t.Fatal(err)
	}
	limit := func(to syscall.Rlimit) {
		if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &to); err != nil {
			t.Fatal(err)
		}
	}
	limit(syscall.Rlimit{Max: usual.Max})
	defer limit(usual)
	if _, err := launch("/bin/true", []string{"true"}, nil, "", ""); !errors.Is(err, syscall.EMFILE) {
		t.Fatalf("got %v, want too many open files", err)
	}
}
