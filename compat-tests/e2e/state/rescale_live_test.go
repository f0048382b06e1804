// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file rescales states on a real cluster, and interrupts the rescale at each of its steps.

package state

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	deadlines "github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/worker/grouping"
)

type leaderConn struct {
	thrift.TClient
	nimbus *leader.Nimbus
}

func (c leaderConn) Close() error { return c.nimbus.Close() }

// dialStates returns a client of the cluster's states.
func (m *machines) dialStates() *relay.Client {
	client := relay.NewClient(func(ctx context.Context) (relay.Conn, error) {
		nimbus, err := leader.Dial(ctx, leader.Config{
			Seeds: []string{"127.0.0.1"}, Port: m.site.NimbusPort, RPC: rpc.ClientConfig{ConnectTimeout: time.Minute, CallTimeout: time.Minute, MaxFrame: 16 << 20},
		})
		if err != nil {
			return nil, err
		}
		return leaderConn{nimbus.Client_(), nimbus}, nil
	})
	m.t.Cleanup(client.Close)
	return client
}

// entriesOf describes all states of a topology. It maps "COMPONENT TASK/TASKS KEY" to each committed value, the same with "prepared"
// before the key to each prepared one, and the same with "txids" as the key to the transaction ids.
func entriesOf(ctx context.Context, c relay.Caller, topology string) (map[string]string, error) {
	cut, err := relay.OpenCut(ctx, c, relay.Scope{Topology: topology})
	if err != nil {
		return nil, err
	}
	defer cut.Close(ctx)
	entries := map[string]string{}
	for i, s := range cut.States {
		task := fmt.Sprintf("%s %d/%d ", s.Component, s.Task, s.Tasks)
		for _, txid := range []*int64{s.Committed, s.Prepared} {
			if txid != nil {
				entries[task+"txids"] += fmt.Sprint(*txid, ";")
			}
		}
		put := func(key, value []byte) error {
			entries[task+string(key)] = string(value)
			return nil
		}
		err = errors.Join(err, cut.Read(ctx, i, func(r relay.Record) error {
			if r.Kind == relay.Image {
				return table.EachOfImage(r.Data, r.Prefix, r.Depth, put)
			}
			return stateapi.Operations(r.Data, func(op byte, key, value []byte) error {
				switch {
				case r.Kind == relay.Prepared:
					return put([]byte("prepared "+string(key)), fmt.Appendf(nil, "%d %s", op, value))
				case op == stateapi.OpDelete:
					delete(entries, task+string(key))
					return nil
				}
				return put(key, value)
			})
		}))
	}
	return entries, err
}

const rescaledWords = 3000

func wordEntry(i int, tasks int32) (key, value string, task int32) {
	word, value := "word "+strconv.Itoa(i), strings.Repeat(strconv.Itoa(i), 200)
	if i%1000 == 1 {
		value = strings.Repeat(value, 500) // It is stored outside its segment.
	}
	return strconv.Quote(word), value, grouping.Index([]any{word}, tasks)
}

// loadWords gives a topology the states of four tasks that have committed checkpoint 6. Checkpoint 7 deletes the first word and changes the
// second. It is prepared by all tasks, and with decided, it is also committed by a task that has neither word.
func (m *machines) loadWords(c relay.Caller, topology string, decided bool, stray string) {
	m.t.Helper()
	load, err := relay.BeginLoad(m.ctx, c, relay.Scope{Topology: topology}, relay.LoadOptions{Force: true})
	if err != nil {
		m.t.Fatal(err)
	}
	defer load.Close(m.ctx)
	spout := stateapi.Definition{Component: "$checkpointspout", Tasks: 1, Shards: 4, Encoder: "json"}
	err = load.State(spout, "").Close(m.ctx, relay.Progress{})
	for task := range int32(4) {
		w := load.State(stateapi.Definition{Component: "count", Task: task, Tasks: 4, Shards: 4, Encoder: "json"}, "")
		var prepared stateapi.Batch
		for i := range rescaledWords {
			key, value, own := wordEntry(i, 4)
			if own != task && key != stray {
				continue
			}
			switch err = errors.Join(err, w.Put(m.ctx, []byte(key), []byte(value))); i {
			case 0:
				prepared.Delete([]byte(key))
			case 1:
				prepared.Put([]byte(key), []byte("changed"))
			}
		}
		progress := relay.Progress{Committed: new(int64(7))}
		if !decided || prepared.Len() > 0 {
			progress = relay.Progress{Committed: new(int64(6)), Prepared: new(int64(7))}
			err = errors.Join(err, w.Write(m.ctx, relay.Record{Kind: relay.Prepared, Data: prepared.Bytes()}))
		}
		err = errors.Join(err, w.Close(m.ctx, progress))
	}
	if err := errors.Join(err, load.Commit(m.ctx), load.Await(m.ctx, false)); err != nil {
		m.t.Fatal(err)
	}
}

