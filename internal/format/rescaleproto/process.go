// SPDX-License-Identifier: Apache-2.0

// This file runs a program on this machine.

package rescaleproto

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

// maxOutput is how much of a program's standard error is kept.
const maxOutput = 2000

// Process is a running program. It takes the frames that are written to it, and its own are read from it. Once it has ended, a write fails
// with syscall.EPIPE and a read with io.EOF.
type Process interface {
	io.ReadWriter
	// Wait waits for its end, and returns the beginning of its standard error with its exit status. It must be called once.
	Wait() string
}

type process struct {
	io.Writer
	io.Reader
	cmd    *exec.Cmd
	output head
	stop   func()
}

// Start adds Flag to a command that was made with ctx, and starts it.
func Start(ctx context.Context, cmd *exec.Cmd) (Process, error) {
	answers, theirs, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	p := &process{Reader: answers, cmd: cmd}
	cmd.Args, cmd.ExtraFiles, cmd.Stderr, cmd.WaitDelay = append(cmd.Args, Flag), []*os.File{theirs}, &p.output, time.Second
	requests, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err := errors.Join(err, theirs.Close()); err != nil {
		return nil, errors.Join(err, answers.Close())
	}
	hangUp := func() { _, _ = answers.Close(), requests.Close() } // A child of the program may keep the other ends open.
	cancel := context.AfterFunc(ctx, hangUp)
	p.Writer, p.stop = requests, func() {
		cancel()
		hangUp()
	}
	return p, nil
}

func (p *process) Wait() string {
	defer p.stop()
	exit := p.cmd.Wait()
	return fmt.Sprintf("%s (%v)", strings.TrimSpace(string(p.output)), exit)
}

// head keeps the first bytes that are written to it.
type head []byte

func (h *head) Write(data []byte) (int, error) {
	*h = append(*h, data[:min(len(data), maxOutput-len(*h))]...)
	return len(data), nil
}
