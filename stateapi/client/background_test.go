// SPDX-License-Identifier: Apache-2.0

package client_test

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/server"
)

// counter is a bolt that counts keys, and the worker that runs it.
type counter struct {
	component.Runner
	*client.Task

	server              *batchServer
	sent, acked, failed []*component.Tuple
	reported            error
}

func newCounter(s *batchServer) *counter {
	s.t.Helper()
	c := &counter{server: s}
	ctx := &component.Context{
		Conf: map[string]any{"topology.name": "words"}, Component: "count", Task: 1, Tasks: map[int32]string{1: "count"},
		StateSocket: server.MachineConfig{Dir: s.dir}.SocketPath(),
	}
	var err error
	c.Task, err = client.ForTask(ctx, component.NewOutput(c, nil))
	s.must(err)
	s.t.Cleanup(func() { _ = c.State.Close() })
	return c
}

func (c *counter) Ack(t *component.Tuple)      { c.acked = append(c.acked, t) }
func (c *counter) Fail(t *component.Tuple)     { c.failed = append(c.failed, t) }
func (c *counter) Report(err error)            { c.reported = err }
func (c *counter) Log(component.Level, string) {}

func (c *counter) of(key string) int {
	value, _, err := c.Get(nil, []byte(key))
	c.server.must(err)
	n, _ := strconv.Atoi(string(value)) // an absent key counts 0
	return n
}

func (c *counter) count(key string) {
	c.server.must(c.Put([]byte(key), []byte(strconv.Itoa(c.of(key)+1))))
	t := new(component.Tuple)
	c.sent = append(c.sent, t)
	c.AckAfterCommit(t)
}

func TestABoltGoesOnDuringACommitThatARestartInterrupts(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	c := newCounter(s)
	s.replica.armed <- struct{}{}
	c.count("a")
	<-s.replica.entered
	if c.of("a") != 1 || c.of("b") != 0 || len(c.acked) > 0 {
		t.Fatalf("during the commit, a is %d, b is %d and %d tuples are acked", c.of("a"), c.of("b"), len(c.acked))
	}
	s.stop()
	s.start()
	c.count("a")
	s.must(c.CommitAndAck())
	if n := newCounter(s).of("a"); n != 2 || !slices.Equal(c.acked, c.sent) {
		t.Errorf("a is %d, and %d of 2 tuples are acked", n, len(c.acked))
	}
}

func TestAnAckFollowsTheCommitOfItsChange(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	c := newCounter(s)
	random := rand.New(rand.NewPCG(1, 1))
	want := map[string]int{}
	var keys []string
	for len(c.acked) < 5000 {
		key := strconv.Itoa(random.IntN(50))
		keys = append(keys, key)
		want[key]++
		c.count(key)
		if c.of(key) != want[key] {
			t.Fatalf("%s is %d, want %d", key, c.of(key), want[key])
		}
	}
	if !slices.Equal(c.acked, c.sent[:len(c.acked)]) {
		t.Fatal("the acks are out of order")
	}
	next := newCounter(s)
	acked := map[string]int{}
	for _, key := range keys[:len(c.acked)] {
		acked[key]++
	}
	for key, least := range acked {
		if n := next.of(key); n < least || n > want[key] {
			t.Errorf("the next worker has %d for %s, of which %d were acked and %d sent", n, key, least, want[key])
		}
	}
}

func TestAFailedCommitFailsAllHeldTuples(t *testing.T) {
	t.Parallel()
	s := newBatchServer(t)
	c := newCounter(s)
	next := newCounter(s)
	for c.reported == nil {
		c.server.must(c.Put([]byte("a"), []byte("1")))
		t := new(component.Tuple)
		c.sent = append(c.sent, t)
		c.AckAfterCommit(t)
	}
	if !errors.Is(c.reported, stateapi.ErrFenced) || len(c.acked) > 0 || !slices.Equal(c.failed, c.sent) || next.of("a") != 0 {
		t.Errorf("of %d tuples, %d are acked and %d failed: %v", len(c.sent), len(c.acked), len(c.failed), c.reported)
	}
}
