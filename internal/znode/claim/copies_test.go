// SPDX-License-Identifier: Apache-2.0

// This file tests the copies that are hard to tell from their original, and the originals that must not be taken for copies.

package claim

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
)

func TestAnOutdatedCopyIsRefusedUntilItIsAccepted(t *testing.T) {
	t.Parallel()
	for name, copyOf := range map[string]func(dir, image string) string{
		"on another disk": func(_, image string) string { return image },
		"without a stamp": func(_, image string) string {
			testbed.Must(t, os.Remove(filepath.Join(image, fileName)))
			return image
		},
		"restored in place": func(dir, image string) string {
			testbed.Must(t, os.Rename(filepath.Join(image, fileName), filepath.Join(dir, fileName)))
			return dir
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			dir := t.TempDir()
			s.expect(true, "a", dir).stop()
			image := clone(t, dir)
			s.crashed("a", dir)
			newest := clone(t, dir)
			outdated := copyOf(dir, image)
			accept(t, s.expect(false, "a", outdated))
			s.expect(true, "a", outdated).stop()
			s.expect(true, "a", outdated).stop()

			t.Log("the acceptance is used up")
			accept(t, s.expect(false, "a", newest))
			s.expect(true, "a", newest).stop()
			s.expect(false, "a", outdated)
		})
	}
}

func TestADamagedStampCountsOnlyOnTheLastHost(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	s.expect(true, "a", dir).stop()
	testbed.Must(t, os.WriteFile(filepath.Join(dir, fileName), nil, 0o600))
	s.expect(false, "b", clone(t, dir))
	s.expect(true, "a", dir)
}

func TestACopyOfARunningDaemonIsOutdatedByItsStop(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	original := s.expect(true, "a", dir)
	image := clone(t, dir)
	original.stop()
	s.expect(false, "b", image)
}

func TestAnOutdatedCopyIsRefusedAfterARestoreOfTheClusterState(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	first, session := s.crashed("a", dir)
	backup, err := session.Nodes().Get(t.Context(), first.recordNode())
	testbed.Must(t, err)
	for range 4 {
		s.expect(true, "a", dir).stop()
	}
	image := clone(t, dir)
	testbed.Must(t, session.Nodes().Set(t.Context(), first.recordNode(), backup))
	s.expect(true, "a", dir).stop()
	s.expect(false, "b", image)
}

// unreliable fails its reads or its writes on request, and counts the failures.
type unreliable struct {
	znode.Conn
	noReads, noWrites, noAnswers atomic.Bool
	failures                     atomic.Int32
}

func (u *unreliable) fail() error {
	u.failures.Add(1)
	return errors.New("no answer")
}

func (u *unreliable) Read(ctx context.Context, do func() error) error {
	if u.noReads.Load() {
		return u.fail()
	}
	return u.Conn.Read(ctx, do)
}

func (u *unreliable) Write(ctx context.Context, do func() error) error {
	if u.noWrites.Load() {
		return u.fail()
	}
	err := u.Conn.Write(ctx, do)
	if u.noAnswers.Load() {
		return u.fail()
	}
	return err
}

func TestNoWorkBeginsWhileTheClusterStateIsSilent(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	s.expect(true, "a", dir)
	nodes := &unreliable{Conn: s.connect().Nodes()}
	nodes.noReads.Store(true)
	copied := s.startWith(nodes, identity("b", clone(t, dir)))
	stopped := s.startWith(nodes, identity("c", clone(t, dir)))
	testbed.Until(t, "many attempts", func() bool { return nodes.failures.Load() > 14 })
	stopped.stop()
	nodes.noReads.Store(false)
	<-copied.ended
	for _, d := range []*daemon{copied, stopped} {
		select {
		case <-d.working:
			t.Errorf("a copy has worked, and ends with %v", d.err)
		default:
		}
	}
}

