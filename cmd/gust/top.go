// SPDX-License-Identifier: Apache-2.0

// This file is "gust top": it joins the terminal and Nimbus to the screen of top_screen.go.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	topEvery    = 2 * time.Second
	topPatience = 10 * time.Second
)

func newTop() *cobra.Command {
	var s settings
	var once bool
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Watch the site: what is wrong, and what each topology does",
		Long: "Shows problems and topologies, anew every two seconds. Arrows or j and k choose, Enter opens a topology and then a component, Esc goes\n" +
			"back, p shows why each problem is there and what to do, s sorts, q ends. Without a terminal it prints once. It needs only Nimbus.",
		Example: "  gust top\n  gust top --once\n  gust top --json | jq '.problems[] | select(.severity == \"critical\")'",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.load()
			if err != nil {
				return err
			}
			source := &topSource{conf: conf}
			defer source.close()
			d := source.fetch(cmd.Context(), topPlace{})
			out, isFile := cmd.OutOrStdout().(*os.File)
			switch {
			case d.err != nil:
				return d.err
			case s.json:
				return printJSON(cmd.OutOrStdout(), d.overview)
			case once || !isFile || !term.IsTerminal(int(out.Fd())) || !term.IsTerminal(int(os.Stdin.Fd())) || os.Getenv("TERM") == "dumb":
				return printLines(cmd.OutOrStdout(), paragraphs([]string{siteLine(&d.overview)}, problemLines(d.overview.Problems), topologyTable(d.overview.Topologies)))
			}
			return runTop(cmd.Context(), out, source, &topScreen{data: *d})
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "print once, also on a terminal")
	return cmd
}

// topSource asks Nimbus, on a new connection after each failure.
type topSource struct {
	conf   config.Conf
	nimbus *leader.Nimbus
}

func (s *topSource) close() {
	if s.nimbus != nil {
		hangUp(s.nimbus)
		s.nimbus = nil
	}
}

func (s *topSource) fetch(ctx context.Context, at topPlace) *topData {
	d := &topData{of: at}
	if s.nimbus == nil {
		if s.nimbus, d.err = dialNimbusFor(ctx, s.conf, topPatience); d.err != nil {
			return d
		}
	}
	d.overview, d.err = monitor.GetOverview.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{})
	if d.err == nil && at.topology != "" {
		d.flow, d.err = monitor.GetFlow.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{ID: at.topology})
	}
	if d.err == nil && at.topology != "" {
		d.history, d.err = monitor.GetHistory.Ask(ctx, s.nimbus.NimbusClient, monitor.Query{ID: at.topology, Component: at.component})
	}
	if d.err != nil {
		s.close()
	}
	return d
}

// runTop has the terminal until a key or ctx ends it. Nimbus is asked on the side, so keys work while it hangs.
func runTop(ctx context.Context, out *os.File, source *topSource, screen *topScreen) (err error) {
	before, err := term.MakeRaw(int(os.Stdin.Fd()))
	if err != nil {
		return fmt.Errorf("take the terminal: %w", err)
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
	resized, keys, news, next := make(chan os.Signal, 1), make(chan string), make(chan *topData, 1), time.NewTimer(topEvery)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	go readKeys(keys) // a read of a terminal cannot be ended; the process does that
	for busy := false; ; {
		width, height, err := term.GetSize(int(out.Fd()))
		if err != nil || width <= 0 || height <= 0 {
			width, height = 80, 24
		}
		if _, err := fmt.Fprint(out, "\x1b[H\x1b[K"+strings.Join(screen.draw(width, height, os.Getenv("NO_COLOR") == ""), "\r\n\x1b[K")); err != nil {
			return fmt.Errorf("draw: %w", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-resized:
		case <-next.C:
			at := screen.at
			busy = true
			asking.Go(func() { news <- source.fetch(ctx, at) })
		case d := <-news:
			screen.take(d)
			busy = false
			if next.Reset(topEvery); d.of != screen.at {
				next.Reset(0)
			}
		case key, open := <-keys:
			at := screen.at
			if !open || !screen.press(key, width, height) {
				return nil
			}
			if at != screen.at && !busy {
				next.Reset(0)
			}
		}
	}
}

// readKeys sends what each key sends, until the terminal is gone. A key's sequence arrives in one read, so an Esc at the end is that key.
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
