// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file pins what sources, sinks and the engine store. Released jobs have these entries on disk, so they must stay readable.

import (
	"errors"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/stateapi"
)

func storedJob() (*Dataflow, *fakeSource, *fakeSink) {
	source, sink := newFakeSource("done"), &fakeSink{info: SinkInfo{Kind: "fake", Tasks: 1, Transactional: true}}
	source.info.Kind = "lines"
	source.list(Split{ID: "a", Number: 7, From: time.UnixMilli(50).UTC()})
	source.add("done", 1, "end")
	source.add("a", 100, 110, 9_000_000)
	df := New("job")
	To(From(df, "in", source, EventTime(time.UnixMilli, 10*time.Millisecond)), "out", sink)
	return df, source, sink
}

// storedEntries returns the entries of the source and of the sink.
func storedEntries() []map[string]string {
	return []map[string]string{
		{
			"t": "\x02\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\xc8\x01\xc8\x01",
			"sa": "\x07\x00\x80\xa3\xc3\x47\xff\xdb\x8f\xf9\xce\x03\x00\x00\x00\x02\x33\x02\xff\xff" +
				"\xff\xff\xff\xff\xff\xff\xff\x01\x64\xdc\x01\x01\x02\x80\xd1\xca\x08",
			"sdone": "\x00\xff\xdb\x8f\xf9\xce\x03\x00\xff\xdb\x8f\xf9\xce\x03\x00\x00\x01\x02\x32\x00\x00\x00\x00",
		},
		{"h": "[1 100 110 9000000]"},
	}
}

func TestSourcesAndSinksKeepTheirFormat(t *testing.T) {
	df, _, _ := storedJob()
	r := newRig(t, df)
	r.step(nil)
	r.checkpoint(1)
	for stage, want := range storedEntries() {
		for key, value := range r.tasks[stage].state {
			if string(value) != want[key] {
				t.Errorf("the entry %q is %+q", key, value)
			}
		}
		rigEqual(t, len(r.tasks[stage].state), len(want))
	}
}

func TestAReleasedCheckpointIsContinued(t *testing.T) {
	const (
		build = "\x01\x02" + "\x02in\x20source/1 with positions of lines\x01" + "\x03out\x20sink/1 with transactions of fake\x01"
		txid  = "\x01\x01\x00\x00\x50\x00\x00\x00\x00"
	)
	df, source, sink := storedJob()
	g, err := df.build()
	if err != nil {
		t.Fatal(err)
	}
	state := new(engine.Memory)
	for stage, entries := range storedEntries() {
		entries["\x00build"], entries["\x00txid"] = build, txid
		var batch stateapi.Batch
		for key, value := range entries {
			batch.Put([]byte(key), []byte(value))
		}
		store, err := state.Stores(g).Open(t.Context(), stage, 0)
		if err == nil {
			err = errors.Join(store.Prepare(1, batch.Bytes()), store.Commit(1))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	source.add("a", 99, 100, "end")
	df.CheckpointInterval = time.Hour
	if err := runOn(t, state, df); err != nil {
		t.Fatal(err)
	}
	rigEqual(t, sink.calls, []string{"open [1 100 110 9000000]", "flush", "commit [100]"})
}
