// SPDX-License-Identifier: Apache-2.0

// This file tests borders on a full disk, and with unanchored tuples, which no spout would replay.

package border

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/topology"
)

func TestAFullDiskAcksNothingThatItDoesNotHave(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	testbed.SmallDisk(t, disk, "256k")
	eu, us, acker := runEU(t, filepath.Join(disk, "words"), words()), inUS(), &worker{}
	eu.mu.Lock()
	eu.routes[2].worker, eu.unconfirmed = acker, nil
	eu.mu.Unlock()
	eu.emit(t, 3, 0, 1)
	often.Until(t, "the first", func() bool { return eu.Flow("us").Sent == 1 })
	filler := testbed.Fill(t, disk)
	eu.emit(t, 3, 1, 50)
	eu.emit(t, 5, 50, 60) // The buffer of this channel cannot even be created.
	often.Until(t, "all to be taken or dropped", func() bool { f := eu.Flow("us"); return f.Sent+f.Dropped == 60 })
	statuses, kept := framesOf(eu.conn), eu.Flow("us").Sent
	awaitBlocked(t, statuses, 3, 5)

	testbed.Must(t, os.Remove(filler))
	awaitBlocked(t, statuses)
	eu.far.Store(us)
	got := arrived(t, us, kept)
	var acks []byte
	for _, number := range got {
		acks = eu.tasks.appendAck(acks, 2, anchor{int64(number), 1, 3})
	}
	eu.emit(t, 5, 60, 61)
	acks = eu.tasks.appendAck(acks, 2, anchor{60, 1, 5})
	often.Until(t, "acks of just those that have come", func() bool {
		eu.mu.Lock()
		defer eu.mu.Unlock()
		return slices.Equal(acker.out, acks)
	})
	if last := arrived(t, us, 1); len(got) > 10 || !slices.Equal(last, []int{60}) {
		t.Errorf("these came: %v, then %v", got, last)
	}
}

