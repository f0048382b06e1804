// SPDX-License-Identifier: Apache-2.0

// This file runs a supervisor as the first process of a container. container_test.go does so on the image's whole file tree.

package manual

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestSupervisorAsProcessOneWithLittleSharedMemory(t *testing.T) {
	u := newUser(t, nameless)
	ports, err := testbed.Ports(3)
	testbed.Must(t, err)
	u.write("gust.yaml", fmt.Appendf(nil, "storm.zookeeper.port: %d\nsupervisor.thrift.port: %d\nsupervisor.slots.ports: [%d]\n", ports[0], ports[1], ports[2]))
	u.daemon("gust zookeeper --config gust.yaml")
	// The child that gust inherits from the shell is one that it has not started, like an orphan.
	u.under = []string{
		"unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-ec",
		`mount -t tmpfs -o size=64m shm /dev/shm; sleep 1000 & exec "$@"`, "sh",
	}
	container := u.start("gust supervisor --config gust.yaml")
	defer container.Kill()
	u.await("the warning about /dev/shm", func() bool {
		testbed.Must(t, container.Ended())
		return strings.Contains(container.Output(), "--shm-size")
	})

	first := childOf(t, container.PID(), "gust")
	orphan := childOf(t, first, "sleep")
	testbed.Must(t, testbed.Kill(orphan))
	u.await("the orphan to be reaped", func() bool {
		_, err := os.Stat(fmt.Sprint("/proc/", orphan))
		return err != nil
	})

	testbed.Must(t, syscall.Kill(first, syscall.SIGTERM))
	u.await("the container to end", func() bool { return container.Ended() != nil })
	if status, err := container.Wait(t.Context()); err != nil || status != 0 {
		t.Errorf("status %d, %v:\n%s", status, err, container.Output())
	}
}

// childOf returns the child of a process that runs a program.
func childOf(t *testing.T, parent int, program string) int {
	t.Helper()
	for child := range strings.FieldsSeq(string(read(t, fmt.Sprintf("/proc/%d/task/%[1]d/children", parent)))) {
		pid, err := strconv.Atoi(child)
		testbed.Must(t, err)
		if argv := testbed.Argv(pid); len(argv) > 0 && argv[0] == program {
			return pid
		}
	}
	t.Fatalf("process %d has no child %s", parent, program)
	return 0
}
