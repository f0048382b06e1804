// SPDX-License-Identifier: Apache-2.0

package container

// This file starts warm standby JVMs, which the API calls twins. Each has a worker's command line, and becomes that
// worker when it is released.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// These are the one-byte messages between a standby JVM and its supervisor. Twin.java uses the same values.
const (
	messageUp    = 'u' // the JVM is running and reads its socket
	messageWarm  = 'w' // all classes are loaded
	messageBegun = 'b' // the JVM has become the worker

	// The supervisor sends these.
	messageOptions = 'o' // the rest of the line replaces the property storm.options
	messageGo      = 'g' // become the worker
)

// standbyGrace is how long a standby JVM that is not needed gets to end by itself.
const standbyGrace = time.Second

// releaseLimit is how long a standby JVM may take to answer messageGo. It takes some tens of milliseconds; one that is
// stuck must not cost more than a worker's own start.
const releaseLimit = 2 * time.Second

// Stage is the startup progress of a standby JVM.
type Stage int

// The stages, in their order.
const (
	// Up: the JVM runs and can be released.
	Up Stage = iota + 1
	// Warm: the JVM has loaded all classes.
	Warm
)

// StandbyJVM is a warm standby JVM. It has a worker's id and directory, but writes no pids or heartbeats and does not occupy the
// slot. It ends when its supervisor does, however that happens, because its standard input is a socket to it.
type StandbyJVM struct {
	l     *Launcher
	w     *Worker
	cmd   Command
	conn  net.Conn
	host  Host    // before useConfDirCopy changed it
	state []stamp // detects changes to the files that it may have read
	slow  bool    // its priority was lowered

	quiet     chan struct{} // closed when Listen has stopped reading conn
	quietOnce sync.Once
}

// Prepare starts a standby JVM for a worker of that command line. The topology's blobs must be on disk. The worker's id
// must not be among the approved ones yet, so that the next supervisor kills it as an orphan. The caller runs Listen, and
// calls Release or Discard in the end.
func (l *Launcher) Prepare(cmd Command) (*StandbyJVM, error) {
	t, err := l.prepare(cmd)
	if err != nil {
		return nil, fmt.Errorf("prepare warm standby JVM %s: %w", cmd.WorkerID, err)
	}
	l.log.Info("warm standby JVM started", zap.String("worker_id", t.w.id), zap.String("topology_id", cmd.Topology.ID),
		zap.Int("port", cmd.Port), zap.Int("pid", t.w.main.pid))
	return t, nil
}

func (l *Launcher) prepare(cmd Command) (*StandbyJVM, error) {
	if err := checkNames(cmd); err != nil {
		return nil, err
	}
	cmd = cmd.onOwnRelease()
	if err := cmd.standbyObstacle(l.cfg.Environ); err != nil {
		return nil, err
	}
	if l.cfg.ClassData && cmd.Archive == nil {
		cmd.Archive = l.archives.find(cmd)
	}
	host := cmd.Host
	state := stamps(host)
	var err error
	if cmd.TwinJar, err = stateJar(l.cfg.Layout); err != nil {
		return nil, err
	}
	path, invocation, user, err := l.resolve(&cmd)
	if err != nil {
		return nil, err
	}
	t := &StandbyJVM{l: l, w: l.newWorker(cmd.WorkerID, user), cmd: cmd, host: host, state: state, quiet: make(chan struct{})}
	if err := t.start(path, invocation); err != nil {
		t.w.finish(Exit{})
		return nil, errors.Join(err, t.w.CleanUp())
	}
	l.add(t.w)
	return t, nil
}

func (t *StandbyJVM) start(path string, invocation *Invocation) error {
	if err := t.w.giveDirs(t.cmd); err != nil {
		return err
	}
	if err := t.w.user.Do(t.fillWorkerDir); err != nil {
		return err
	}
	ours, theirs, err := socketPair()
	if err != nil {
		return err
	}
	defer theirs.Close() //nolint:errcheck // the child has its own
	artifacts := t.l.cfg.Layout.WorkerArtifacts(t.cmd.Topology.ID, t.cmd.Port)
	request := t.cmd.request()
	request.Standby = !t.cmd.Awaited
	t.w.group = t.l.cfg.Groups.Create(t.w.id, request)
	if err := t.w.start(path, invocation, t.l.cfg.Environ, artifacts, theirs); err != nil {
		return errors.Join(err, ours.Close())
	}
	t.conn = ours
	t.slow = !t.cmd.Awaited && slowDown(t.w.main.pid)
	return nil
}

