// SPDX-License-Identifier: Apache-2.0

// One run of the host's JVM, and the calls that are in flight to it.

package pluginhost

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"go.uber.org/zap"
)

// stopGrace is how long the host may take to exit by itself. It gives its plug-ins three seconds to clean up.
const stopGrace = 5 * time.Second

// errEnded marks a JVM that has ended without being killed for a cause. Such an error includes the last output.
var errEnded = errors.New("the JVM ended")

// PluginError is a failure that the host has reported, usually an exception of a plug-in. The host is still running.
type PluginError struct{ Text string }

func (e *PluginError) Error() string { return e.Text }

type process struct {
	cmd    *exec.Cmd
	output *output
	lastID atomic.Uint64
	// calls is the pipe to the host. An os.File completes one Write before it begins the next, so frames do not interleave.
	calls *os.File
	// done is closed when the process has ended and cause is final.
	done chan struct{}

	// mu guards the remaining fields.
	mu      sync.Mutex
	pending map[uint64]chan reply
	// cause says why the process ended or is being killed.
	cause  error
	exited bool
}

func startProcess(line []string, log *zap.Logger) (*process, error) {
	theirCalls, calls, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("create a pipe: %w", err)
	}
	defer theirCalls.Close() //nolint:errcheck // the host has its own descriptor
	replies, theirReplies, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create a pipe: %w", err), calls.Close())
	}
	defer theirReplies.Close() //nolint:errcheck // the host has its own descriptor
	p := &process{output: &output{log: log}, calls: calls, done: make(chan struct{}), pending: map[uint64]chan reply{}}
	p.cmd = exec.Command(line[0], line[1:]...) //nolint:noctx // the daemon's conf names the command, and stop ends it
	p.cmd.ExtraFiles = []*os.File{theirCalls, theirReplies}
	p.cmd.Stdout, p.cmd.Stderr, p.cmd.WaitDelay = p.output, p.output, time.Second
	// In a group of its own, the host does not get the daemon's Ctrl-C, and can be killed together with the plug-ins' children.
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if err := p.cmd.Start(); err != nil {
		return nil, errors.Join(fmt.Errorf("run %s: %w", line[0], err), calls.Close(), replies.Close())
	}
	go p.watch(replies)
	return p, nil
}

// watch delivers replies until the process has ended, and then releases everything that belongs to it.
func (p *process) watch(replies *os.File) {
	var reading sync.WaitGroup
	reading.Go(func() { p.kill(p.deliver(replies)) })
	_ = p.cmd.Wait() // ProcessState has the outcome.
	p.kill(nil)      // This ends the children that it has left behind.
	p.output.flush() // Wait has also waited for the writes to the output.
	p.output.logDropped()
	p.mu.Lock()
	p.exited = true
	p.cause = cmp.Or(p.cause, p.output.explain(fmt.Errorf("%w (%s)", errEnded, p.cmd.ProcessState)))
	p.mu.Unlock()
	_, _ = replies.Close(), p.calls.Close()
	reading.Wait()
	close(p.done)
}

// deliver hands each reply to its call. It returns nil when the pipe ends, and an error if the host breaks the protocol.
func (p *process) deliver(replies io.Reader) error {
	for {
		r, err := readReply(replies)
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, os.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		p.mu.Lock()
		waiting := p.pending[r.ID]
		delete(p.pending, r.ID)
		p.mu.Unlock()
		if waiting == nil {
			return fmt.Errorf("a reply has the number %d, which no call has", r.ID)
		}
		waiting <- r
	}
}

// kill ends the process and its children. The first cause that is not nil is kept.
func (p *process) kill(cause error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.exited {
		p.cause = cmp.Or(p.cause, cause)
		_ = syscall.Kill(-p.cmd.Process.Pid, syscall.SIGKILL) // It fails only if they have all ended.
	}
}

// stop asks the process to exit, kills it if it does not, and waits until it has ended.
func (p *process) stop() {
	_ = p.calls.Close() // It may be closed already.
	late := time.AfterFunc(stopGrace, func() { p.kill(nil) })
	defer late.Stop()
	<-p.done
}

// call sends a call and decodes the reply's body into out, unless out is nil. If no reply comes within the timeout, it kills the
// process with the cause late.
func (p *process) call(c call, out any, timeout time.Duration, late error) error {
	c.ID = p.lastID.Add(1)
	frame, err := encodeCall(c)
	if err != nil {
		return err
	}
	replied := make(chan reply, 1)
	p.mu.Lock()
	p.pending[c.ID] = replied
	p.mu.Unlock()
	timer := time.AfterFunc(timeout, func() { p.kill(late) })
	defer timer.Stop()
	_, _ = p.calls.Write(frame) // A write fails only if the process is ending, and the cause of that is the better error.
	select {
	case <-p.done:
		return p.cause
	case r := <-replied:
		if r.Error != nil {
			return &PluginError{*r.Error}
		}
		if out == nil {
			return nil
		}
		if err := json.Unmarshal(r.Body, out); err != nil {
			return fmt.Errorf("decode the reply of the %s: %w", c.Service, err)
		}
		return nil
	}
}

// ending reports whether the process has ended or is being killed.
func (p *process) ending() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.cause != nil
}
