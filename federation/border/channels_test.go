// SPDX-License-Identifier: Apache-2.0

// This file tests running borders with real ports and buffers: back-pressure, shedding, slides and malformed input.

package border

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
)

// often polls at a constant, short interval, because some conditions drive the test or hold only for a moment.
var often = testbed.Poll{Every: time.Millisecond}

const smallBuffer = 64 << 10

// near is the border of eu and a worker's connection to it. The site us is unreachable until far is set.
type near struct {
	*Border
	far  atomic.Pointer[Border]
	conn net.Conn
	end  func()
}

func runEU(t *testing.T, dir string, s multisite.Record) *near {
	t.Helper()
	ports, err := testbed.Ports(1)
	testbed.Must(t, err)
	s.Ports = map[string]int{}
	for _, site := range s.Plan.Placement.Neighbours("eu") {
		s.Ports[site] = ports[0]
	}
	n := &near{}
	open := func(ctx context.Context, _ string, hello Hello) (net.Conn, uint64, error) {
		if far := n.far.Load(); far != nil {
			return far.openHere(ctx, "eu", hello)
		}
		return nil, 0, errors.New("unreachable")
	}
	n.Border = New(Config{Site: "eu", Span: s, Bind: "127.0.0.1", Dir: dir, Buffer: smallBuffer, Adopts: true, Open: open}, zap.NewNop())
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := n.Run(ctx); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	n.end = func() { cancel(); running.Wait() }
	t.Cleanup(n.end)
	n.conn = n.dial(t)
	return n
}

func (n *near) dial(t *testing.T) (conn net.Conn) {
	t.Helper()
	often.Until(t, "the port", func() bool {
		conn, _ = net.Dial("tcp", fmt.Sprint("127.0.0.1:", n.cfg.Span.Ports["us"]))
		return conn != nil
	})
	t.Cleanup(func() { _ = conn.Close() })
	testbed.Must(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	return conn
}

// emit sends numbered tuples of 1 KB, each with an anchor.
func (n *near) emit(t *testing.T, task uint64, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		c := wireTuple{task: task, source: 4, stream: 2, values: binary.BigEndian.AppendUint32(make([]byte, 1000), uint32(i))}
		testbed.Must(t, write(n.conn, c.appendFrame(nil, int64(i), 1)))
	}
}

// arrived waits for count tuples, marks them as done, and returns their numbers.
func arrived(t *testing.T, b *Border, count int64) (numbers []int) {
	t.Helper()
	often.Until(t, fmt.Sprint(count, " tuples"), func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.trees.deliver(0, func(r ref) stage {
			var c wireTuple
			_, _ = c.fromBatch(r.batch.body[r.delivery().at:])
			numbers = append(numbers, int(binary.BigEndian.Uint32(c.values[1000:])))
			return done
		})
		return int64(len(numbers)) >= count
	})
	return numbers
}

// awaitBlocked reads statuses until exactly the wanted tasks are blocked. It fails on any other kind of frame, because load
// metrics would attract tuples to the border.
func awaitBlocked(t *testing.T, frames *frame.Reader, want ...int32) {
	t.Helper()
	for decoder := new(kryo.Decoder); ; {
		f, err := frames.Next()
		testbed.Must(t, err)
		if f.Kind != frame.Status {
			t.Fatalf("frame of kind %v", f.Kind)
		}
		decoder.Reset(f.Payload)
		status, err := decoder.Status()
		testbed.Must(t, err)
		if slices.Equal(status.Blocked, want) {
			return
		}
	}
}

func framesOf(conn net.Conn) *frame.Reader {
	return &frame.Reader{In: frame.NewInput(conn, frame.NewBudget(maxTuple), ioTimeout), Max: maxStatus, Small: maxStatus}
}

func TestAFullBufferHoldsBackItsBoltAlone(t *testing.T) {
	eu, us := runEU(t, t.TempDir(), words()), inUS()
	eu.emit(t, 5, 0, 1)
	eu.emit(t, 3, 0, 100)
	statuses := framesOf(eu.conn)
	awaitBlocked(t, statuses, 3)
	awaitBlocked(t, framesOf(eu.dial(t)), 3)
	eu.far.Store(us)
	arrived(t, us, 101)
	awaitBlocked(t, statuses)
}

