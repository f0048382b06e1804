// SPDX-License-Identifier: Apache-2.0

// Command topology is what the browser tests look at. SHAPE says which topology it is.
package main

import (
	"errors"
	"math"
	"os"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

// hostile is also in test/cluster.js.
const hostile = `<img src=x onerror="pwned=1"> a/b %2F 50% ü&x=#?`

func main() {
	shape := os.Getenv("SHAPE")
	t := component.NewTopology(shape).MaxSpoutPending(200).Set("topology.environment", map[string]string{"SHAPE": shape}).Set("topology.stats.sample.rate", 1)
	switch shape {
	case "orders": // enrich cannot keep up, and score fails some
		t.Workers(2).MaxSpoutPending(3000).Set("topology.executor.receive.buffer.size", 256).Set("topology.eventlogger.executors", 1)
		t.Spout("checkout", spout(600)).Output("n")
		t.Bolt("parse", bolt(0, 0, "")).Parallelism(2).Tasks(4).From("checkout").Shuffle().Output("n")
		t.Bolt("enrich", bolt(4*time.Millisecond, 0, "")).Parallelism(2).Tasks(8).From("parse").Fields("n").Output("n")
		t.Bolt("score", bolt(2*time.Millisecond, 29, "the model's server did not answer within 200 ms")).Parallelism(4).From("parse").Shuffle().Output("n")
		t.Bolt("store", bolt(0, 0, "")).Parallelism(2).From("enrich").Fields("n").From("score").Fields("n").Output("n")
	case "hostile":
		t.Set("topology.eventlogger.executors", 1)
		t.Spout("constructor", spout(5)).Output("n").Stream(hostile, "n")
		t.Bolt(hostile, bolt(0, 2, hostile+"\n<script>pwned=1</script>")).From("constructor").Shuffle().FromStream("constructor", hostile).Shuffle().Output("n")
		t.Bolt("echo", echo).From("constructor").Shuffle().Output(hostile, "long")
	case "wide":
		t.Spout("source", spout(5)).Output("n")
		t.Bolt("many", bolt(0, 0, "")).Parallelism(2000).From("source").Shuffle().Output("n")
		t.Set("topology.executor.receive.buffer.size", 64)
	default:
		t.Spout("views", spout(100)).Output("n")
		t.Bolt("relay", bolt(0, 0, "")).From("views").Shuffle().Output("n")
		t.Bolt("count", func() component.Bolt { return &keeper{} }).Ticks(1).Parallelism(2).From("relay").Fields("n")
	}
	program.Main(t)
}

// paced emits about rate tuples a second, in slow waves. Their troughs stay above the 500 that enrich can take, or its overload would come and go with the clock.
type paced struct {
	rate float64
	due  time.Time
	n    int64
}

func spout(rate float64) func() component.Spout {
	return func() component.Spout { return &paced{rate: rate} }
}

func (s *paced) Next(out *component.SpoutOutput) error {
	now := time.Now()
	if now.Before(s.due) {
		return nil
	}
	if now.Sub(s.due) > time.Second {
		s.due = now
	}
	s.due = s.due.Add(time.Duration(float64(time.Second) / s.rate / (1 + 0.1*math.Sin(float64(now.Unix())/40))))
	s.n++
	return out.Emit(s.n, s.n)
}

// bolt takes its time for each tuple, and fails each nth with an error.
func bolt(takes time.Duration, nth int, why string) func() component.Bolt {
	return func() component.Bolt {
		seen := 0
		return component.Basic(func(t *component.Tuple, out *component.BasicOutput) error {
			time.Sleep(takes)
			if seen++; nth > 0 && seen%nth == 0 {
				return errors.New(why)
			}
			n, err := component.Int(t, "n")
			if err != nil {
				return err
			}
			return out.Emit(n)
		})
	}
}

// echo emits hostile text, and a number that JavaScript cannot hold.
func echo() component.Bolt {
	return component.Basic(func(_ *component.Tuple, out *component.BasicOutput) error {
		return out.Emit(hostile, int64(math.MaxInt64))
	})
}

// keeper has keyed state.
type keeper struct{ *client.Task }

func (k *keeper) Prepare(ctx *component.Context, out *component.Output) (err error) {
	k.Task, err = client.ForTask(ctx, out)
	return err
}

func (k *keeper) Execute(t *component.Tuple, _ *component.Output) error {
	if t.IsTick() {
		return k.CommitAndAck()
	}
	n, err := component.Int(t, "n")
	if err == nil {
		k.Hold(t)
		err = k.Put([]byte{byte(n)}, []byte(hostile))
	}
	return err
}
