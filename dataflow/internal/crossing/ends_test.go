// SPDX-License-Identifier: Apache-2.0

package crossing

// This file feeds the two ends with frames and states that no correct peer produces. Package sim tests the protocol.

import (
	"context"
	"encoding/hex"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

// task is the context, the state, the network and the connection of one end.
type task struct {
	graph.Context
	values map[string][]byte
	sent   [][]byte
}

func (*task) Task() graph.Task       { return graph.Task{Tasks: 1} }
func (t *task) State() graph.State   { return t }
func (*task) Wake()                  {}
func (*task) Log() *zap.Logger       { return zap.NewNop() }
func (*task) Serve(Lane, End) func() { return func() {} }
func (*task) Fetch(Lane, End) func() { return func() {} }
func (t *task) opening() context.Context {
	return context.WithValue(context.Background(), networkKey{}, t)
}

func (t *task) Get(dst, key []byte) ([]byte, bool, error) {
	value, found := t.values[string(key)]
	return append(dst, value...), found, nil
}

func (t *task) Each(visit func(key, value []byte) error) error {
	for key, value := range t.values {
		if err := visit([]byte(key), value); err != nil {
			return err
		}
	}
	return nil
}

type conn task

func (c *conn) Send(frame []byte) { c.sent = append(c.sent, frame) }
func (*conn) Close()              {}

// text is a batch of one record.
type text string

func (text) Len() int                            { return 1 }
func (b text) Size() int                         { return len(b) }
func (b text) Append(dst []byte) ([]byte, error) { return append(dst, b...), nil }
func (text) Release()                            {}

func testEdge() Edge {
	return Edge{Border: &graph.Border{From: "eu", To: "us"}, Format: "text", Limit: 100}
}

// filled returns an outbox that has committed a format, a batch and a tag.
func filled(tb testing.TB) (*Outbox, *task) {
	tb.Helper()
	t := &task{values: map[string][]byte{}}
	o := NewOutbox(t, testEdge())
	testbed.Must(tb, o.Open(t.opening()))
	testbed.Must(tb, o.Process(0, text("hello")))
	_, err := o.Step(progress.Before(7))
	testbed.Must(tb, err)
	var changes stateapi.Batch
	testbed.Must(tb, o.Snapshot(1, &changes))
	testbed.Must(tb, stateapi.Operations(changes.Bytes(), func(_ byte, key, value []byte) error {
		t.values[string(key)] = value
		return nil
	}))
	testbed.Must(tb, o.Committed(1))
	return o, t
}

func hello(committed, next position) []byte {
	return appendCount(next.append(committed.append([]byte{frameHello})), 100)
}

// Another site may run another release, and an outbox may have been written by one.
func TestFormatsStayTheSame(t *testing.T) {
	o, sender := filled(t)
	testbed.Must(t, o.Receive((*conn)(sender), hello(position{}, position{})))
	_, err := o.Step(nil)
	testbed.Must(t, err)
	var got []string
	for _, data := range append(sender.sent, sender.values["h"], sender.values[string(entryKey(2))]) {
		got = append(got, hex.EncodeToString(data))
	}
	const want = "57 456674657874 45620568656c6c6f 45740100000000000000800700000000000000 " +
		"0000000000000000000000010000000000000080070000000000000074657874 020ce24e456e8981bf0201620568656c6c6f"
	if strings.Join(got, " ") != want {
		t.Errorf("got  %s\nwant %s", strings.Join(got, " "), want)
	}
}

func TestAnInboxHoldsOnlyItsWindow(t *testing.T) {
	receiver := &task{}
	in, c := NewInbox(receiver, testEdge(), nil), (*conn)(receiver)
	in.Connected(c)
	testbed.Must(t, in.Receive(c, []byte{frameWelcome}))
	entry := []byte("Eb" + strings.Repeat("x", 99))
	testbed.Must(t, in.Receive(c, entry))
	if in.Receive(c, entry) == nil {
		t.Error("an entry beyond the window was accepted")
	}
}

func FuzzEnds(f *testing.F) {
	far := position{entries: 1 << 40}
	f.Add(hello(position{}, position{}), appendCount(far.append([]byte{frameAck}), 1), []byte{})
	f.Add(hello(far, position{}), hello(far, far), far.append(nil))
	f.Add([]byte("Eftext"), []byte("Eb\x09short"), []byte{0xff})
	f.Add([]byte("E"), []byte("Et\xff\xff"), mark{}.append(nil))
	f.Add(append([]byte{frameReturn}, hello(far, far)[1:]...), far.append([]byte{frameStart}), []byte{})
	f.Fuzz(func(t *testing.T, first, second, stored []byte) {
		o, sender := filled(t)
		receiver := &task{}
		in := NewInbox(receiver, testEdge(), func(string) Reader { return func([]byte) (int, error) { return 1, nil } })
		in.Connected((*conn)(receiver))
		testbed.Must(t, in.Receive((*conn)(receiver), []byte{frameWelcome}))
		for _, frame := range [][]byte{first, second} {
			_, _ = o.Receive((*conn)(sender), frame), in.Receive((*conn)(receiver), frame)
			_, _ = in.Step(nil)
			_, err := o.Step(nil)
			testbed.Must(t, err)
		}
		for _, key := range []string{"h", string(entryKey(2))} {
			sender.values[key] = stored
			_, _ = NewOutbox(sender, testEdge()).Open(sender.opening()), NewInbox(sender, testEdge(), in.readerFor).Open(sender.opening())
		}
	})
}
