// SPDX-License-Identifier: Apache-2.0

// This file connects the screen to the terminal and to Nimbus.

package top

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/term"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// refreshInterval is the pause between two queries of Nimbus.
const refreshInterval = 2 * time.Second

// Options say where the view gets its data and how it is shown.
type Options struct {
	// Dial connects to the leading Nimbus. It is called again after each failure.
	Dial func(context.Context) (*leader.Nimbus, error)
	// Once prints the overview once, even on a terminal. JSON prints it once as JSON.
	Once, JSON bool
}

// Run shows the cluster's overview. On a terminal it is interactive until the user quits or ctx ends; elsewhere it prints once.
func Run(ctx context.Context, out io.Writer, o Options) error {
	src := &source{dial: o.Dial}
	defer src.close()
	d := src.fetch(ctx, place{})
	file, isFile := out.(*os.File)
	switch {
	case d.err != nil:
		return d.err
	case o.JSON:
		return termtext.PrintJSON(out, d.overview)
	case o.Once || !isFile || !isInteractive(file):
		summary := []string{siteLine(&d.overview)}
		return termtext.PrintLines(out, termtext.Paragraphs(summary, problemLines(d.overview.Problems), topologyTable(d.overview.Topologies)))
	}
	return interact(ctx, file, src, &screen{data: *d})
}

func isInteractive(out *os.File) bool {
	return term.IsTerminal(int(out.Fd())) && term.IsTerminal(int(os.Stdin.Fd())) && os.Getenv("TERM") != "dumb"
}

// source queries Nimbus, and reconnects after each failure.
type source struct {
	dial   func(context.Context) (*leader.Nimbus, error)
	nimbus *leader.Nimbus
}

func (s *source) close() {
	if s.nimbus != nil {
		_ = s.nimbus.Close() // nothing is left to read from it
		s.nimbus = nil
	}
}

func (s *source) fetch(ctx context.Context, at place) *snapshot {
	d := &snapshot{of: at}
	if s.nimbus == nil {
		s.nimbus, d.err = s.dial(ctx)
		if d.err != nil {
			return d
		}
	}
	d.overview, d.err = monitor.GetOverview.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{})
	if d.err == nil && at.topology != "" {
		d.flow, d.err = monitor.GetFlow.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{ID: currentID(&d.overview, at.topology)})
	}
	if d.err == nil && at.topology != "" {
		d.history, d.err = monitor.GetHistory.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{ID: d.flow.ID, Component: at.component})
	}
	if d.err != nil {
		s.close()
	}
	return d
}

// interact controls the terminal until the user quits or ctx ends. It queries Nimbus in the background, so that keys still
// work while Nimbus hangs.
func interact(ctx context.Context, out *os.File, src *source, view *screen) (err error) {
	before, err := term.MakeRaw(int(os.Stdin.Fd()))
	if err != nil {
		return fmt.Errorf("switch the terminal to raw mode: %w", err)
	}
	var asking sync.WaitGroup
	ctx, cancel := context.WithCancel(ctx)
	fmt.Fprint(out, "\x1b[?1049h\x1b[?25l\x1b[?7l") // a screen of its own, no cursor, and no wrapping, which wide letters would cause
	defer func() {
		fmt.Fprint(out, "\x1b[?7h\x1b[?25h\x1b[?1049l")
		err = errors.Join(err, term.Restore(int(os.Stdin.Fd()), before))
		cancel()
		asking.Wait()
	}()
	resized, keys, news, next := make(chan os.Signal, 1), make(chan string), make(chan *snapshot, 1), time.NewTimer(refreshInterval)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	go readKeys(keys) // a read of a terminal cannot be ended; the process does that
	for busy := false; ; {
		width, height, err := term.GetSize(int(out.Fd()))
		if err != nil || width <= 0 || height <= 0 {
			width, height = 80, 24
		}
		if _, err := fmt.Fprint(out, "\x1b[H\x1b[K"+strings.Join(view.draw(width, height, os.Getenv("NO_COLOR") == ""), "\r\n\x1b[K")); err != nil {
			return fmt.Errorf("draw: %w", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-resized:
		case <-next.C:
			at := view.at
			busy = true
			asking.Go(func() { news <- src.fetch(ctx, at) })
		case d := <-news:
			view.take(d)
			busy = false
			next.Reset(refreshInterval)
			if d.of != view.at {
				next.Reset(0)
			}
		case key, open := <-keys:
			at := view.at
			if !open || !view.press(key, width, height) {
				return nil
			}
			if at != view.at && !busy {
				next.Reset(0)
			}
		}
	}
}

// readKeys sends the byte sequence of each key that is pressed, until the terminal closes. A sequence arrives in one read, so
// an Esc at the end of a read is the Esc key.
func readKeys(keys chan<- string) {
	defer close(keys)
	one := regexp.MustCompile(`(?s)\x1b\[[0-9;]*[@-~]|.`)
	for buffer := make([]byte, 256); ; {
		n, err := os.Stdin.Read(buffer)
		if err != nil {
			return
		}
		for _, key := range one.FindAllString(strings.ReplaceAll(string(buffer[:n]), "\x1bO", "\x1b["), -1) {
			keys <- key
		}
	}
}
