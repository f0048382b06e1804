// SPDX-License-Identifier: Apache-2.0

// This file tests the ordered delivery: its rules on a simulated clock, and its protocol between running borders.

package border

import (
	"bytes"
	"encoding/binary"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

// windowed returns the topology of words with "bolt" as an event-time window.
func windowed() multisite.Record {
	s := words()
	s.Plan.Components[2].Streams = []string{tuple.AckStream, tuple.ResetStream, "default"}
	s.Windows = multisite.Windows{EventTime: []string{"bolt"}, Inputs: []multisite.Input{
		{From: "spout", Stream: "default", To: "bolt", Grouping: "global"}, {From: "spout", Stream: "default", To: "tally", Grouping: "global"},
	}}
	return s
}

// twoRegions returns the topology of windowed with the spout in asia and in eu.
func twoRegions() multisite.Record {
	s := windowed()
	s.Plan.Placement.Members = []string{"asia", "eu", "us"}
	s.Plan.Placement.Regions = map[string][]string{"spout": {"asia", "eu"}}
	delete(s.Plan.Placement.Sites, "spout")
	return s
}

// merging is the border of us with a worker that takes everything, on a clock that only wait advances.
type merging struct {
	*Border
	t      *testing.T
	worker *worker
}

func newMerging(t *testing.T, s multisite.Record) *merging {
	t.Helper()
	m := &merging{Border: New(Config{Site: "us", Span: s}, zap.NewNop()), t: t, worker: &worker{}}
	m.unconfirmed = nil
	for task := range m.routes {
		m.routes[task].worker = m.worker
	}
	return m
}

// send passes some bytes on a new stream of a site's channel to a bolt.
func (m *merging) send(site string, bolt int32, parts ...[]byte) {
	near, far := net.Pipe()
	go func() { _, _ = io.Copy(io.Discard, near) }()
	go func() {
		_, _ = (*net.Buffers)(&parts).WriteTo(near)
		_ = near.Close()
	}()
	hello := Hello{Bolt: bolt, Placement: "0.0", Incarnation: 1, Stamps: true, Clocks: true}
	_ = m.Receive(m.t.Context(), site, hello, far, func(uint64) error { return nil })
}

// stamped returns a batch with one tuple that has a name. Its position follows from its stamp.
func stamped(at stamp, task uint64, name string) []byte {
	c := wireTuple{task: task, source: 4, stream: 2, values: []byte("<tuple " + name + ">")}
	return appendBatch(nil, uint64(at)+1, withStamp(at, c.appendToBatch(nil)))
}

func clockAt(at stamp) []byte { return appendBatch(nil, clockMessage|uint64(at), nil) }

func (m *merging) wait(d time.Duration) {
	for range d / tick {
		m.began = m.began.Add(-tick)
		m.poll()
	}
}

// delivered returns the names of the tuples that have been delivered since the last call.
func (m *merging) delivered() (names []string) {
	for _, part := range bytes.Split(m.worker.out, []byte("<tuple "))[1:] {
		name, _, _ := bytes.Cut(part, []byte(">"))
		names = append(names, string(name))
	}
	m.worker.out = nil
	return names
}

func (m *merging) expect(when string, want ...string) {
	m.t.Helper()
	if got := m.delivered(); !slices.Equal(got, want) {
		m.t.Fatalf("%s: got the tuples %q, want %q", when, got, want)
	}
}

func TestAWindowGetsTheRegionsInTheOrderOfTheirStamps(t *testing.T) {
	m := newMerging(t, twoRegions())
	m.send("eu", 3, clockAt(1), stamped(10, 3, "e10"), stamped(30, 3, "e30"), stamped(50, 3, "e50"))
	m.expect("before asia has sent anything")
	m.send("eu", 5, stamped(10, 5, "plain"))
	m.expect("for a bolt without a window", "plain")
	m.send("asia", 3, clockAt(1), stamped(20, 3, "a20"))
	m.expect("after asia's batch", "e10", "a20")
	m.send("asia", 3, clockAt(40))
	m.expect("after asia's clock", "e30")
	m.send("asia", 3, stamped(45, 3, "a45"), stamped(60, 3, "a60"))
	m.expect("when asia is ahead", "a45", "e50")
	m.reprobe() // as when the window's worker dies
	m.handleAnswers([]answer{{root: m.probe, acker: 2}})
	got := slices.DeleteFunc(m.delivered(), func(name string) bool { return name == "plain" })
	if want := "e10 a20 e30 a45 e50"; strings.Join(got, " ") != want {
		t.Errorf("got the tuples %q again, want %s", got, want)
	}
}

func TestAWindowGetsTheFirstTuplesOfAllRegionsAtOnce(t *testing.T) {
	m := newMerging(t, twoRegions())
	m.send("eu", 3, stamped(10, 3, "e10"), clockAt(90))
	m.send("asia", 3, stamped(50, 3, "a50"))
	m.expect("while asia reads its backlog")
	m.send("asia", 3, stamped(60, 3, "a60"), clockAt(80))
	m.expect("after asia's first clock", "e10", "a50", "a60")
}

func TestAChannelStartsWithItsLastStream(t *testing.T) {
	s := twoRegions()
	s.Plan.Components[3].Streams = []string{tuple.InitStream, "default", "orders"}
	s.Windows.Inputs = append(s.Windows.Inputs, multisite.Input{From: "spout", Stream: "orders", To: "bolt", Grouping: "global"})
	q := &outboundQueue{Border: New(Config{Site: "eu", Span: s}, zap.NewNop()), channel: channel{site: "us", Bolt: 3}}
	now := time.Now()
	q.streamStats.began = stampOf(now.Add(-time.Hour))
	send := func(stream uint64, age time.Duration) {
		c := wireTuple{task: 3, source: 4, stream: stream}
		q.streamStats.note(q.tasks, c.appendToBatch(nil), 1, stampOf(now.Add(-age)))
	}
	expect := func(when string, workersAt time.Time, want bool) {
		t.Helper()
		if got := q.hasSettled(true, workersAt); got != want {
			t.Errorf("%s: the channel has settled: %v, want %v", when, got, want)
		}
	}
	send(2, settleTime)
	expect("while a worker has not started", time.Time{}, false)
	expect("when the second stream is idle", now.Add(-idleStart), true)
	send(3, 2*time.Hour)
	expect("when the second stream had tuples before the update", now.Add(-idleStart), false)
	expect("long after the update", now.Add(-busyStart), true)
	send(3, settleTime)
	expect("when both streams have sent their backlog", time.Time{}, true)
}

func TestTheClockOfANewVersionStartsAfterItsFirstTuples(t *testing.T) {
	t.Parallel()
	eu := runEU(t, filepath.Join(t.TempDir(), "new"), windowed())
	us := New(Config{Site: "us", Span: windowed()}, zap.NewNop())
	eu.far.Store(us)
	began := time.Now()
	eu.emit(t, 3, 0, 1)
	often.Until(t, "the first clock", func() bool {
		us.mu.Lock()
		defer us.mu.Unlock()
		return us.ordering.sourceOf(fromEU).started
	})
	if took := time.Since(began); took < settleTime {
		t.Errorf("the clock came %v after the first tuple", took)
	}
}

func TestHeldTuplesDoNotTimeOutWhileAWindowWaits(t *testing.T) {
	m := newMerging(t, twoRegions())
	m.send("asia", 3, clockAt(20))
	m.send("eu", 3, clockAt(1), stamped(10, 3, "held"))
	m.expect("at first", "held")
	root := ref{m.receivers[fromEU].batches[0], 0}.root()
	for range 10 {
		m.wait(m.trees.timeout)
		if !bytes.Contains(m.worker.out, m.tasks.appendReset(nil, 2, 3, root)) {
			t.Fatal("the acker was not told to keep the tree for a whole timeout")
		}
		m.expect("during the wait")
	}
	sources := m.Sources()
	if len(sources) != 2 {
		t.Fatalf("got the sources %+v, want two", sources)
	}
	if sources[0].Site != "asia" {
		t.Errorf("the first source is site %s, want asia", sources[0].Site)
	}
	if sources[0].SilentSince == 0 {
		t.Errorf("the first source is not reported as silent: %+v", sources[0])
	}
	for at := stamp(1000); at < 33_000; at += 100 {
		m.send("asia", 3, clockAt(at))
		m.send("eu", 3, clockAt(at))
		m.wait(tick)
	}
	m.expect("a timeout after the wait", "held")
}

func TestHeldTuplesDoNotTimeOutWhileTheTopologyIsInactive(t *testing.T) {
	m := newMerging(t, windowed())
	m.send("eu", 3, stamped(10, 3, "held"))
	m.expect("at first", "held")
	m.SetActive(false)
	for at := stamp(1000); at < 70_000; at += 100 {
		m.send("eu", 3, clockAt(at))
		m.wait(tick)
	}
	m.expect("after two timeouts")
}

func TestAWaitEndsAtItsLimitAndBeginsAgainWithTheSite(t *testing.T) {
	s := twoRegions()
	s.Windows.WaitSecs = 20
	m := newMerging(t, s)
	m.send("eu", 3, stamped(10, 3, "first"))
	m.wait(15 * time.Second)
	m.expect("within the limit")
	m.wait(6 * time.Second)
	m.expect("after the limit", "first")
	sources := m.Sources()
	if len(sources) == 0 {
		t.Fatal("no source is reported, want asia")
	}
	if sources[0].Site != "asia" {
		t.Errorf("the first source is site %s, want asia", sources[0].Site)
	}
	if !sources[0].GivenUp {
		t.Errorf("the first source is not reported as given up: %+v", sources[0])
	}
	m.send("asia", 3, clockAt(15))
	m.send("eu", 3, clockAt(15), stamped(20, 3, "second"))
	m.expect("after asia's return")
}

func TestNothingWaitsForAnOlderGateway(t *testing.T) {
	m := newMerging(t, twoRegions())
	m.cfg.LacksClocks = func(site string) bool { return site == "asia" }
	m.findClockless()
	m.send("eu", 3, stamped(10, 3, "new"))
	m.expect("while the older gateway has no stream", "new")

	m = newMerging(t, twoRegions())
	old := wireTuple{task: 3, source: 4, stream: 2, values: []byte("<tuple old>")}
	_, _ = receive(t.Context(), m.Border, 1, onWire(100, old, 1))
	m.expect("without a stamp", "old")
	m.send("asia", 3, stamped(10, 3, "new"))
	m.expect("beside a stream without a clock", "new")
	if want := []multisite.Source{{Window: "bolt", Site: "eu", Unordered: true}}; !slices.Equal(m.Sources(), want) {
		t.Errorf("got the sources %+v, want %+v", m.Sources(), want)
	}
}

func TestABacklogPassesBoltsInFrontOfAWindowAtABoundedSpeed(t *testing.T) {
	s := windowed()
	s.Windows = multisite.Windows{EventTime: []string{"tally"}, Inputs: []multisite.Input{
		{From: "spout", Stream: "default", To: "bolt", Grouping: "shuffle"}, {From: "bolt", Stream: "default", To: "tally", Grouping: "global"},
	}}
	m := newMerging(t, s)
	var backlog [][]byte
	for second := range stamp(300) {
		backlog = append(backlog, stamped(1+1000*second, 3, "x"))
	}
	m.send("eu", 3, backlog...)
	m.wait(10 * time.Second)
	first := len(m.delivered())
	if first > 200 {
		t.Errorf("%d s of the backlog were delivered in 10 s", first)
	}
	m.wait(12 * time.Second)
	if all := first + len(m.delivered()); all != 300 {
		t.Errorf("%d s of a backlog of five minutes were delivered in 22 s", all)
	}
}

func TestAClockThatIsOffIsReported(t *testing.T) {
	m := newMerging(t, windowed())
	for range 2 * skewPeriod / tick {
		m.send("eu", 3, clockAt(stampOf(time.Now().Add(time.Hour))))
		m.wait(tick)
	}
	if sources := m.Sources(); len(sources) != 1 || sources[0].AheadSecs != 3600 {
		t.Errorf("got the sources %+v, want eu 3600 s ahead", sources)
	}
}

// stampsIn waits for a number of batches on the channel from eu, and returns their stamps.
func stampsIn(t *testing.T, b *Border, count int) (stamps []stamp) {
	t.Helper()
	often.Until(t, "the batches", func() bool {
		b.mu.Lock()
		defer b.mu.Unlock()
		stamps = nil
		if in := b.receivers[fromEU]; in != nil {
			for _, batch := range in.batches {
				stamps = append(stamps, batch.stamp)
			}
		}
		return len(stamps) >= count
	})
	return stamps
}

func TestStampsAndAgesOutlastARestartAndASlide(t *testing.T) {
	dir := t.TempDir()
	s := windowed()
	eu := runEU(t, dir, s)
	before := stampOf(time.Now())
	eu.emit(t, 3, 0, 1)
	often.Until(t, "the tuple", func() bool { return len(eu.Streams()) == 1 })
	got := eu.Streams()[0]
	want := multisite.StreamFlow{From: "spout", Stream: "default", To: "bolt", Site: "us", Tuples: 1, Bytes: 1009, Oldest: got.Oldest}
	if got != want || got.Oldest < int64(before) {
		t.Fatalf("got %+v, want %+v from %d on", got, want, before)
	}
	often.Until(t, "a later time", func() bool { return stampOf(time.Now()) > stamp(got.Oldest) })
	for number := range uint32(2) {
		eu.end()
		s.Plan.Placement.Number = number
		eu = runEU(t, dir, s)
		if streams := eu.Streams(); len(streams) != 1 || streams[0].Oldest != got.Oldest {
			t.Fatalf("placement %d: got %+v, want the age of %+v", number, streams, got)
		}
	}
	us := New(Config{Site: "us", Span: s}, zap.NewNop())
	eu.far.Store(us)
	if stamps := stampsIn(t, us, 1); stamps[0] != stamp(got.Oldest) {
		t.Errorf("got the stamp %d, want %d", stamps[0], got.Oldest)
	}
	often.Until(t, "the idle channel's clock", func() bool {
		us.mu.Lock()
		defer us.mu.Unlock()
		return us.receivers[fromEU].source.passed > stamp(got.Oldest)
	})
	us.mu.Lock()
	us.ordering.release(us.trees, 0)
	us.mu.Unlock()
	hold(t, us, 1)
	often.Until(t, "a tuple that the window holds to count as delivered", func() bool {
		us.poll()
		return eu.Streams()[0].Oldest == 0
	})
}

func TestAnOlderReceiverGetsNeitherStampsNorClocks(t *testing.T) {
	eu := runEU(t, t.TempDir(), windowed())
	eu.emit(t, 3, 0, 1)
	often.Until(t, "the tuple", func() bool { return len(eu.Streams()) == 1 })
	q := eu.allQueues()[0]
	near, far := net.Pipe()
	s := &sender{buffer: q.buffer, conn: near}
	s.pendingClock.Store(&pendingClock{at: 1})
	testbed.Must(t, s.handle(releaseMessage))
	go func() {
		for sent := true; sent; {
			sent, _ = s.sendNext()
		}
		_ = near.Close()
	}()
	wire, err := io.ReadAll(far)
	testbed.Must(t, err)
	if size := binary.BigEndian.Uint32(wire[8:]); int(size) != len(wire)-batchHead || wire[batchHead] != 3 {
		t.Errorf("got %d bytes that begin with %x, want one batch that begins with its task", len(wire), wire[:batchHead+stampSize])
	}
}

func TestADetourLeadsThroughTheGatewayOfItsOwnSite(t *testing.T) {
	s := twoRegions()
	s.Plan.Placement.Sites["bolt"] = []string{"eu"}
	s.Windows.Detours = []topology.Detour{{From: "spout", Stream: "default", To: "bolt", Tasks: []int32{3}, Port: "us"}}
	eu := runEU(t, t.TempDir(), s)
	eu.emit(t, 6, 0, 100)
	awaitBlocked(t, framesOf(eu.conn), 6)
	(&merging{Border: eu.Border, t: t}).send("asia", 3, clockAt(stampOf(time.Now().Add(time.Hour))))
	eu.mu.Lock()
	eu.unconfirmed = nil
	eu.mu.Unlock()
	if numbers := arrived(t, eu.Border, 100); !slices.IsSorted(numbers) {
		t.Errorf("got the tuples %v out of order", numbers)
	}
}