// expectWords checks that the states of loadWords are whole, and divided among a number of tasks.
func (m *machines) expectWords(c relay.Caller, tasks int32, decided bool) {
	m.t.Helper()
	want := map[string]string{}
	for i := range rescaledWords {
		key, value, own := wordEntry(i, tasks)
		task := fmt.Sprintf("count %d/%d ", own, tasks)
		want[task+key], want[task+"txids"] = value, map[bool]string{false: "6;7;", true: "7;"}[decided]
		switch {
		case i == 0 && decided:
			delete(want, task+key)
		case i == 1 && decided:
			want[task+key] = "changed"
		case i < 2:
			want[task+"prepared "+key] = []string{"2 ", "1 changed"}[i]
		}
	}
	var got map[string]string
	m.await("the states to be readable", func() bool {
		var err error
		got, err = entriesOf(m.ctx, c, "words")
		return err == nil
	})
	if !maps.Equal(got, want) {
		maps.DeleteFunc(want, func(key, value string) bool { return got[key] == value })
		m.t.Fatalf("the states have %d entries, and lack %.300q", len(got), fmt.Sprint(want))
	}
}

// interrupted calls fault before or after the first request for an operation.
type interrupted struct {
	relay.Caller
	operation string
	after     bool
	once      sync.Once
	fault     func()
	// life ends when the command is killed. No request is sent or answered from then on.
	life context.Context
}

func (i *interrupted) Call(ctx context.Context, r *relay.Request) (answer *relay.Answer, err error) {
	if r.Op == i.operation && !i.after {
		i.once.Do(i.fault)
	}
	if i.life.Err() == nil {
		answer, err = i.Caller.Call(ctx, r)
	}
	if r.Op == i.operation {
		i.once.Do(i.fault)
	}
	if i.life.Err() != nil {
		return nil, i.life.Err()
	}
	return answer, err
}

func rescaleTo(topology string, tasks int32) rescale.Options {
	return rescale.Options{Scope: relay.Scope{Topology: topology}, Tasks: map[string]int32{"count": tasks}}
}

func TestRescaleChecksKeysAndKeepsCheckpoints(t *testing.T) {
	m := newMachines(t, "one", "two")
	c := m.dialStates()
	for _, decided := range []bool{false, true} {
		m.loadWords(c, "words", decided, "")
		for _, tasks := range []int32{7, 70, 70, 1} {
			m.gust("state", "rescale", "words", fmt.Sprint("count=", tasks), "--json")
			m.expectWords(c, tasks, decided)
		}
	}
	m.refuses("such as count=8", "state", "rescale", "words", "count=0")
	m.refuses("--trust-keys", "state", "rescale", "words", "count=2")
	m.refuses("those that have are: count", "state", "rescale", "words", "cuont=2")
	m.gust("state", "rescale", "words", "count=2", "--trust-keys")
	m.expectWords(c, 2, true)

	m.loadWords(c, "stray", false, `"word 2999"`)
	before, errBefore := entriesOf(m.ctx, c, "stray")
	m.refuses(`the key "word 2999" is on task`, "state", "rescale", "stray", "count=8")
	if after, err := entriesOf(m.ctx, c, "stray"); errors.Join(errBefore, err) != nil || !maps.Equal(before, after) {
		t.Errorf("a refused rescale has changed the state: %v, %v", errBefore, err)
	}
}

