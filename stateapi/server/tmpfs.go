// SPDX-License-Identifier: Apache-2.0

// This file warns of a tmpfs that is too small for keyed state.

package server

import (
	"go.uber.org/zap"
	"golang.org/x/sys/unix"
)

// containerSharedMemory is the size of /dev/shm in Docker and Kubernetes unless another is asked for.
const containerSharedMemory = 64 << 20

// warnIfTmpfsSmall logs advice if the tmpfs is smaller than the states' memory limit or, without a limit, no
// larger than a container's default.
func (m *Machine) warnIfTmpfsSmall() {
	var system unix.Statfs_t
	if unix.Statfs(m.cfg.Memory, &system) != nil {
		return
	}
	size, limit := system.Blocks*uint64(system.Bsize), m.cfg.MemoryMax
	// A tmpfs without a limit reports the size 0.
	if size == 0 || limit > 0 && limit <= size || limit == 0 && size > containerSharedMemory {
		return
	}
	m.log.Warn("shared memory is small, and writes to keyed state fail when it is full",
		zap.String("dir", m.cfg.Memory), zap.Uint64("size_mb", size>>20),
		zap.String("advice", "set --shm-size=1g in Docker or shm_size in Compose, mount an emptyDir with medium Memory at /dev/shm in Kubernetes, "+
			"or set gust.state.dir to a larger tmpfs; if the size is enough, set gust.state.memory.max.mb to it or less"))
}