// socketPair returns a connected pair of sockets that child processes do not inherit.
func socketPair() (net.Conn, *os.File, error) {
	fds, err := platform.SocketPair()
	if err != nil {
		return nil, nil, fmt.Errorf("make a socket pair: %w", err)
	}
	ours, theirs := os.NewFile(uintptr(fds[0]), "twin"), os.NewFile(uintptr(fds[1]), "supervisor")
	conn, err := net.FileConn(ours)
	if err = errors.Join(err, ours.Close()); err != nil {
		return nil, nil, errors.Join(err, theirs.Close())
	}
	return conn, theirs, nil
}

// ID is the id of the worker that the standby JVM may become.
func (t *StandbyJVM) ID() string { return t.w.id }

// Pid returns the process id.
func (t *StandbyJVM) Pid() int { return t.w.main.pid }

// Listen calls reached for each stage that the JVM reaches. It returns true if the JVM has exited, and false if it was
// released or ctx ended. It must be called exactly once.
func (t *StandbyJVM) Listen(ctx context.Context, reached func(Stage)) (ended bool) {
	defer t.quietOnce.Do(func() { close(t.quiet) })
	stop := context.AfterFunc(ctx, t.interrupt)
	defer stop()
	heard := make(chan struct{})
	defer close(heard)
	go func() { // a child that outlives the standby JVM may hold its end of the socket open, so the end of the process counts too
		select {
		case <-t.w.Done():
			t.interrupt()
		case <-heard:
		}
	}()
	for {
		message, err := t.read()
		switch {
		case errors.Is(err, net.ErrClosed):
			return false
		case errors.Is(err, os.ErrDeadlineExceeded):
			select {
			case <-t.w.Done():
				return true
			default:
				return false
			}
		case err != nil:
			return true
		case message == messageUp:
			reached(Up)
		case message == messageWarm:
			reached(Warm)
		}
	}
}

func (t *StandbyJVM) read() (byte, error) {
	var message [1]byte
	_, err := io.ReadFull(t.conn, message[:])
	return message[0], err
}

// interrupt makes a Listen return.
func (t *StandbyJVM) interrupt() { _ = t.conn.SetReadDeadline(time.Unix(1, 0)) }

// Exit waits until the process of a standby JVM that has ended is gone, or ctx ends, and says how it ended.
func (t *StandbyJVM) Exit(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, standbyGrace)
	defer cancel()
	select {
	case <-t.w.Done():
		return t.w.Exit().String()
	case <-ctx.Done():
		return "closed its input"
	}
}

// Release turns the standby JVM into the slot's worker, and returns when the JVM has confirmed that. The slot must
// have no worker, and the id must be approved already. After an error the JVM may or may not be running as the
// worker, so the caller must Discard it before starting another.
func (t *StandbyJVM) Release() (*Worker, error) { return t.ReleaseWith("") }

// ReleaseWith is Release for a worker with these [Command.LateOptions].
func (t *StandbyJVM) ReleaseWith(lateOptions string) (*Worker, error) {
	t.cmd.LateOptions = lateOptions
	if err := t.release(); err != nil {
		return nil, fmt.Errorf("activate warm standby JVM %s: %w", t.w.id, err)
	}
	t.l.log.Info("worker started from its warm standby JVM", zap.String("worker_id", t.w.id), zap.String("topology_id", t.cmd.Topology.ID),
		zap.Int("port", t.cmd.Port), zap.Int("pid", t.w.main.pid))
	return t.w, nil
}

func (t *StandbyJVM) release() error {
	if err := sameStamps(t.state, stamps(t.host)); err != nil {
		return err
	}
	if err := t.w.takeSlot(t.cmd); err != nil {
		return err
	}
	if err := t.w.user.Do(t.takeArtifacts); err != nil {
		return err
	}
	t.w.markLogs(true)
	if t.slow {
		if err := speedUp(t.w.main.pid); err != nil {
			return err
		}
	}
	t.w.group.Limit(t.cmd.request())
	t.interrupt()
	<-t.quiet
	if err := t.conn.SetDeadline(time.Now().Add(releaseLimit)); err != nil {
		return err
	}
	var messages []byte
	if t.cmd.LateOptions != "" {
		messages = fmt.Appendf(nil, "%c%s\n", messageOptions, t.cmd.stormOptions())
	}
	if _, err := t.conn.Write(append(messages, messageGo)); err != nil {
		return err
	}
	for {
		message, err := t.read()
		if err != nil {
			return err
		}
		if message == messageBegun {
			return t.conn.Close() // From now on its input is empty, like that of any worker.
		}
	}
}

// Discard ends the standby JVM and removes its directory. It may be called again after an error.
func (t *StandbyJVM) Discard(ctx context.Context) error {
	_ = t.conn.Close() // this makes the JVM exit; closing twice is harmless
	if err := t.w.Kill(ctx, standbyGrace); err != nil {
		return err
	}
	return t.w.CleanUp()
}
