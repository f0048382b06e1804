// SPDX-License-Identifier: Apache-2.0

package program

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi/client"
)

// runCounter counts in keyed state how often it was prepared.
type runCounter struct {
	*client.Task

	runs chan int
}

func (b *runCounter) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if b.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	value, _, err := b.Get(nil, []byte("runs"))
	if err != nil {
		return err
	}
	n, _ := strconv.Atoi(string(value))
	b.runs <- n + 1
	return b.Put([]byte("runs"), []byte(strconv.Itoa(n+1))) // Close commits it
}

func (*runCounter) Execute(*component.Tuple, *component.Output) error { return nil }

// waiter is a spout that opens once the bolt is prepared, so that the run's time counts from then.
type waiter struct {
	runs chan int
	got  *int
}

func (s waiter) Open(*component.Context, *component.SpoutOutput) error {
	select {
	case *s.got = <-s.runs:
	case <-time.After(30 * time.Second):
	}
	return nil
}

func (waiter) Next(*component.SpoutOutput) error { return nil }

func TestRunHasKeyedState(t *testing.T) {
	t.Setenv(client.SocketVariable, "")
	runs, got := make(chan int, 1), 0
	top := component.NewTopology("runs")
	top.Spout("waiter", func() component.Spout { return waiter{runs, &got} }).Output("x")
	top.Bolt("count", func() component.Bolt { return &runCounter{runs: runs} }).From("waiter").Shuffle()
	dir := t.TempDir()
	kept, own := []string{"--state-dir", dir}, filepath.Join(dir, "lock")
	if err := os.WriteFile(own, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, c := range []struct {
		args []string
		want int
	}{{nil, 1}, {nil, 1}, {kept, 1}, {kept, 2}, {nil, 1}, {kept, 3}} {
		var out, errs bytes.Buffer
		if err := run(top, append([]string{"--run", "--for", "1ms"}, c.args...), &out, &errs); err != nil || got != c.want {
			t.Fatalf("run %d counts %d, want %d: %v\n%s%s", i, got, c.want, err, &out, &errs)
		}
	}
	if text, err := os.ReadFile(own); string(text) != "mine" {
		t.Errorf("the user's own file holds %q, %v", text, err)
	}
}

func TestRunRefusesAnotherGroupingOfItsState(t *testing.T) {
	t.Setenv(client.SocketVariable, "")
	args := []string{"--run", "--for", "1ms", "--state-dir", t.TempDir()}
	for i, c := range []struct {
		field, regrouped string
		refused          bool
	}{{"shop", "", false}, {"shop", "", false}, {"item", "", true}, {"item", "", true}, {"item", "count", false}, {"item", "", false}, {"shop", "", true}} {
		runs := make(chan int, 2)
		top := component.NewTopology("sales")
		if c.regrouped != "" {
			top.Set(config.GustStateRegrouped, c.regrouped)
		}
		top.Spout("waiter", func() component.Spout { return waiter{runs, new(int)} }).Output("shop", "item")
		top.Bolt("count", func() component.Bolt { return &runCounter{runs: runs} }).Parallelism(2).From("waiter").Fields(c.field)
		var out bytes.Buffer
		err := run(top, args, &out, io.Discard)
		if refused := strings.Contains(fmt.Sprint(err), config.GustStateRegrouped); refused != c.refused || refused != (err != nil) {
			t.Errorf("run %d gives %v", i, err)
		}
	}
}

func TestRunWarnsOfStateBehindAShuffleGrouping(t *testing.T) {
	t.Setenv(client.SocketVariable, "")
	for _, c := range []struct {
		tasks, warnings int
		grouped         bool
	}{{2, 1, false}, {1, 0, false}, {2, 0, true}} {
		runs := make(chan int, c.tasks)
		top := component.NewTopology("sales")
		top.Spout("waiter", func() component.Spout { return waiter{runs, new(int)} }).Output("shop")
		input := top.Bolt("count", func() component.Bolt { return &runCounter{runs: runs} }).Parallelism(c.tasks).From("waiter")
		if c.grouped {
			input.Fields("shop")
		} else {
			input.Shuffle()
		}
		var log bytes.Buffer
		err := run(top, []string{"--run", "--for", "1ms"}, io.Discard, &log)
		if err != nil || strings.Count(log.String(), "bolt count has keyed state and several tasks") != c.warnings {
			t.Errorf("%+v: %v\n%s", c, err, &log)
		}
	}
}