func TestRescaleKeepsTheRemainingTimeOfEntries(t *testing.T) {
	m := newMachines(t, "one")
	c := m.dialStates()
	load, err := relay.BeginLoad(m.ctx, c, relay.Scope{Topology: "words"}, relay.LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer load.Close(m.ctx)
	// The clocks of the two tasks show 10 and 20 s. Odd words have 5 s left, and even ones have expired.
	clock := func(task int32) deadlines.Record {
		return deadlines.Record{Phase: deadlines.On, TTL: 60, Time: int64(task+1) * 10_000, Wall: 1}
	}
	want := map[string]string{}
	for task := range int32(2) {
		w := load.State(stateapi.Definition{Component: "count", Task: task, Tasks: 2, Shards: 4, Encoder: "json"}, "")
		for i := range 100 {
			if key, _, own := wordEntry(i, 2); own == task {
				err = errors.Join(err, w.Put(m.ctx, []byte(key), deadlines.Append([]byte("1"), clock(task).Time+int64(i%2)*5000)))
			}
			if key, _, next := wordEntry(i, 3); i%2 == 1 {
				want[fmt.Sprintf("count %d/3 %s", next, key)] = string(deadlines.Append([]byte("1"), 25_000))
				want[fmt.Sprintf("count %d/3 %s", next, deadlines.Key)] = string(clock(1).Bytes())
			}
		}
		err = errors.Join(err, w.Put(m.ctx, []byte(deadlines.Key), clock(task).Bytes()), w.Close(m.ctx, relay.Progress{}))
	}
	if err := errors.Join(err, load.Commit(m.ctx), load.Await(m.ctx, false)); err != nil {
		t.Fatal(err)
	}
	m.gust("state", "rescale", "words", "count=3")
	if got, err := entriesOf(m.ctx, c, "words"); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestAnInterruptedRescaleLeavesOneWholeState(t *testing.T) {
	m := newMachines(t, "one", "two")
	c := m.dialStates()
	m.loadWords(c, "words", false, "")
	tasks := int32(4)
	for _, step := range []struct {
		operation string
		// after interrupts once the request has been answered. The command is killed, and with crash, Nimbus and the supervisors are too.
		after, crash, takesEffect bool
	}{
		{operation: relay.BeginCut().Name, after: true},
		{operation: relay.ReadCut().Name, after: true},
		{operation: relay.StartLoad().Name, after: true},
		{operation: relay.WriteLoad().Name, after: true},
		{operation: relay.CommitLoad().Name},
		{operation: relay.CommitLoad().Name, after: true, takesEffect: true},
		{operation: relay.StatusOfLoad().Name, after: true, takesEffect: true},
		{operation: relay.WriteLoad().Name, after: true, crash: true},
		{operation: relay.CommitLoad().Name, crash: true},
		{operation: relay.CommitLoad().Name, after: true, crash: true, takesEffect: true},
	} {
		t.Logf("%+v", step)
		var killed []string
		if step.crash {
			killed = []string{gustcluster.Nimbus, "one", "two"}
		}
		life, kill := context.WithCancel(m.ctx)
		caller := &interrupted{Caller: c, operation: step.operation, after: step.after, life: life, fault: func() {
			for _, name := range killed {
				m.site.Daemon(name).Kill()
			}
			kill()
		}}
		next := 11 - tasks // 4 and 7 alternate
		_, err := rescale.Run(life, caller, rescaleTo("words", next))
		if err == nil || life.Err() == nil {
			t.Fatalf("the rescale was not interrupted: %v", err)
		}
		kill()
		for _, name := range killed {
			if err := m.site.StartDaemon(m.ctx, name); err != nil {
				t.Fatal(err)
			}
		}
		if step.takesEffect {
			tasks = next
		}
		m.expectWords(c, tasks, false)
	}
	m.gust("state", "rescale", "words", "count=9")
	m.expectWords(c, 9, false)
}