func TestSitesShareAPort(t *testing.T) {
	s := words()
	s.Plan.Placement.Members, s.Plan.Placement.Sites["tally"] = []string{"eu", "mars", "us"}, []string{"mars"}
	eu := runEU(t, t.TempDir(), s)
	eu.emit(t, 3, 0, 100)
	eu.emit(t, 5, 0, 100)
	awaitBlocked(t, framesOf(eu.conn), 3, 5)
}

func TestCheckpointsGetPastAFullBuffer(t *testing.T) {
	s := words()
	s.Plan.Components[4].Stateful, s.Plan.Placement.Sites["tally"] = true, []string{"eu"}
	eu := runEU(t, t.TempDir(), s)
	eu.emit(t, 3, 0, 100)
	statuses := framesOf(eu.conn)
	awaitBlocked(t, statuses, 3)
	awaitBlocked(t, statuses)
	awaitBlocked(t, statuses, 3)
}

func TestShedding(t *testing.T) {
	const all = 1000
	for policy, right := range map[multisite.Policy]func(first, last, count int) bool{
		multisite.Newest: func(first, last, count int) bool { return first == 0 && last == count-1 },
		multisite.Oldest: func(first, last, count int) bool { return first == all-count && last == all-1 },
		multisite.Random: func(first, last, count int) bool { return first == 0 && last >= count },
	} {
		s := words()
		s.Plan.Shed = []multisite.Shed{{Component: "spout", Stream: "default", Policy: policy}}
		eu, us := runEU(t, t.TempDir(), s), New(Config{Site: "us", Span: s}, zap.NewNop())
		acker := &worker{}
		eu.mu.Lock()
		eu.routes[2].worker, eu.unconfirmed = acker, nil
		eu.mu.Unlock()
		var acks []byte
		for i := range all {
			acks = eu.tasks.appendAck(acks, 2, anchor{int64(i), 1, 3})
			eu.emit(t, 3, i, i+1)
			if i%10 == 9 {
				often.Until(t, "acks, also of what is shed", func() bool {
					eu.mu.Lock()
					defer eu.mu.Unlock()
					return slices.Equal(acker.out, acks)
				})
			}
		}
		f := eu.Flow("us")
		eu.far.Store(us)
		got := arrived(t, us, all-f.Shed["spout/default"])
		if f.Blocked {
			t.Errorf("%s: the channel causes back-pressure although it may shed: %+v", policy, f)
		}
		if f.Waiting > 2*smallBuffer {
			t.Errorf("%s: %d bytes wait, want at most %d", policy, f.Waiting, 2*smallBuffer)
		}
		if !slices.IsSorted(got) {
			t.Errorf("%s: the tuples arrived out of order: %v", policy, got)
		}
		if !right(got[0], got[len(got)-1], len(got)) {
			t.Errorf("%s: the wrong tuples were shed, and these arrived: %v", policy, got)
		}
	}
}

func TestTheOldestAreShedBeyondTheCredit(t *testing.T) {
	s := words()
	s.Plan.Shed = []multisite.Shed{{Component: "spout", Stream: "default", Policy: multisite.Oldest}}
	eu, us := runEU(t, t.TempDir(), s), New(Config{Site: "us", Span: s}, zap.NewNop())
	eu.far.Store(us)
	const all = window/1000 + 2000
	eu.emit(t, 3, 0, all)
	often.Until(t, "all to be taken", func() bool { return eu.Flow("us").Sent == all })
	often.Until(t, "the last one", func() bool { return slices.Contains(arrived(t, us, 1), all-1) })
}

func TestWindowsAreShedWhole(t *testing.T) {
	s := words()
	s.Plan.Shed = []multisite.Shed{{Policy: multisite.Window}}
	buffer, err := openBuffer(t.Context(), t.TempDir(), zap.NewNop())
	testbed.Must(t, err)
	q := outboundQueue{Border: New(Config{Span: s, Buffer: 1}, zap.NewNop()), channel: channel{Shed: 1}, buffer: buffer}
	var kept []int
	for half := range int64(6) {
		h := batchBuilder{batch: good.appendToBatch(nil), tuples: 1}
		testbed.Must(t, q.applyShedding(&h, time.UnixMilli(1000+500*half)))
		kept = append(kept, h.tuples)
		switch half {
		case 0:
			testbed.Must(t, buffer.add(h.batch))
		case 2:
			testbed.Must(t, buffer.release(buffer.end))
		}
	}
	testbed.Must(t, buffer.close(t.Context()))
	if !slices.Equal(kept, []int{1, 1, 0, 0, 1, 1}) {
		t.Errorf("kept %v", kept)
	}
}

