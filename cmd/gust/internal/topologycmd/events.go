// SPDX-License-Identifier: Apache-2.0

// This file is "gust events": what the site decided, and why.

package topologycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/clusterview"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

// NewEvents returns the command "events".
func NewEvents() *cobra.Command {
	var s command.Settings
	var follow bool
	var since time.Duration
	cmd := &cobra.Command{
		Use:   "events [TOPOLOGY]",
		Short: "List what the cluster has detected and decided, and why",
		Long: `Lists events such as lost machines and migrated tasks, with the newest last. The cluster state keeps
the last ` + strconv.Itoa(cluster.MaxEvents) + ` events, and they survive restarts. With a name, it lists only the events of that
topology, in all its versions.

With --json the output is an array. With --follow --json it is one object per line.`,
		Example: "  gust events\n  gust events words\n  gust events --since 1h\n  gust events --follow\n  gust events --json | jq '.[] | select(.kind == \"moved\")'",
		Args:    command.Usage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if since < 0 {
				return command.Usagef("--since must not be below 0")
			}
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			p := eventPrinter{out: cmd.OutOrStdout(), json: s.JSON}
			if len(args) > 0 {
				p.topology = args[0]
				p.site = conf.String(config.GustSiteName, "")
			}
			if cmd.Flags().Changed("since") {
				p.from = time.Now().Add(-since).UnixMilli()
			}
			if err := p.fromNimbus(cmd.Context(), conf, follow); !errors.Is(err, command.ErrReadZooKeeper) {
				return err
			}
			state, err := command.ConnectClusterOnce(cmd.Context(), conf)
			if err != nil {
				return err
			}
			defer state.Close()
			if follow {
				return p.follow(cmd.Context(), state)
			}
			events, err := state.Events(cmd.Context())
			if err != nil {
				return err
			}
			if len(events) == 0 && !s.JSON {
				fmt.Fprintln(cmd.ErrOrStderr(), "no events yet")
			}
			return p.list(events)
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new events until Ctrl-C")
	cmd.Flags().DurationVar(&since, "since", 0, "show only events newer than this, such as 90s, 15m or 24h (default all)")
	return cmd
}

// eventPrinter prints events, each once.
type eventPrinter struct {
	out  io.Writer
	json bool
	// from is the time of the oldest event that is wanted, in milliseconds since 1970.
	from int64
	// topology is the name, SITE/NAME or id of the only topology that is wanted, or "". running is its id, if Nimbus has told that.
	topology, running string
	// site is the name of this site, if the conf has it.
	site string
	// last is the number of the last event that was seen.
	last uint64
}

// fresh takes the events that were not seen yet and are wanted.
func (p *eventPrinter) fresh(events []cluster.Event) []cluster.Event {
	if n := len(events); n > 0 && events[n-1].Number < p.last {
		p.last = 0 // the event log has started again from scratch
	}
	fresh := []cluster.Event{}
	for _, e := range events {
		if e.Number > p.last && e.Time >= p.from && p.wants(e.Topology) {
			fresh = append(fresh, e)
		}
	}
	if n := len(events); n > 0 {
		p.last = events[n-1].Number
	}
	return fresh
}

// wants reports whether an id is that of a version of the wanted topology. The ids of a multi-site topology have its home after its name.
func (p *eventPrinter) wants(id string) bool {
	site, name, found := strings.Cut(p.topology, "/")
	if !found {
		name = p.topology
		site = p.site
	}
	stem := update.NameOf(id)
	return name == "" || name == id || stem != "" && (stem == name || stem == name+"-"+site || stem == update.NameOf(p.running))
}

// findRunning asks Nimbus for the id of the wanted topology. One that has ended is found by its name alone.
func (p *eventPrinter) findRunning(ctx context.Context, conf config.Conf) {
	nimbus, err := command.DialNimbus(ctx, conf)
	if err != nil {
		return
	}
	defer command.HangUp(nimbus)
	if summary, err := nimbus.GetTopologySummaryByName(ctx, p.topology); err == nil {
		p.running = summary.ID
	}
}

func (p *eventPrinter) list(events []cluster.Event) error {
	if p.json {
		return termtext.PrintJSON(p.out, p.fresh(events))
	}
	return p.lines(p.fresh(events))
}

// follow prints what is there and what comes until ctx ends.
func (p *eventPrinter) follow(ctx context.Context, state *cluster.State) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var fault error
	err := state.WatchEvents(ctx, func(events []cluster.Event) {
		if fault == nil {
			if fault = p.lines(p.fresh(events)); fault != nil {
				cancel() // nobody reads any more
			}
		}
	})
	if fault != nil {
		return fault
	}
	return command.Quiet(err)
}

func (p *eventPrinter) lines(events []cluster.Event) error {
	for i := range events {
		var err error
		if p.json {
			err = json.NewEncoder(p.out).Encode(&events[i])
		} else {
			_, err = fmt.Fprintf(p.out, "%s  %-15s  %s\n", termtext.Time(events[i].Time), events[i].Kind, eventText(&events[i]))
		}
		if err != nil {
			return fmt.Errorf("print events: %w", err)
		}
	}
	return nil
}

// eventText is an event as a sentence without its end.
func eventText(e *cluster.Event) string {
	text := e.Topology
	switch s := e.Straggler; {
	case s != nil && s.FirstTask == s.LastTask:
		text += fmt.Sprintf(": task %d of %s on %s:%d", s.FirstTask, s.Component, e.Host, s.Port)
	case s != nil:
		text += fmt.Sprintf(": tasks %d to %d of %s on %s:%d", s.FirstTask, s.LastTask, s.Component, e.Host, s.Port)
	case e.Supervisor != "":
		text = strings.Join(strings.Fields(text+" "+e.Host+" "+e.Supervisor), " ")
	case e.Kind == cluster.DrainBegun, e.Kind == cluster.DrainUndone, e.Kind == cluster.HostDrained:
		text += e.Host
	}
	if e.Executors > 0 {
		text += ": " + termtext.Plural(e.Executors, "executor")
	}
	told, moves := 0, make([]string, len(e.Moves))
	for i, m := range e.Moves {
		moves[i] = fmt.Sprintf(" from %s:%d to %s:%d", m.From.Host, m.From.Port, m.To.Host, m.To.Port)
		if len(e.Moves) > 1 {
			moves[i] += fmt.Sprintf(" (%d)", m.Executors)
		}
		told += m.Executors
	}
	text += strings.Join(moves, ",")
	if len(e.Moves) > 0 && told < e.Executors {
		text += fmt.Sprintf(" and others (%d)", e.Executors-told)
	}
	if e.Why != "" && text != "" {
		text += "; "
	}
	return text + e.Why
}

// fromNimbus prints the events that Nimbus shows to the user. It may return errReadZooKeeper before it has printed anything.
func (p *eventPrinter) fromNimbus(ctx context.Context, conf config.Conf, follow bool) error {
	events, err := command.ViewOfNimbus(ctx, conf, clusterview.Events())
	if err != nil {
		return err
	}
	if p.topology != "" {
		p.findRunning(ctx, conf)
	}
	if !follow {
		return p.list(events)
	}
	for {
		if err := p.lines(p.fresh(events)); err != nil {
			return err
		}
		if err := clock.Wait(ctx, command.EventsPollEvery); err != nil {
			return command.Quiet(err)
		}
		// Other errors pass when the next leader is ready.
		if events, err = command.ViewOfNimbus(ctx, conf, clusterview.Events()); extension.CodeOf(err) == extension.Denied {
			return err
		}
	}
}
