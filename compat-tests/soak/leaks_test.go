// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file looks for what Go workers leak in the long run: memory, open files, processes and files on the disk.

package soak

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// maxWorkerMemory and maxWorkerFiles bound a Go worker.
	maxWorkerMemory, maxWorkerFiles = 96 << 20, 128
	// moreMemory and moreFiles bound what it gains after its first round. Its heap fills up to Go's goal, and its share of the
	// binary's pages changes with who else maps them.
	moreMemory, moreFiles = 24 << 20, 12
)

// size is what a process holds; memory is its PSS in bytes.
type size struct{ memory, files int }

func (s size) String() string { return fmt.Sprintf("%d MiB and %d open files", s.memory>>20, s.files) }

// life is what was seen of one worker process.
type life struct {
	first, last size
	rounds      int
}

func (l life) String() string {
	return fmt.Sprintf("%v at first, %v after %d rounds", l.first, l.last, l.rounds)
}

// weigh fails when a worker is too large, or has grown since it was first weighed.
func (l *ledger) weigh() error {
	lives := map[int]life{}
	for _, pid := range l.workers() {
		pss, err := testbed.PSS(pid)
		if err != nil {
			return err
		}
		files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
		if err != nil {
			return fmt.Errorf("list open files: %w", err)
		}
		w := l.lives[pid]
		w.last = size{memory: int(pss), files: len(files)}
		if w.rounds++; w.rounds == 1 {
			w.first = w.last
		}
		if w.last.memory > min(maxWorkerMemory, w.first.memory+moreMemory) || w.last.files > min(maxWorkerFiles, w.first.files+moreFiles) {
			return fmt.Errorf("worker %d has %v", pid, w)
		}
		if w.rounds > l.longest.rounds {
			l.longest = w
		}
		lives[pid] = w
	}
	l.lives = lives
	return nil
}

// leftovers names what dead children and workers have left: zombies of the workers, pid files, and workers' folders.
func (l *ledger) leftovers() ([]string, error) {
	var left []string
	running, parents := l.processes(), l.workers()
	stats, err := filepath.Glob("/proc/[0-9]*/stat")
	if err != nil {
		return nil, fmt.Errorf("list processes: %w", err)
	}
	for _, file := range stats {
		text, err := os.ReadFile(file)
		if err != nil {
			continue // it has just gone
		}
		behindName := string(text[strings.LastIndexByte(string(text), ')')+1:])
		var parent int
		if _, err := fmt.Sscanf(behindName, " Z %d", &parent); err == nil && slices.Contains(parents, parent) {
			left = append(left, "zombie "+filepath.Dir(file))
		}
	}
	dirs, err := filepath.Glob(filepath.Join(l.dir, "local", "workers", "*"))
	if err != nil {
		return nil, fmt.Errorf("list workers' folders: %w", err)
	}
	if len(dirs) != workers {
		left = append(left, fmt.Sprintf("%d folders of workers", len(dirs)))
	}
	for _, dir := range dirs {
		files, err := os.ReadDir(filepath.Join(dir, "pids"))
		if err != nil {
			left = append(left, err.Error())
		}
		for _, file := range files {
			if pid, err := strconv.Atoi(file.Name()); err != nil || !slices.Contains(running, pid) {
				left = append(left, filepath.Join(dir, "pids", file.Name()))
			}
		}
	}
	return left, nil
}
