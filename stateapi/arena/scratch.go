// SPDX-License-Identifier: Apache-2.0

// This file creates arenas that no other process reads.

package arena

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// Private makes an arena in this process's own memory, for a small table that is needed even when shared memory is full. Close frees it.
func Private(capacity uint64) (*Arena, error) {
	if err := checkCapacity(capacity); err != nil {
		return nil, err
	}
	file, err := platform.AnonymousFile("gust-scratch")
	if err != nil {
		return nil, fmt.Errorf("create a private arena: %w", err)
	}
	a := newArena(newMemory(file, unix.PROT_READ|unix.PROT_WRITE, capacity), file.Name(), 1)
	if err := a.initialize(capacity); err != nil {
		return nil, errors.Join(fmt.Errorf("create a private arena: %w", err), a.memory.close())
	}
	return a, nil
}
