// SPDX-License-Identifier: Apache-2.0

// This file has the dataflow, and reads its output.

package largeflow

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
)

const (
	// Tasks is the number of tasks that share the state.
	Tasks = 4
	// pause is the time between two records after the state is full.
	pause = time.Second / 2000
	// stride is a prime, so that consecutive records change unrelated entries and all entries are changed in turn.
	stride = 1_000_003
)

// Job describes the dataflow.
type Job struct {
	// Entries is the number of keys, and EntryBytes the approximate size of each with its value.
	Entries, EntryBytes int64
	// Dir receives the output.
	Dir string
}

type entry struct {
	Changes int64
	Filler  []byte
}

// Dataflow returns the job. Its first records create the entries, and each further one changes an entry and has a Result.
func (j Job) Dataflow() *dataflow.Dataflow {
	df := dataflow.New("large")
	df.KeyGroups = Tasks
	df.CheckpointInterval = 100 * time.Millisecond
	numbers := dataflow.From(df, "numbers", dataflow.Generate(1, -1, j.generate))
	keyed := dataflow.KeyBy(numbers, func(n int64) int64 { return n * stride % j.Entries })
	results := dataflow.Process(keyed, "check", dataflow.ProcessFunction[int64, int64, entry, string]{OnRecord: j.check})
	dataflow.To(results, "out", files.Sink(j.Dir, dataflow.Text()), dataflow.Tasks(1))
	return df
}

func (j Job) generate(_ int, first int64, values, times []int64) {
	if first >= j.Entries {
		time.Sleep(time.Duration(len(values)) * pause) //nolint:forbidigo // it sets the rate
	}
	for i := range values {
		values[i] = first + int64(i)
		times[i] = 0
	}
}

func (j Job) check(c *dataflow.ProcessContext[int64, entry, string], n int64) {
	state := c.State()
	filler := Filler(uint64(n%j.Entries), int(j.EntryBytes)-16)
	right := state.Changes == n/j.Entries
	if n < j.Entries {
		state.Filler = filler
	}
	right = right && string(state.Filler) == string(filler)
	state.Changes++
	if n >= j.Entries || !right {
		c.Emit(fmt.Sprint(n-j.Entries, time.Now().UnixMilli(), right))
	}
}

// Filler returns bytes that depend only on a key, and cannot be compressed.
func Filler(key uint64, length int) []byte {
	random := rand.NewPCG(key, 0)
	filler := make([]byte, 0, length+8)
	for len(filler) < length {
		filler = binary.LittleEndian.AppendUint64(filler, random.Uint64())
	}
	return filler[:length]
}

// Result is one committed line of output: its number from 0, when it was computed, and whether its entry had the expected value.
type Result struct {
	Number int64
	At     time.Time
	Right  bool
}

// Take reads and removes the output that has been committed in a directory.
func Take(dir string) (results []Result, _ error) {
	paths, err := filepath.Glob(filepath.Join(dir, "part-*"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		for line := range strings.Lines(string(text)) {
			var r Result
			var millis int64
			if _, err := fmt.Sscan(line, &r.Number, &millis, &r.Right); err != nil {
				return nil, fmt.Errorf("read %s: %w", path, err)
			}
			r.At = time.UnixMilli(millis)
			results = append(results, r)
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	return results, nil
}
