// SPDX-License-Identifier: Apache-2.0

package cgroup

// This file is the group of one worker: its limits, its processes and its removal.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/gust-stream/gust/config"
)

// Group is the control group of one worker. It is safe for concurrent use.
type Group struct {
	m  *Manager
	id string
	// places and oldKills do not change once the Manager has returned the group. oldKills counts the kills before an adoption.
	places   []place
	oldKills int64

	// mu guards the remaining fields.
	mu sync.Mutex
	// outside says why the worker is not, or not entirely, in the group.
	outside error
	// limits are the wanted limits, and applied is true if the kernel has accepted them.
	limits    limits
	applied   bool
	overSince time.Time
}

// with returns the group's directory in the hierarchy of a controller.
func (g *Group) with(controller string) (place, bool) {
	i := slices.IndexFunc(g.places, func(p place) bool { return p.has(controller) })
	if i < 0 {
		return place{}, false
	}
	return g.places[i], true
}

// report passes the group's faults to the Manager.
func (g *Group) report(limitFault error) {
	g.m.mu.Lock()
	defer g.m.mu.Unlock()
	g.m.setFault(g.id, errors.Join(g.outside, limitFault))
}

// Limit sets the limits for a request. It does nothing if they are in force already, so the caller can repeat it to retry a failure.
func (g *Group) Limit(r Request) {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.m.settings.limitsFor(r)
	if g.applied && l == g.limits {
		return
	}
	var err error
	if g.m.settings.enforceMemory && l.kernelMB <= 0 {
		err = fmt.Errorf("its request, %s and %s add up to a memory limit of %d MB",
			config.StormSupervisorMemoryLimitToleranceMarginMb, config.StormCgroupMemoryLimitToleranceMarginMb, l.kernelMB)
	}
	for _, p := range g.places {
		err = errors.Join(err, p.apply(l))
	}
	g.limits, g.applied = l, err == nil
	g.report(err)
}

// Start is os.StartProcess for a process that is in the group before it can allocate memory or start another. attr.Sys must be set.
//
// The process is started under ptrace, which stops it as soon as its program is loaded. Unlike a helper program such as cgexec, this
// leaves its arguments, its environment and the errors of exec as they are, and works if it runs as another user.
func (g *Group) Start(path string, args []string, attr *os.ProcAttr) (*os.Process, error) {
	if g == nil || len(g.places) == 0 {
		return os.StartProcess(path, args, attr)
	}
	runtime.LockOSThread() // Only the thread that has started a traced process may release it.
	defer runtime.UnlockOSThread()
	attr.Sys.Ptrace = true
	process, err := os.StartProcess(path, args, attr)
	if errors.Is(err, syscall.EPERM) || errors.Is(err, syscall.ENOSYS) {
		attr.Sys.Ptrace = false
		if process, err = os.StartProcess(path, args, attr); err == nil {
			g.join(process.Pid, errors.New("it joined its group only after its start, because the system forbids ptrace"))
		}
		return process, err
	}
	if err != nil {
		return nil, err
	}
	var status syscall.WaitStatus
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		_, err = syscall.Wait4(process.Pid, &status, 0, nil)
	}
	if err == nil && !status.Stopped() {
		return nil, errors.Join(errors.New("the process was killed before it could start"), process.Release())
	}
	if err == nil {
		g.join(process.Pid, nil)
		err = syscall.PtraceDetach(process.Pid)
	}
	if err != nil {
		killed := process.Kill()
		_, waited := process.Wait()
		return nil, errors.Join(fmt.Errorf("start the process in its control group: %w", err), killed, waited)
	}
	return process, nil
}

// Join moves a process into the group. The caller keeps it from doing anything before that.
func (g *Group) Join(pid int) {
	if g != nil {
		g.join(pid, nil)
	}
}

// join moves a process into the group, and reports a failure together with an earlier fault.
func (g *Group) join(pid int, fault error) {
	for _, p := range g.places {
		fault = errors.Join(fault, p.write(procsFile, pid))
	}
	if fault != nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.outside = errors.Join(g.outside, fault)
		g.report(nil)
	}
}

// Pids returns the processes in the group.
func (g *Group) Pids() map[int]bool {
	if g == nil {
		return nil
	}
	pids := map[int]bool{}
	for _, p := range g.places {
		for word := range strings.FieldsSeq(p.read(procsFile)) {
			if pid, err := strconv.Atoi(word); err == nil {
				pids[pid] = true
			}
		}
	}
	return pids
}

// Killed describes the kill if the kernel has killed one of the group's processes for lack of memory, and returns "" otherwise.
func (g *Group) Killed() string {
	if g == nil {
		return ""
	}
	if p, ok := g.with(memoryController); !ok || p.kills() <= g.oldKills {
		return ""
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.limits.kernelMB == 0 {
		return "lost a process to the kernel's out-of-memory killer"
	}
	return fmt.Sprintf("lost a process to the kernel's out-of-memory killer; its limit is %d MB", g.limits.kernelMB)
}

// The kernel refuses to remove a group while the threads of a dead process are still exiting.
const (
	removeTries = 500
	removePause = 10 * time.Millisecond
)

// Remove removes the group, whose processes must have ended. It may be called again.
func (g *Group) Remove() (err error) {
	if g == nil {
		return nil
	}
	for _, p := range g.places {
		fault := g.m.kernel.rmdir(p.dir)
		for try := 0; errors.Is(fault, syscall.EBUSY) && try < removeTries; try++ {
			<-time.After(removePause)
			fault = g.m.kernel.rmdir(p.dir)
		}
		if !errors.Is(fault, fs.ErrNotExist) {
			err = errors.Join(err, fault)
		}
	}
	g.m.mu.Lock()
	defer g.m.mu.Unlock()
	delete(g.m.faults, g.id)
	delete(g.m.samples, g.id)
	return err
}
