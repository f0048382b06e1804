// SPDX-License-Identifier: Apache-2.0

// This file has what the commands share that reach keyed state through Nimbus.

package statecmd

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"golang.org/x/term"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// stateCallTimeout limits one call, which may include writing a large state to a supervisor's disk.
	stateCallTimeout = time.Hour
	// Progress is redrawn often on a terminal, and appended seldom to a log.
	terminalProgress = 250 * time.Millisecond
	loggedProgress   = 5 * time.Second
)

// viaNimbus reads the conf, and calls do with a way to the leading Nimbus.
func viaNimbus(s *command.Settings, do func(relay.Caller) error) error {
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	return printable(withStateClient(conf, do))
}

// withStateClient calls do with a client that connects to the leading Nimbus when it is first used.
func withStateClient(conf config.Conf, do func(relay.Caller) error) error {
	dial, err := command.NimbusDialer(conf, stateCallTimeout)
	if err != nil {
		return err
	}
	client := relay.NewClient(func(ctx context.Context) (relay.Conn, error) {
		nimbus, err := dial(ctx)
		if err != nil {
			return nil, err
		}
		return nimbusConn{nimbus.Client_(), nimbus}, nil
	})
	defer client.Close()
	return do(client)
}

type nimbusConn struct {
	thrift.TClient
	io.Closer
}

// transferReport shows the progress and the warnings of a transfer on standard error.
type transferReport struct {
	backup.Progress

	mu    sync.Mutex // guards the fields below
	out   io.Writer
	drawn int // the length of the progress line that is on the terminal
}

// reportTransfer shows progress until stop is called. verb is what the command is doing.
func reportTransfer(ctx context.Context, out io.Writer, verb string) (r *transferReport, stop func()) {
	return reportProgress(ctx, out, verb, termtext.Bytes)
}

// reportProgress is reportTransfer for any unit.
func reportProgress(ctx context.Context, out io.Writer, verb string, unit func(uint64) string) (r *transferReport, stop func()) {
	r = &transferReport{out: out}
	file, ok := out.(*os.File)
	terminal, every := ok && term.IsTerminal(int(file.Fd())), loggedProgress
	if terminal {
		every = terminalProgress
	}
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		for clock.Wait(ctx, every) == nil {
			done, total := r.Done.Load(), r.Total.Load()
			total = max(total, done, 1)
			r.print(fmt.Sprintf("%s: %s of %s (%d %%)", verb, unit(uint64(done)), unit(uint64(total)), 100*done/total), terminal)
		}
	})
	return r, sync.OnceFunc(func() {
		cancel()
		running.Wait()
		r.print("", true)
	})
}

// print replaces the progress line by text. If temporary is set, the next call replaces that too.
func (r *transferReport) print(text string, temporary bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.drawn > 0 {
		fmt.Fprint(r.out, "\r"+strings.Repeat(" ", r.drawn)+"\r")
	}
	if r.drawn = len(text); !temporary {
		text, r.drawn = text+"\n", 0
	}
	fmt.Fprint(r.out, text)
}

func (r *transferReport) warn(text string) { r.print(termtext.Linef("warning: %s", text), false) }
