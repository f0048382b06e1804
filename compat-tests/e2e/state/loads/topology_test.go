// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the topology, whose program is the test binary. Its spout has the model: a file with each version of a key that was acked.

package loads

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/largeflow"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	entryBytes = 1000
	tasks      = largeflow.Tasks
)

func TestMain(m *testing.M) {
	entries, _ := strconv.ParseInt(rig.Setting("ENTRIES"), 10, 64) // The test itself has none.
	if rig.Setting("KIND") == "dataflow" {
		rig.Serve(func() *dataflow.Dataflow {
			return largeflow.Job{Entries: entries, EntryBytes: entryBytes, Dir: rig.Setting("OUT")}.Dataflow()
		})
	}
	if len(os.Args) > 1 && slices.Contains([]string{"worker", "--describe", "--component"}, os.Args[1]) {
		t := component.NewTopology("large").Workers(1).MaxSpoutPending(200)
		t.Set("test.out", rig.Setting("OUT")).Set("test.entries", entries/tasks)
		t.Spout("changes", func() component.Spout { return &changes{} }).Output("key", "acked", "version")
		t.Bolt("keep", func() component.Bolt { return &keep{} }).Parallelism(tasks).From("changes").All()
		program.Main(t)
		return
	}
	m.Run()
}

func settingsOf(ctx *component.Context) (out string, entries int64) {
	out, _ = ctx.Conf["test.out"].(string)
	entries, _ = ctx.Conf["test.entries"].(int64)
	return out, entries
}

// change gives a key a version, which is the time of its emit.
type change struct{ key, version int64 }

func readModel(out string) (acked []change, _ error) {
	text, err := os.ReadFile(filepath.Join(out, "acked"))
	for line := range strings.Lines(string(text)) {
		var c change
		if _, err := fmt.Sscan(line, &c.key, &c.version); err == nil && strings.HasSuffix(line, "\n") {
			acked = append(acked, c)
		}
	}
	return acked, err
}

// changes sends each change to all tasks, with the newest version of its key that was acked. Every second one is for a key that has been
// changed before. Once the file "check" exists, it goes through all those keys, and then creates the file "checked".
type changes struct {
	out       string
	entries   int64
	file      *os.File
	acked     []change
	newest    map[int64]int64
	pending   int
	checking  bool
	unchecked []change
}

func (s *changes) Open(ctx *component.Context, _ *component.SpoutOutput) (err error) {
	s.out, s.entries = settingsOf(ctx)
	if s.acked, err = readModel(s.out); err != nil {
		return err
	}
	s.newest = map[int64]int64{}
	for _, c := range s.acked {
		s.newest[c.key] = max(s.newest[c.key], c.version)
	}
	s.file, err = os.OpenFile(filepath.Join(s.out, "acked"), os.O_WRONLY|os.O_APPEND, 0)
	return err
}

func (s *changes) Next(out *component.SpoutOutput) error {
	if s.checking {
		return s.check(out)
	}
	if _, err := os.Stat(filepath.Join(s.out, "check")); err == nil {
		s.checking = true
		s.unchecked = s.acked
	}
	time.Sleep(2 * time.Millisecond) //nolint:forbidigo // it sets the rate
	if len(s.acked) > 0 && rand.N(2) == 0 {
		return s.send(out, s.acked[rand.N(len(s.acked))].key)
	}
	return s.send(out, rand.N(s.entries))
}

func (s *changes) check(out *component.SpoutOutput) error {
	if len(s.unchecked) > 0 {
		key := s.unchecked[0].key
		s.unchecked = s.unchecked[1:]
		return s.send(out, key)
	}
	if s.pending > 0 {
		return nil
	}
	return os.WriteFile(filepath.Join(s.out, "checked"), nil, 0o600)
}

func (s *changes) send(out *component.SpoutOutput, key int64) error {
	c := change{key, time.Now().UnixMicro()}
	s.pending++
	return out.Stream("default").Send(component.Options{ID: c}, key, s.newest[key], c.version)
}

// Ack writes one line at once, so that a kill cannot tear it.
func (s *changes) Ack(id any) {
	c, _ := id.(change)
	s.pending--
	s.acked = append(s.acked, c)
	s.newest[c.key] = max(s.newest[c.key], c.version)
	_, _ = fmt.Fprintln(s.file, c.key, c.version) // The test waits for these lines.
}

func (s *changes) Fail(id any) {
	c, _ := id.(change)
	s.pending--
	if s.checking {
		s.unchecked = append(s.unchecked, c)
	}
}

// keep has a version and a filler for each key. It writes the file "wrong" if it reads anything that the model excludes.
type keep struct {
	*client.Task

	out string
}

func keyOf(key int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(key)) }

func valueOf(key, version int64) []byte {
	return append(keyOf(version), largeflow.Filler(uint64(key^version), entryBytes-16)...)
}

func (k *keep) Prepare(ctx *component.Context, out *component.Output) (err error) {
	var entries int64
	k.out, entries = settingsOf(ctx)
	if k.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	acked, err := readModel(k.out)
	if err != nil || len(acked) > 0 {
		return err
	}
	for key := range entries {
		err := k.Put(keyOf(key), valueOf(key, 0))
		if err == nil && key%1000 == 0 {
			err = k.CommitNow()
		}
		if err != nil {
			return err
		}
	}
	return k.CommitNow()
}

func (k *keep) Execute(t *component.Tuple, _ *component.Output) error {
	key, _ := t.Values[0].(int64)
	acked, _ := t.Values[1].(int64)
	version, _ := t.Values[2].(int64)
	value, found, err := k.Get(nil, keyOf(key))
	if err != nil {
		return err
	}
	var stored int64
	if len(value) >= 8 {
		stored = int64(binary.BigEndian.Uint64(value))
	}
	if stored < acked || string(value) != string(valueOf(key, stored)) {
		what := fmt.Sprintf("key %d (found: %v) has the version %d, and %d was acked", key, found, stored, acked)
		return errors.Join(errors.New(what), os.WriteFile(filepath.Join(k.out, "wrong"), []byte(what), 0o600))
	}
	k.Hold(t)
	return k.Put(keyOf(key), valueOf(key, max(version, stored)))
}

func (k *keep) Flush(out *component.Output) {
	if k.Held() == 0 {
		return
	}
	if err := k.CommitAndAck(); err != nil {
		out.Log(component.Error, err.Error())
	}
}
