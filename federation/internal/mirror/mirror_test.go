// SPDX-License-Identifier: Apache-2.0

// This file tests a journal that is mirrored to one standby over a pipe.

package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/netio/framing"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/journal"
)

var often = testbed.Poll{Every: 2 * time.Millisecond}

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// bed is an active gateway with the journal "log", and the directory of its standby.
type bed struct {
	set     *Set
	dir     string
	root    string
	journal *journal.Journal
	item    *Item
	// ended ends the term, gone declares every item gone, and fenced makes the writes of the ledger fail.
	ended, gone, fenced atomic.Bool
	// stall is held while the standby's disk does not answer.
	stall    sync.RWMutex
	received atomic.Int64

	mu     sync.Mutex
	ledger *Holders
}

func newBed(t *testing.T, root string, timeout time.Duration) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), root: root}
	b.set = NewSet(Config{
		Timeout: timeout, Log: zap.NewNop(),
		Lasts: func() bool { return !b.ended.Load() },
		Gone:  func(Ref) bool { return b.gone.Load() },
	})
	var err error
	b.journal, err = journal.Open(b.dir, journal.Options{}, zap.NewNop())
	testbed.Must(t, err)
	t.Cleanup(func() {
		b.item.Close()
		testbed.Must(t, b.journal.Close(context.Background()))
	})
	b.reopen(t)
	return b
}

// reopen mirrors the journal under a new id.
func (b *bed) reopen(t *testing.T) {
	t.Helper()
	b.item.Close()
	b.mu.Lock()
	defer b.mu.Unlock()
	var err error
	b.item, err = b.set.AddLog(Log{
		Kind: "log", Name: "log", Dir: b.dir, Journal: b.journal, FileSize: journal.DefaultFileSize,
		Start: b.journal.Start, Note: func() []byte { return []byte("note") }, Record: b.record,
	})
	testbed.Must(t, err)
}

func (b *bed) record(context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	claim := b.item.Claim()
	if b.fenced.Load() {
		return sitestore.ErrTermEnded
	}
	b.ledger = claim
	b.item.Recorded(claim)
	return nil
}

func (b *bed) vouchesForStandby() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.ledger.Has(LogID(b.dir), "b")
}

func logsIn(root string) *Logs {
	return NewLogs(LogsConfig{
		Kind: "log", Root: root, NoteFile: "note", Log: zap.NewNop(),
		CheckName: func(string) error { return nil },
		Install:   func(dir, name string) error { return os.Rename(dir, filepath.Join(root, name)) },
	})
}

// watched is a Store that counts what it reads, and waits for stall afterwards.
type watched struct {
	*Logs
	bed *bed
}

type watchedConn struct {
	net.Conn
	bed *bed
}

func (w watched) Receive(ctx context.Context, source string, ref Ref, conn net.Conn) error {
	return w.Logs.Receive(ctx, source, ref, watchedConn{conn, w.bed})
}

func (c watchedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bed.received.Add(int64(n))
	c.bed.stall.RLock()
	defer c.bed.stall.RUnlock()
	return n, err
}

// connect runs the standby until the result is called. It connects again if a pause of the test ends its session.
func (b *bed) connect(t *testing.T) (leave func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	standby := Standby{Source: "a", Timeout: time.Minute, Log: zap.NewNop(), Stores: map[string]Store{"log": watched{logsIn(b.root), b}}}
	var parts sync.WaitGroup
	parts.Go(func() {
		for ctx.Err() == nil {
			near, far := net.Pipe()
			parts.Go(func() { _ = b.set.Serve(t.Context(), near, sitestore.GatewayID{Host: "b", Disk: "b"}) })
			_ = standby.Follow(ctx, far)
		}
	})
	leave = func() {
		cancel()
		parts.Wait()
	}
	t.Cleanup(leave)
	return leave
}

func (b *bed) awaitInSync(t *testing.T) {
	t.Helper()
	often.Until(t, "the standby to be in sync", func() bool {
		why, connected := b.set.Lacks()["b"]
		return connected && why == ""
	})
}

// write appends a record, and returns when it may be acknowledged.
func (b *bed) write(ctx context.Context, body string) error {
	_, end, err := b.journal.Append(1, []byte(body))
	return errors.Join(err, b.journal.Sync(ctx, end), b.item.Await(ctx))
}

