// SPDX-License-Identifier: Apache-2.0

// This file measures the memory of field state for several shapes of state, with the default heap.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

const (
	compactMemoryRow = "fields-memory-1m"
	tenMillionRow    = "fields-10m"
	heldBolt         = "builders"
	// fieldHeap is the heap, in bytes, that the target of compactMemoryRow allows for a map's cache.
	fieldHeap = 16e6
	// furtherMillions is how many millions of keys are added to the first to find what each further one takes.
	furtherMillions = 2
)

// memoryShape is a value of bench.bolt.
type memoryShape struct{ bolt, title string }

func (s memoryShape) row() string { return "fields-memory-" + s.bolt }

func memoryShapes() []memoryShape {
	return []memoryShape{
		{"map", "a HashMap of numbers"},
		{"cells", "a HashMap of small mutable objects"},
		{"lists", "a HashMap of short lists"},
		{"concurrent", "a ConcurrentHashMap of numbers"},
		{"set", "a HashSet"},
		{"objects", "a HashMap whose keys are plain objects"},
		{heldBolt, "a HashMap whose values must stay on the heap"},
	}
}

func fieldMemoryRows() []report.Row {
	row := func(id, title string, factor float64, target string) report.Row {
		return report.Row{ID: id, Title: title, Stock: id + " plain", Gust: id + " kept", Beside: "plain heap", Unit: report.Bytes, Factor: factor, Target: target}
	}
	rows := []report.Row{row(compactMemoryRow, "memory for 1 million keys in a HashMap field, for gust beyond 16 MB", 0.2, "at most 1/5")}
	for _, shape := range memoryShapes() {
		if shape.bolt == heldBolt {
			rows = append(rows, row(shape.row(), "memory for 1 million keys in "+shape.title, 1.5, "at most 1.5 times"))
			continue
		}
		rows = append(rows, row(shape.row(), "memory for 1 million keys in "+shape.title, 1, "no more"),
			row(shape.row()+"-further", "the same for each further million", 1.0/3, "at most 1/3"))
	}
	return append(rows, report.Row{
		ID: tenMillionRow, Title: "10 million mutable values in the default heap: from kill -9 until the bolt counts again", Gust: tenMillionRow,
		Unit: report.Seconds, Target: "printed",
	})
}

// fieldMemory measures what the keys add to a bolt that has one key and no field state.
func (r *Run) fieldMemory(ctx context.Context) error {
	shapes := slices.DeleteFunc(memoryShapes(), func(s memoryShape) bool {
		compact := s.bolt == "map" && r.Wanted[compactMemoryRow]
		return !compact && !r.Wanted[s.row()] && !r.Wanted[s.row()+"-further"]
	})
	if len(shapes) == 0 {
		return nil
	}
	empty, err := r.memoryOfKeys(ctx, "map", 1)
	for i := 0; i < len(shapes) && err == nil; i++ {
		err = r.memoryOfShape(ctx, shapes[i], empty)
	}
	return err
}

func (r *Run) memoryOfShape(ctx context.Context, shape memoryShape, empty float64) error {
	plain, err := r.memoryOfKeys(ctx, shape.bolt, keyedWords)
	if err != nil {
		return err
	}
	kept, err := r.memoryOfKeys(ctx, shape.bolt, keyedWords, keepFields)
	if err != nil {
		return err
	}
	r.Samples.Add(shape.row()+" plain", plain-empty)
	r.Samples.Add(shape.row()+" kept", kept-empty)
	if shape.bolt == "map" {
		r.Samples.Add(compactMemoryRow+" plain", plain-empty)
		r.Samples.Add(compactMemoryRow+" kept", kept-empty-fieldHeap)
	}
	further := shape.row() + "-further"
	if !r.Wanted[further] {
		return nil
	}
	more, err := r.memoryOfKeys(ctx, shape.bolt, (1+furtherMillions)*keyedWords, keepFields)
	if err != nil {
		return err
	}
	r.Samples.Add(further+" plain", plain-empty)
	r.Samples.Add(further+" kept", (more-kept)/furtherMillions)
	return nil
}

func manyKeys(bolt string, keys int) []string {
	return []string{"bench.bolt=" + bolt, fmt.Sprint("bench.words=", keys), "bench.rate=10000"}
}

// memoryOfKeys returns the worker's live heap and the shared memory of its state, while 10,000 words a second are counted.
func (r *Run) memoryOfKeys(ctx context.Context, bolt string, keys int, conf ...string) (bytes float64, err error) {
	conf = append(conf, manyKeys(bolt, keys)...)
	err = r.withFields(ctx, 1, countID, conf, func(c *rig.Cluster, worker rig.Stamp) error {
		if err := pause(ctx, span); err != nil {
			return err
		}
		heap, err := r.Site.LiveHeap(ctx, worker.PID)
		var shared int64
		if err == nil && slices.Contains(conf, keepFields) {
			shared, err = c.StateMemory()
		}
		bytes = float64(heap) + float64(shared)
		r.Say("%v: %.1f MB of heap and %.1f MB of shared memory", conf, float64(heap)/1e6, float64(shared)/1e6)
		return err
	})
	return bytes, err
}

// tenMillionKeys kills a worker with a large state. Its successor counts only if it has the last key, and so the commit that has completed the state.
func (r *Run) tenMillionKeys(ctx context.Context) error {
	if !r.Wanted[tenMillionRow] {
		return nil
	}
	filled := filepath.Join(r.Site.Dir, "fields-filled")
	defer func() { _ = os.Remove(filled) }() // What is left goes with the site's directory.
	conf := append(manyKeys("cells", 10*keyedWords), keepFields, "bench.filled="+filled)
	return r.withFields(ctx, 1, countID, conf, func(c *rig.Cluster, worker rig.Stamp) error {
		if err := errors.Join(pause(ctx, span), os.WriteFile(filled, nil, 0o600)); err != nil {
			return err
		}
		killed := time.Now()
		if err := syscall.Kill(worker.PID, syscall.SIGKILL); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, stepLimit)
		defer cancel()
		next, err := c.AwaitAck(limited, "fields/"+countID, killed)
		if err != nil {
			return err
		}
		r.Samples.AddTime(tenMillionRow, next.First.Sub(killed))
		r.Say("%s: the bolt counts again after %.1f s", tenMillionRow, next.First.Sub(killed).Seconds())
		return nil
	})
}
