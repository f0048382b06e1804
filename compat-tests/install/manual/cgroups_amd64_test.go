// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the package's units under systemd with cgroup v2. The machine is emulated, so the test does not depend on this one's cgroups.

package manual

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// makeDisk installs the package and writes the root to /mnt/out/disk. The bind mount leaves out the other file systems.
const makeDisk = `dpkg --force-unsafe-io --install /mnt/dist/gust_*_amd64.deb
cp /mnt/check /check
cat >/etc/systemd/system/check.service <<END
[Unit]
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate
[Service]
Type=oneshot
ExecStart=/check
StandardOutput=tty
END
systemctl mask --quiet timers.target
mkdir /mnt/root
mount --bind / /mnt/root
umount /etc/hosts
echo 127.0.0.1 localhost guest >/etc/hosts
mke2fs -q -t ext4 -d /mnt/root /mnt/out/disk 4G`

func TestUnitsWithCgroupV2(t *testing.T) {
	qemu := testbed.NeedProgram(t, "qemu-system-x86_64", "make debian-root")
	kernel := testbed.Need(t, func() (string, error) {
		return testbed.Find("GUST_KERNEL", filepath.Join("build", "debian-kernel"), "", "make debian-root")
	})
	testbed.JVMs(t, testbed.JVMBudget) // The guest gives up its disk if the emulator gets no processor for long enough.
	l, out := newLabWithoutJava(t, "guest"), t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), longestCommand)
	defer cancel()
	builder := l.start(system{
		name: "guest", dir: t.TempDir(), lower: l.debian, shm: "64m", mode: "rw",
		mounts: []string{l.dist + ":/mnt/dist:ro", out + ":/mnt/out:rw", "testdata/check-cgroups:/mnt/check:ro"},
		argv:   []string{"env", "-i", "PATH=/usr/sbin:/usr/bin", "sh", "-ec", makeDisk},
	})
	if status, err := builder.Wait(ctx); err != nil || status != 0 {
		t.Fatalf("making the disk ended with %d: %v", status, err)
	}
	console, err := exec.CommandContext(ctx, qemu, "-accel", "tcg", "-m", "3G", "-nic", "none", "-nographic", "-no-reboot", "-kernel", kernel,
		"-drive", "file="+out+"/disk,format=raw,if=none,id=root,cache=unsafe", "-device", "nvme,drive=root,serial=root",
		"-append", "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 init=/lib/systemd/systemd systemd.unit=check.service",
	).CombinedOutput()
	for _, name := range []string{"delegation", "open files", "throttling", "restart", "out of memory"} {
		if !strings.Contains(string(console), "passed: "+name) {
			t.Fatalf("the check %q has not passed: %v\n%s", name, err, console)
		}
	}
}