// promoted makes the standby take over, and returns its records.
func (b *bed) promoted(t *testing.T) string {
	t.Helper()
	testbed.Must(t, logsIn(b.root).Promote(t.Context(), Elected))
	j, err := journal.Open(filepath.Join(b.root, "log"), journal.Options{}, zap.NewNop())
	testbed.Must(t, err)
	var all []string
	for r, err := range j.Read(0) {
		testbed.Must(t, err)
		all = append(all, fmt.Sprintf("%.10s", r.Body))
	}
	testbed.Must(t, j.Close(t.Context()))
	return strings.Join(all, " ")
}

func briefly(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func TestAnAcknowledgementWaitsForTheStandby(t *testing.T) {
	t.Parallel()
	b := newBed(t, t.TempDir(), time.Minute)
	testbed.Must(t, b.write(t.Context(), "alone"))
	leave := b.connect(t)
	b.awaitInSync(t)
	b.stall.Lock()
	err := b.write(briefly(t), "held")
	b.stall.Unlock()
	if err == nil {
		t.Error("a record was acknowledged without the standby")
	}
	testbed.Must(t, b.write(t.Context(), "both"))
	leave()
	if got := b.promoted(t); got != "alone held both" || !b.vouchesForStandby() {
		t.Errorf("the standby has %q, and the ledger %+v", got, b.ledger)
	}
	if taken := logsIn(b.root).Taken(); len(taken) != 1 || taken[0] != (Taken{LogID(b.dir), b.journal.End()}) {
		t.Errorf("it has taken over %v", taken)
	}
}

func TestADiskKeepsWhatItClaimsToHave(t *testing.T) {
	t.Parallel()
	for active, redundant := range map[string]int{Elected: 0, "c": 1} {
		b := newBed(t, t.TempDir(), time.Minute)
		leave := b.connect(t)
		b.awaitInSync(t)
		leave()
		logs := logsIn(b.root)
		testbed.Must(t, logs.Promote(t.Context(), active))
		if got := logs.Redundant([]Taken{{ID: LogID(b.dir)}}); len(got) != redundant || len(logs.Taken()) != 1-redundant {
			t.Errorf("with the active disk %q, it lists %v and would delete %v", active, logs.Taken(), got)
		}
	}
}

func TestASlowStandbyIsLeftBehindAndCatchesUp(t *testing.T) {
	t.Parallel()
	b := newBed(t, t.TempDir(), time.Second)
	b.connect(t)
	b.awaitInSync(t)
	b.stall.Lock()
	err := b.write(t.Context(), "alone")
	why, connected := b.set.Lacks()["b"]
	vouches := b.vouchesForStandby()
	b.stall.Unlock()
	testbed.Must(t, err)
	if connected && why == "" || vouches {
		t.Errorf("the standby lacks %q, and the ledger names it: %t", why, vouches)
	}
	often.Until(t, "the ledger to name it again", b.vouchesForStandby)
}

func TestAReplacedGatewayDoesNotGoOnAlone(t *testing.T) {
	t.Parallel()
	b := newBed(t, t.TempDir(), time.Minute)
	leave := b.connect(t)
	b.awaitInSync(t)
	b.fenced.Store(true)
	leave()
	if err := b.write(t.Context(), "unrecorded"); !errors.Is(err, sitestore.ErrTermEnded) {
		t.Errorf("with a ledger that names the standby: %v", err)
	}
	b.fenced.Store(false)
	testbed.Must(t, b.write(t.Context(), "alone"))
	b.ended.Store(true)
	if b.write(briefly(t), "late") == nil {
		t.Error("a record was acknowledged after the end of the term")
	}
}

func TestAStandbyContinuesOnlyTheSameJournal(t *testing.T) {
	t.Parallel()
	b := newBed(t, t.TempDir(), time.Minute)
	const large = 100_000
	testbed.Must(t, b.write(t.Context(), strings.Repeat("x", large)))
	for i, want := range []int64{1, 1, 2} {
		if i == 2 {
			b.reopen(t)
		}
		leave := b.connect(t)
		b.awaitInSync(t)
		leave()
		testbed.Must(t, b.write(t.Context(), strconv.Itoa(i)))
		if got := b.received.Load() / large; got != want {
			t.Errorf("after connection %d, the first record was sent %d times", i, got)
		}
	}
	if mirrors := logsIn(b.root).List("a"); len(mirrors) != 1 || b.promoted(t) != "xxxxxxxxxx 0 1" {
		t.Errorf("the standby has the mirrors %v", mirrors)
	}
}

func TestAMirrorStaysUntilItsItemIsGone(t *testing.T) {
	t.Parallel()
	b := newBed(t, t.TempDir(), time.Minute)
	var asked atomic.Int64
	b.set.cfg.Gone = func(Ref) bool { return asked.Add(1) > 1 }
	b.connect(t)
	b.awaitInSync(t)
	b.item.Close()
	often.Until(t, "the mirror to be deleted", func() bool {
		left, _ := filepath.Glob(filepath.Join(b.root, LogsDir, "*", labelFile))
		return len(left) == 0
	})
	if asked.Load() < 2 {
		t.Error("the mirror was deleted although its item was only closed")
	}
}

func TestAStandbyWithAFullDiskHoldsNothingUpAndTakesOver(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	testbed.SmallDisk(t, root, "16m")
	b := newBed(t, root, time.Minute)
	leave := b.connect(t)
	b.awaitInSync(t)
	testbed.Must(t, b.write(t.Context(), "first"))
	testbed.Fill(t, root)
	testbed.Must(t, b.write(t.Context(), strings.Repeat("x", 8<<20)))
	often.Until(t, "the reason", func() bool { return strings.Contains(b.set.Lacks()["b"], "no space left") })
	leave()
	if got := b.promoted(t); got != "first" || b.vouchesForStandby() || len(logsIn(root).Taken()) != 1 {
		t.Errorf("the standby has %q, and the ledger %+v", got, b.ledger)
	}
}

func TestAMirrorSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	power := testbed.NewPowerDisk(t)
	b := newBed(t, filepath.Join(power.Dir, "gateway"), time.Minute)
	leave := b.connect(t)
	b.awaitInSync(t)
	testbed.Must(t, b.write(t.Context(), "acked"))
	power.Cut()
	leave()
	power.Reboot()
	if got := b.promoted(t); got != "acked" {
		t.Errorf("the standby has %q", got)
	}
}