func TestOfTwoProcessesWithOneMemoryOneGivesWay(t *testing.T) {
	t.Parallel()
	for _, ownsData := range []bool{true, false} {
		s := newSite(t)
		id := identity("a", t.TempDir())
		id.OwnsData = ownsData
		id.Activity = nil
		original := newClaimant(s.connect().Nodes(), id, zap.NewNop())
		testbed.Must(t, original.settle(t.Context()))
		twin := *original
		twin.Dir = clone(t, id.Dir)
		twin.nodes = s.connect().Nodes()
		twin.diskFaults = failurelog.New(zap.NewNop(), "failed", "recovered")
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		ended := make(chan *DuplicateError, 2)
		for _, c := range []*claimant{original, &twin} {
			c.age()
			go func() { ended <- c.keep(ctx, func() {}) }()
		}
		testbed.Until(t, "one to give way", func() bool { return len(ended) > 0 })
		cancel()
		first := <-ended
		if second := <-ended; first == nil || second != nil {
			t.Errorf("with data: %t; they end with %v and %v", ownsData, first, second)
		}
	}
}

func TestAnInterruptedRenewalMakesNoCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	nodes := &unreliable{Conn: s.connect().Nodes()}
	for _, fault := range []*atomic.Bool{&nodes.noWrites, &nodes.noAnswers} {
		c, _ := s.crashed("a", dir)
		c.nodes = nodes
		c.Activity = nil
		for _, fails := range []bool{true, true, false, true, true} {
			fault.Store(fails)
			err := c.settle(t.Context())
			if _, refused := errors.AsType[*DuplicateError](err); refused || (err != nil) != fails {
				t.Fatalf("a renewal ends with %v", err)
			}
		}
		fault.Store(false)
		s.expect(true, "a", dir).stop()
	}
}

func TestADaemonWithAHungDiskKeepsItsIdentity(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	s := newSite(t)
	dir := filepath.Join(disk.Dir, "daemon")
	testbed.Must(t, os.Mkdir(dir, 0o700))
	var activity, seen atomic.Uint64
	id := identity("a", dir)
	id.Activity = func() uint64 {
		seen.Store(activity.Load())
		return seen.Load()
	}
	original := s.startWith(s.connect().Nodes(), id)
	if !original.works() {
		t.Fatal(original.err)
	}
	image := clone(t, dir)
	thaw := disk.Freeze()
	activity.Store(1)
	testbed.Until(t, "a renewal", func() bool { return seen.Load() == 1 })
	usurped := s.start("a", image).works()
	thaw()
	original.stop()
	if usurped || original.err != nil {
		t.Fatalf("the copy works: %t; the original ends with %v", usurped, original.err)
	}
	s.expect(true, "a", dir)
}

func TestADaemonWithAReadOnlyDiskStartsAgain(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	s := newSite(t)
	s.expect(true, "a", disk.Dir).stop()
	testbed.MakeReadOnly(t, disk.Dir)
	for _, host := range []string{"a", "a", "b"} {
		s.expect(true, host, disk.Dir).stop()
	}
}

func TestADaemonIsToldWhatHasGoneBackInTime(t *testing.T) {
	t.Parallel()
	toldAtStart := func(s site, dir string) (told string) {
		id := identity("a", dir)
		tell := func(what string) func() error {
			return func() error {
				told += what
				return nil
			}
		}
		id.BeforeOlderData = tell("data")
		id.BeforeOlderRecord = tell("record")
		d := s.startWith(s.connect().Nodes(), id)
		if !d.works() {
			t.Fatal("the daemon refuses to run")
		}
		d.stop()
		return told
	}
	s := newSite(t)
	dir := t.TempDir()
	s.expect(true, "a", dir).stop()
	image := clone(t, dir)
	if told := toldAtStart(s, dir); told != "" {
		t.Errorf("after a restart, the daemon is told of older %s", told)
	}
	accept(t, s.expect(false, "a", image))
	if told := toldAtStart(s, image); told != "data" {
		t.Errorf("an accepted image is told %q, want %q", told, "data")
	}
	restored := newSite(t)
	restored.expect(true, "a", t.TempDir()).stop()
	if told := toldAtStart(restored, image); told != "record" {
		t.Errorf("under an older cluster state, the daemon is told %q, want %q", told, "record")
	}
}
