// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file runs in the workers. It makes the test binary the program of a Go topology and of a dataflow.

package sick

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	// jobSetting is the name of the job that a process belongs to, and outSetting the directory of that job's ledgers.
	jobSetting = "JOB"
	outSetting = "OUT"
	// judgeFile makes the Go bolts list their states when they start.
	judgeFile = "judge"
	// pace is the pause between two tuples of a job.
	pace           = 50 * time.Millisecond
	messageTimeout = 30
	flowKeys       = 16
)

func TestMain(m *testing.M) {
	if len(os.Args) < 2 || !slices.Contains([]string{"worker", "--describe"}, os.Args[1]) {
		m.Run()
		return
	}
	environment := map[string]any{}
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "GUST_RIG_") {
			environment[name] = value
		}
	}
	if rig.Setting(jobSetting) == goJob {
		program.Main(goTopology().Set(config.TopologyEnvironment, environment))
		return
	}
	df := dataflow.New(flowJob)
	df.Conf[config.TopologyEnvironment] = environment
	program.Main(withCheckedCounts(df).Topology())
}

// openLedger creates a file that package ledger reads.
func openLedger(name string) (*os.File, error) {
	dir := filepath.Join(rig.Setting(outSetting), name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	return os.Create(filepath.Join(dir, "0."+rand.Text()+".tsv"))
}

func goTopology() *component.Topology {
	t := component.NewTopology(goJob).Workers(2).Ackers(2).MaxSpoutPending(100).MessageTimeout(messageTimeout)
	t.Spout("numbers", func() component.Spout { return &idSpout{} }).Output("id")
	t.Bolt("ids", func() component.Bolt { return &idBolt{} }).Parallelism(2).Ticks(1).From("numbers").Fields("id")
	return t
}

// idSpout emits ids that no other start of it has, and records those that are acked.
type idSpout struct {
	ledger *os.File
	prefix string
	count  int
	due    time.Time
}

func (s *idSpout) Open(*component.Context, *component.SpoutOutput) (err error) {
	s.prefix = rand.Text()[:8]
	s.ledger, err = openLedger("numbers")
	return err
}

func (s *idSpout) Next(out *component.SpoutOutput) error {
	if time.Now().Before(s.due) {
		return nil
	}
	s.due = time.Now().Add(pace)
	s.count++
	id := fmt.Sprint(s.prefix, "-", s.count)
	return out.Emit(id, id)
}

func (s *idSpout) Ack(id any) {
	if _, err := fmt.Fprintf(s.ledger, "acked\t%v\n", id); err != nil {
		panic(err)
	}
}

func (*idSpout) Fail(any) {}

// idBolt keeps each id as a key.
type idBolt struct{ *client.Task }

func (b *idBolt) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if b.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(rig.Setting(outSetting), judgeFile)); err != nil {
		return nil // the run has not ended
	}
	var lines strings.Builder
	for key := range b.All(&err) {
		lines.WriteString("has\t" + string(key) + "\n")
	}
	if err != nil {
		return err
	}
	ledger, err := openLedger("ids")
	if err != nil {
		return err
	}
	_, err = ledger.WriteString(lines.String() + "init\n")
	return errors.Join(err, ledger.Close())
}

func (b *idBolt) Execute(t *component.Tuple, out *component.Output) error {
	if t.IsTick() {
		out.Ack(t)
		return b.CommitAndAck()
	}
	id, err := component.String(t, "id")
	if err != nil {
		return err
	}
	if err := b.Put([]byte(id), []byte{1}); err != nil {
		return err
	}
	b.AckAfterCommit(t)
	return nil
}

// withCheckedCounts counts the numbers of each key. They arrive in order, so a count that does not fit its number is a loss or a repeat.
func withCheckedCounts(df *dataflow.Dataflow) *dataflow.Dataflow {
	df.CheckpointInterval = 500 * time.Millisecond
	df.KeyGroups = 4
	df.Workers = 2
	keyed := dataflow.KeyBy(dataflow.From(df, "numbers", counter{}), func(n int64) int64 { return n % flowKeys })
	dataflow.Discard(dataflow.Process(keyed, "counts", dataflow.ProcessFunction[int64, int64, int64, int64]{
		OnRecord: func(c *dataflow.ProcessContext[int64, int64, int64], n int64) {
			if *c.State() != n/flowKeys {
				record("wrong", fmt.Sprintf("number %d met a count of %d", n, *c.State()))
			}
			*c.State() = n/flowKeys + 1
		},
	}))
	return df
}

// record appends a line to a ledger of the dataflow, which all its processes share.
func record(name string, what any) {
	f, err := os.OpenFile(filepath.Join(rig.Setting(outSetting), name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err == nil {
		_, err = fmt.Fprintln(f, what)
	}
	if err := errors.Join(err, f.Close()); err != nil {
		panic(err)
	}
}

// counter is a replayable source of the numbers from 0. It records the position of each committed checkpoint.
type counter struct{}

func (counter) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "counter", Tasks: 1}, nil
}

func (counter) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "0"}}, nil
}

func (c counter) Open(context.Context, dataflow.Task) (dataflow.Reader[int64], error) { return c, nil }
func (counter) Close() error                                                          { return nil }

func (counter) Assign(_ dataflow.Split, position []byte) (dataflow.SplitReader[int64], error) {
	next, _ := binary.Varint(position) // 0 if there is none
	record("positions", fmt.Sprint("resumed ", next))
	return &counterSplit{next: next}, nil
}

func (counter) Committed(positions map[string][]byte) error {
	if next, size := binary.Varint(positions["0"]); size > 0 {
		record("positions", fmt.Sprint("committed ", next))
	}
	return nil
}

type counterSplit struct {
	next int64
	due  time.Time
}

func (s *counterSplit) Read(out *dataflow.Output[int64]) error {
	out.RetryAfter(pace)
	if time.Now().Before(s.due) || out.Room() == 0 {
		return nil
	}
	s.due = time.Now().Add(pace)
	out.Emit(s.next)
	s.next++
	return nil
}

func (s *counterSplit) Position() ([]byte, error) { return binary.AppendVarint(nil, s.next), nil }