func TestADamagedLabelIsLeftAlone(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	dir := filepath.Join(root, LogsDir, "one")
	path := filepath.Join(dir, labelFile)
	testbed.Must(t, os.MkdirAll(dir, 0o700), writeFile(path, label{Ref{"log", "log", "id"}, "a"}))
	whole, err := os.ReadFile(path)
	testbed.Must(t, err)
	newer := []byte(`{"version":2,"content":{"ref":{"id":"id"}}}`)
	for _, text := range [][]byte{whole[:len(whole)-1], bytes.Replace(whole, []byte(`"a"`), []byte(`"c"`), 1), append(checkLine(newer), newer...)} {
		testbed.Must(t, os.WriteFile(path, text, 0o600), logsIn(root).Promote(t.Context(), Elected))
		if _, err := os.Stat(path); err != nil || LogID(dir) != "" {
			t.Errorf("%q: the id is %q, %v", text, LogID(dir), err)
		}
	}
}

// replayed is a connection that reads prepared input and discards its output.
type replayed struct {
	net.Conn
	in io.Reader
}

func (r replayed) Read(p []byte) (int, error) { return r.in.Read(p) }

func (replayed) Write(p []byte) (int, error) { return len(p), nil }

// FuzzReceive checks that a standby can take over whatever a stream has left on its disk.
func FuzzReceive(f *testing.F) {
	var all bytes.Buffer
	for _, h := range []header{{Op: opLog, Start: 7, FileSize: minFileSize}, {Op: opRecord}, {Op: opSync, End: 7 + 84}, {Op: opSync, End: 1}} {
		_ = framing.Write(&all, h, []byte("body"))
		f.Add(bytes.Clone(all.Bytes()))
	}
	f.Add(all.Bytes()[:all.Len()/2])
	f.Add([]byte("\xff\xff\xff\x7f\xff\xff\xff\x7f"))
	f.Fuzz(func(t *testing.T, data []byte) {
		logs := logsIn(t.TempDir())
		if logs.Receive(t.Context(), "a", Ref{"log", "log", "id"}, replayed{in: bytes.NewReader(data)}) == nil {
			t.Error("a stream has ended without an error")
		}
		testbed.Must(t, logs.Promote(t.Context(), Elected))
	})
}
