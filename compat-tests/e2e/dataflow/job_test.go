// SPDX-License-Identifier: Apache-2.0

// This file has the dataflow under test, with its source and its sink.

//testrun:divide

package dataflow

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
)

func TestMain(m *testing.M) {
	rig.Serve(build)
	m.Run()
}

// The settings of a job. Its directory has the output, and the file with which the test lets the source end.
const (
	dirSetting     = "DIR"
	variantSetting = "VARIANT"
	finishFile     = "finish"
	holdFile       = "hold"
	refuseFile     = "refuse"
)

const (
	splits   = 4
	perSplit = 100_000
	keys     = 16
	// Event time advances by a millisecond with each record of a split. Short windows fire all the time, and the long one only at the
	// end, so its state must survive everything.
	shortWindow, longWindow = 100 * time.Millisecond, time.Hour
)

type event struct {
	Key   int
	Value int64
}

// eventAt returns a record whose value is so irregular that no mix of losses and repeats goes unnoticed in a sum.
func eventAt(split int, index int64) event {
	mixed := (uint64(index)*splits + uint64(split) + 1) * 0x9e3779b97f4a7c15
	return event{Key: int(mixed >> 40 % keys), Value: int64(mixed >> 44)}
}

func line(window time.Duration, start int64, key int, sum int64) string {
	return fmt.Sprintf("window %v at %d, key %d: %d", window, start, key, sum)
}

// build returns the job. Its variants are later builds of it, and one with a sink that is not exactly once.
func build() *dataflow.Dataflow {
	dir, variant := rig.Setting(dirSetting), rig.Setting(variantSetting)
	if slices.Contains(os.Args, rescaleproto.Flag) {
		meetRescaleTraps(dir)
	}
	if strings.HasPrefix(variant, "sites") {
		return buildAcrossSites(dir, variant)
	}
	df := dataflow.New("sums")
	df.CheckpointInterval, df.KeyGroups, df.Workers = 100*time.Millisecond, 4, 2
	events := dataflow.From(df, "events", rig.WatchedSource[event]{Source: paced{dir}}, dataflow.OutOfOrderness(0))
	keyed := dataflow.KeyBy(events, func(e event) int { return e.Key })
	sums := func(name string, window time.Duration) dataflow.Stream[string] {
		results := dataflow.Aggregate(keyed, name, dataflow.Tumbling(window), dataflow.Sum(func(e event) int64 { return e.Value }))
		return dataflow.Map(results, func(r dataflow.Result[int, int64]) string {
			return line(window, r.Start.UnixMilli(), r.Key, r.Value)
		})
	}
	lines := dataflow.Union(sums("short", shortWindow), sums("long", longWindow))
	dataflow.To(lines, "files", rig.WatchedSink[string]{Sink: files{dir: dir, eager: variant == "eager"}})
	switch variant {
	case "with-extra", "more-groups":
		dataflow.Discard(sums("extra", longWindow))
	case "renamed-extra":
		dataflow.Discard(sums("other", longWindow))
	case "retyped-extra":
		dataflow.Discard(dataflow.Aggregate(keyed, "extra", dataflow.Tumbling(longWindow), dataflow.Sum(func(e event) float64 { return float64(e.Value) })))
	case "replaced-extra":
		df.Removed = []string{"extra"}
		dataflow.Discard(sums("added", longWindow))
	}
	if variant == "more-groups" {
		df.KeyGroups++
	}
	return df
}

// meetRescaleTraps stops the first program that finds holdFile, whose name then has its pid, and fails any while there is refuseFile.
func meetRescaleTraps(dir string) {
	if os.Rename(filepath.Join(dir, holdFile), filepath.Join(dir, holdFile+"."+strconv.Itoa(os.Getpid()))) == nil {
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // a process may always signal itself
	}
	if _, err := os.Stat(filepath.Join(dir, refuseFile)); err == nil {
		panic("this program divides nothing")
	}
}

// paced is a replayable source. It reads slowly and keeps back its last record, until its directory has finishFile.
type paced struct{ dir string }

func (paced) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "paced", Tasks: 2, Timestamps: true}, nil
}

func (paced) Splits(context.Context) (all []dataflow.Split, _ error) {
	for i := range splits {
		all = append(all, dataflow.Split{ID: strconv.Itoa(i), Number: uint64(i)})
	}
	return all, nil
}

func (p paced) Open(context.Context, dataflow.Task) (dataflow.Reader[event], error) { return p, nil }
func (paced) Close() error                                                          { return nil }

func (p paced) Assign(split dataflow.Split, position []byte) (dataflow.SplitReader[event], error) {
	next, _ := binary.Varint(position) // 0 if there is none
	return &pacedSplit{dir: p.dir, split: int(split.Number), next: next}, nil
}

type pacedSplit struct {
	dir   string
	split int
	next  int64
	due   time.Time
}

func (s *pacedSplit) Read(out *dataflow.Output[event]) error {
	const pause = 20 * time.Millisecond
	// The step shrinks from five to one, so the input lasts for 15 minutes, which a test with many updates needs on a busy machine.
	step := 1 + 5*(perSplit-1-s.next)/perSplit
	end := min(s.next+int64(out.Room()), perSplit)
	if _, err := os.Stat(filepath.Join(s.dir, finishFile)); err != nil {
		if out.RetryAfter(pause); time.Now().Before(s.due) {
			return nil
		}
		end, s.due = min(s.next+step, perSplit-1), time.Now().Add(pause)
	}
	for ; s.next < end; s.next++ {
		out.EmitAt(eventAt(s.split, s.next), time.UnixMilli(s.next))
	}
	if s.next == perSplit {
		out.End()
	}
	return nil
}

func (s *pacedSplit) Position() ([]byte, error) { return binary.AppendVarint(nil, s.next), nil }

// files is a transactional sink. A transaction is a file whose name begins with a dot until it is committed.
type files struct {
	dir   string
	eager bool // commits while it prepares, which is wrong
}

func (files) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "files", Transactional: true}, nil
}

func (f files) Open(_ context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[string], error) {
	w := &fileWriter{files: f, prefix: fmt.Sprintf("part-%d-", task.Index)}
	if handle != nil {
		if err := w.Commit(handle); err != nil {
			return nil, err
		}
	}
	left, err := filepath.Glob(filepath.Join(f.dir, "."+w.prefix+"*"))
	for _, path := range left {
		err = errors.Join(err, os.Remove(path))
	}
	return w, err
}

type fileWriter struct {
	files

	prefix string
	open   bytes.Buffer
}

func (w *fileWriter) Write(lines []string, _ []int64) error {
	for _, text := range lines {
		w.open.WriteString(text + "\n")
	}
	return nil
}

func (w *fileWriter) Prepare(int64) ([]byte, error) {
	if w.open.Len() == 0 {
		return nil, nil
	}
	defer w.open.Reset()
	name := w.prefix + rand.Text()
	err := os.WriteFile(filepath.Join(w.dir, "."+name), w.open.Bytes(), 0o600)
	if err == nil && w.eager {
		err = w.Commit([]byte(name))
	}
	return []byte(name), err
}

func (w *fileWriter) Commit(handle []byte) error {
	visible := filepath.Join(w.dir, string(handle))
	err := os.Rename(filepath.Join(w.dir, "."+string(handle)), visible)
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(visible) // it must have been committed before
	}
	return err
}

func (*fileWriter) Flush() error { return nil }
func (*fileWriter) Close() error { return nil }
