// SPDX-License-Identifier: Apache-2.0

// This file measures the memory that the end of a real process would free.

package usage

import (
	"bufio"
	"errors"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// mapper fills 64 MiB of a file without a name through a shared mapping, as ZGC does with its heap. The argument is the file's label.
const mapper = `
import ctypes, mmap, os, sys
size = 64 << 20
fd = ctypes.CDLL(None).memfd_create(sys.argv[1].encode(), 0)  # Builds for old C libraries lack os.memfd_create.
os.ftruncate(fd, 4 * size)
heap = mmap.mmap(fd, size)
for page in range(0, size, mmap.PAGESIZE):
    heap[page] = 1
print(flush=True)
sys.stdin.readline()
`

func TestOfSharedMemoryOnlyTheUsedHeapOfZGCIsPrivate(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		testbed.Missing(t, "needs Linux")
	}
	testbed.NeedPython(t)
	const size = 64 << 20
	if got := privateOfMapper(t, "java_heap"); got < size || got >= 2*size {
		t.Errorf("a process with a heap of %d bytes has %d", size, got)
	}
	if got := privateOfMapper(t, "state"); got == 0 || got >= size {
		t.Errorf("a process with other shared memory has %d bytes", got)
	}
}

func privateOfMapper(t *testing.T, label string) uint64 {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "python3", "-c", mapper, label)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	in, err := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err, err2, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
		t.Fatal(err)
	}
	sums, err := Private([]int{cmd.Process.Pid})
	if err := errors.Join(err, in.Close(), cmd.Wait()); err != nil {
		t.Fatal(err)
	}
	return sums[cmd.Process.Pid]
}