// This happens where fallocate is missing or reserves no space, as on ZFS.
func TestADiskThatLacksTheRoomItPromisedEndsNoBorder(t *testing.T) {
	t.Parallel()
	disk := t.TempDir()
	testbed.SmallDisk(t, disk, "8m")
	eu, acker := runEU(t, filepath.Join(disk, "words"), words()), &worker{}
	eu.mu.Lock()
	eu.routes[2].worker, eu.unconfirmed = acker, nil
	eu.mu.Unlock()
	acked := func() int64 {
		eu.mu.Lock()
		defer eu.mu.Unlock()
		return int64(len(acker.out) / len(eu.tasks.appendAck(nil, 2, anchor{1, 1, 3})))
	}
	eu.emit(t, 3, 1, 2)
	often.Until(t, "the first ack", func() bool { return acked() == 1 })
	files, err := filepath.Glob(filepath.Join(disk, "words", "0.0", "3.0.us", "*-0*"))
	testbed.Must(t, err)
	file, err := os.OpenFile(files[0], os.O_RDWR, 0)
	testbed.Must(t, err)
	testbed.Must(t, unix.Fallocate(int(file.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, 2<<10, 8<<20), file.Close())
	filler := testbed.Fill(t, disk)
	testbed.Must(t, write(eu.conn, (&wireTuple{task: 3, source: 4, stream: 2, values: make([]byte, 8<<10)}).appendFrame(nil, 2, 1)))
	often.Until(t, "the second to be taken", func() bool { return eu.Flow("us").Sent == 2 })
	eu.emit(t, 3, 3, 4)
	often.Until(t, "the third to be dropped", func() bool { return eu.Flow("us").Dropped == 1 })
	if acked() != 1 {
		t.Error("a tuple is acked that the disk does not have")
	}
	testbed.Must(t, os.Remove(filler))
	often.Until(t, "the second ack", func() bool { return acked() == 2 })
}

func TestASlideNeedsNoRoomOnTheDisk(t *testing.T) {
	t.Parallel()
	for _, room := range []int64{0, 1 << 20} {
		const all = 3 * maxDirect / 1000
		disk, s := t.TempDir(), words()
		dir := filepath.Join(disk, "words")
		testbed.SmallDisk(t, disk, "32m")
		eu := runEU(t, dir, s)
		eu.emit(t, 3, 0, all)
		eu.emit(t, 5, 0, 7)
		often.Until(t, "all to be taken", func() bool { return eu.Flow("us").Sent == all+7 })
		eu.end()
		for _, name := range []string{"3.0.us", "5.0.us"} { // Reopening frees their preallocated space.
			b, err := openBuffer(t.Context(), filepath.Join(dir, "0.0", name), zap.NewNop())
			testbed.Must(t, err)
			testbed.Must(t, b.close(t.Context()))
		}
		filler := testbed.Fill(t, disk)
		info, err := os.Stat(filler)
		testbed.Must(t, err)
		s.Plan.Placement, err = s.Slide("eu", multisite.Slide{Component: "bolt", To: "eu"})
		testbed.Must(t, err, os.Truncate(filler, info.Size()-room))

		eu = runEU(t, dir, s) // runEU waits for the port, which opens after re-routing.
		if f := eu.Flow("eu"); f.Waiting < all*1000-room {
			t.Errorf("room %d: %+v", room, f)
		}
		if got := arrived(t, eu.Border, all); len(slices.Compact(slices.Sorted(slices.Values(got)))) != all {
			t.Errorf("room %d: of %d tuples some came twice", room, len(got))
		}
		eu.far.Store(New(Config{Site: "us", Span: s}, zap.NewNop()))
		arrived(t, eu.far.Load(), 7)
		often.Until(t, "the old buffers to go", func() bool {
			_, err := os.Stat(filepath.Join(dir, "0.0"))
			return err != nil && eu.Flow("eu").Waiting == 0
		})
	}
}

func TestOnlyATupleWithAnAnchorGetsATree(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		acker      string
		edge       int64
		deliveries int
	}{
		"with an anchor":    {topology.AckerID, 1, 2},
		"without an anchor": {topology.AckerID, 0, 1},
		"without ackers":    {"__other", 1, 1},
	} {
		s, w := words(), &worker{}
		s.Plan.Components[1].ID = test.acker
		eu, us := runEU(t, t.TempDir(), s), New(Config{Site: "us", Span: s}, zap.NewNop())
		us.workers["w"], w.status.Free = w, []int32{2, 3}
		us.Assign(map[int32]string{2: "w", 3: "w"})
		us.handleAnswers([]answer{{root: us.probe, acker: 2}})
		eu.far.Store(us)
		testbed.Must(t, write(eu.conn, good.appendFrame(nil, 7, test.edge)))
		often.Until(t, "the tuple", func() bool { return us.Flow("eu").Received == 1 })
		us.reprobe() // as when its worker dies
		us.handleAnswers([]answer{{root: us.probe, acker: 2}})
		us.mu.Lock()
		if got := bytes.Count(w.out, good.values); got != test.deliveries {
			t.Errorf("%s: delivered %d times, want %d", name, got, test.deliveries)
		}
		if released := us.receivers[fromEU].released > 0; released != (test.deliveries == 1) {
			t.Errorf("%s: released: %t, want %t", name, released, !released)
		}
		us.mu.Unlock()
	}
}

// TestAnOlderGatewayReadsAnUntrackedTuple decodes a batch with the standard library, as gateways of gust 0.5.0 or earlier do.
func TestAnOlderGatewayReadsAnUntrackedTuple(t *testing.T) {
	t.Parallel()
	for _, task := range []uint64{1, 127, 128, frame.MaxTask} {
		encoded := (&wireTuple{task: task, source: 4, untracked: true}).appendToBatch(nil)
		got, size := binary.Uvarint(encoded)
		if got != task {
			t.Errorf("the task is %d, want %d", got, task)
		}
		if encoded[size] != 4 {
			t.Errorf("the source after task %d is %d, want 4", task, encoded[size])
		}
	}
}