func TestAWorkerKeepsItsConnectionOverASlide(t *testing.T) {
	dir, s := t.TempDir(), words()
	eu := runEU(t, dir, s)
	c := wireTuple{task: 3, source: 4, stream: 2, values: binary.BigEndian.AppendUint32(make([]byte, 1000), 1)}
	second := c.appendFrame(nil, 0, 0)
	c.values = make([]byte, 1004)
	testbed.Must(t, write(eu.conn, append(c.appendFrame(nil, 0, 0), second[:500]...)))
	often.Until(t, "the first tuple", func() bool { return eu.Flow("us").Sent == 1 })

	slid, err := s.Slide("eu", multisite.Slide{Component: "bolt", To: "eu"})
	testbed.Must(t, err)
	cfg := eu.cfg
	cfg.Span.Plan.Placement = slid
	next := New(cfg, zap.NewNop())
	eu.Retire(t.Context(), next)
	eu.end()
	testbed.Must(t, write(eu.conn, second[500:]))
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = next.Run(t.Context()) })
	if got := arrived(t, next, 2); !slices.Equal(got, []int{0, 1}) {
		t.Errorf("these came: %v", got)
	}
}

func TestWaitingTuplesFollowTheirTask(t *testing.T) {
	dir, s := t.TempDir(), words()
	eu := runEU(t, dir, s)
	eu.emit(t, 3, 0, 200)
	eu.emit(t, 5, 0, 7)
	often.Until(t, "all to be taken", func() bool { return eu.Flow("us").Sent == 207 })
	eu.end()

	next, err := s.Slide("eu", multisite.Slide{Component: "bolt", To: "eu"})
	testbed.Must(t, err)
	s.Plan.Placement = next
	eu = runEU(t, dir, s)
	eu.emit(t, 3, 200, 201) // This worker does not know of the slide yet.
	if got := arrived(t, eu.Border, 201); len(slices.Compact(got)) != 201 || !slices.IsSorted(got) {
		t.Errorf("these came: %v", got)
	}
	eu.far.Store(inUS())
	often.Until(t, "a site of the old placement to refuse", func() bool { return strings.Contains(eu.Flow("us").Why, "follows placement 0.0") })
	eu.far.Store(New(Config{Site: "us", Span: s}, zap.NewNop()))
	arrived(t, eu.far.Load(), 7)
	if left, err := os.ReadDir(dir); err != nil || len(left) != 1 {
		t.Errorf("directories: %v, %v", left, err)
	}
}

func TestASiteSendsOnlyForTasksThatItHasOrHad(t *testing.T) {
	s := words()
	for _, r := range []multisite.Slide{{Component: "spout", To: "asia"}, {Component: "spout", To: "mars"}, {Component: "tally", To: "moon"}} {
		next, err := s.Slide("eu", r)
		testbed.Must(t, err)
		s.Plan.Placement = next
	}
	for site, may := range map[string]bool{"eu": true, "asia": true, "mars": true, "moon": false} {
		if _, err := tasksOf(s.Plan).index(nil, good.appendToBatch(nil), channel{site: site, Bolt: 3}, "us"); (err == nil) != may {
			t.Errorf("a tuple of the spout from %s: %v", site, err)
		}
	}
}

func TestIdleAndMalformedConnectionsAtAPort(t *testing.T) {
	eu := runEU(t, t.TempDir(), words())
	eu.emit(t, 3, 0, 1)
	often.Until(t, "the first", func() bool { return eu.Flow("us").Sent == 1 })
	whole := good.appendFrame(nil, 1, 1)
	malformed := [][]byte{nil, []byte(rand.Text()), whole[:9], {0, 3, 0x7f, 0xff, 0xff, 0xff}, (&wireTuple{task: 99, source: 4, stream: 2, values: nil}).appendFrame(nil, 0, 0)}
	for i := range 3 * maxIdleConns {
		_, _ = eu.dial(t).Write(malformed[i%len(malformed)])
	}
	eu.emit(t, 3, 1, 2)
	testbed.Must(t, write(eu.dial(t), whole))
	often.Until(t, "an old and a new worker to be heard", func() bool { return eu.Flow("us").Sent == 3 })
}
