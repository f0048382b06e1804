// SPDX-License-Identifier: Apache-2.0

// This file asks /proc about processes.

package rig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

// jiffy is the unit of times in /proc, which is the same on all machines that Linux runs on today.
const jiffy = 10 * time.Millisecond

// stat gives a field of /proc/PID/stat by its number in proc(5), from 3 on.
func stat(pid int, fields ...int) (values []time.Duration, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return nil, fmt.Errorf("look at process %d: %w", pid, err)
	}
	// The name before the last parenthesis may hold anything.
	cells := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	for _, field := range fields {
		if field-3 >= len(cells) {
			return nil, fmt.Errorf("look at process %d: its stat is short", pid)
		}
		n, err := strconv.ParseInt(cells[field-3], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("look at process %d: %w", pid, err)
		}
		values = append(values, time.Duration(n)*jiffy)
	}
	return values, nil
}

// Collect has a JVM collect its garbage.
func (s *Site) Collect(ctx context.Context, pid int) error {
	// What the JVM's compiler has freed stays with malloc, tens of megabytes more in one run than in the next.
	return s.jcmd(ctx, pid, "GC.run", "System.trim_native_heap")
}

// StartRecording has a JVM begin a flight recording with the settings for a profile.
func (s *Site) StartRecording(ctx context.Context, pid int) error {
	return s.jcmd(ctx, pid, "JFR.start name=bench settings=profile")
}

// StopRecording ends the flight recording of a JVM, and writes it to a file.
func (s *Site) StopRecording(ctx context.Context, pid int, file string) error {
	path, err := filepath.Abs(file) // The JVM has another working directory.
	if err != nil {
		return fmt.Errorf("name the recording of process %d: %w", pid, err)
	}
	return s.jcmd(ctx, pid, fmt.Sprintf("JFR.stop name=bench filename=%q", path))
}

// LiveHeap returns the bytes that a JVM's reachable objects take.
func (s *Site) LiveHeap(ctx context.Context, pid int) (int64, error) {
	out, err := exec.CommandContext(ctx, filepath.Join(filepath.Dir(s.Java), "jcmd"), strconv.Itoa(pid), "GC.class_histogram").Output()
	var objects, bytes int64
	if _, total, _ := strings.Cut(string(out), "\nTotal"); err == nil {
		_, err = fmt.Sscan(total, &objects, &bytes)
	}
	if err != nil {
		return 0, fmt.Errorf("measure the heap of process %d: %w", pid, err)
	}
	return bytes, nil
}

func (s *Site) jcmd(ctx context.Context, pid int, commands ...string) error {
	for _, command := range commands {
		out, err := exec.CommandContext(ctx, filepath.Join(filepath.Dir(s.Java), "jcmd"), strconv.Itoa(pid), command).CombinedOutput()
		if err != nil {
			return fmt.Errorf("have process %d do %s: %w\n%s", pid, command, err, out)
		}
	}
	return nil
}

// CPU is the processor time that processes have used, without their children.
func CPU(pids ...int) (sum time.Duration, err error) {
	for _, pid := range pids {
		used, err := stat(pid, 14, 15)
		if err != nil {
			return 0, err
		}
		sum += used[0] + used[1]
	}
	return sum, nil
}

// Anonymous is the resident bytes of a process that are of no file: its heap and stacks, without its binary.
func Anonymous(pid int) (int64, error) {
	var size, resident, shared int64
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err == nil {
		_, err = fmt.Sscan(string(text), &size, &resident, &shared)
	}
	if err != nil {
		return 0, fmt.Errorf("look at process %d: %w", pid, err)
	}
	return (resident - shared) * int64(os.Getpagesize()), nil
}

// PeakResident returns the most memory that a process has had, including its binary and mapped files.
func PeakResident(pid int) (int64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, fmt.Errorf("look at process %d: %w", pid, err)
	}
	var kilobytes int64
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	_, err = fmt.Sscan(rest, &kilobytes)
	return kilobytes << 10, err
}

// StartedAt is when a process was forked, at most 10 ms too early.
func StartedAt(pid int) (time.Time, error) {
	since, err := stat(pid, 22)
	if err != nil {
		return time.Time{}, err
	}
	var up unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &up); err != nil {
		return time.Time{}, fmt.Errorf("ask how long the machine is up: %w", err)
	}
	return time.Now().Add(since[0] - time.Duration(up.Nano())), nil
}

// goWorkers are the pids of processes below a directory that a supervisor started as Go workers.
func goWorkers(dir string) (pids []int, err error) {
	all, err := testbed.Running()
	if err != nil {
		return nil, err
	}
	for _, pid := range all {
		argv := testbed.Argv(pid)
		if len(argv) < 2 || argv[1] != "worker" {
			continue
		}
		cwd, err := os.Readlink(fmt.Sprintf("/proc/%d/cwd", pid))
		switch {
		case errors.Is(err, os.ErrNotExist): // it has ended
		case err != nil:
			return nil, fmt.Errorf("look at process %d: %w", pid, err)
		case strings.HasPrefix(cwd, dir+string(filepath.Separator)):
			pids = append(pids, pid)
		}
	}
	return pids, nil
}
