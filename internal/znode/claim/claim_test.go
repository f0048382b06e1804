// SPDX-License-Identifier: Apache-2.0

// This file tests claims against the embedded ZooKeeper server, with a session and a directory for each machine.

package claim

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/zookeeper/server"
)

// site is a ZooKeeper server.
type site struct {
	t       *testing.T
	address string
}

func newSite(t *testing.T) site {
	t.Helper()
	zk, err := server.New(server.Config{Addr: "127.0.0.1:0", Dir: t.TempDir()}, zap.NewNop())
	testbed.Must(t, err)
	address, err := zk.Listen()
	testbed.Must(t, err)
	ctx, stop := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { _ = zk.Run(ctx) })
	t.Cleanup(serving.Wait)
	t.Cleanup(stop)
	return site{t, address.String()}
}

func (s site) connect() *cluster.State {
	s.t.Helper()
	state, err := cluster.Connect(s.t.Context(), cluster.Config{Servers: []string{s.address}, Root: "/storm"}, zap.NewNop())
	testbed.Must(s.t, err)
	s.t.Cleanup(state.Close)
	return state
}

func identity(host, dir string) Identity {
	idle := func() uint64 { return 0 }
	return Identity{Kind: "supervisor", ID: "one", Host: host, Dir: dir, OwnsData: true, Activity: idle, Remedy: "start afresh"}
}

// daemon is a call of Hold. err may be read once ended is closed.
type daemon struct {
	working, ended chan struct{}
	err            error
	stop           func()
}

func (s site) start(host, dir string) *daemon {
	s.t.Helper()
	return s.startWith(s.connect().Nodes(), identity(host, dir))
}

func (s site) startWith(nodes znode.Conn, id Identity) *daemon {
	s.t.Helper()
	ctx, cancel := context.WithCancel(s.t.Context())
	d := &daemon{working: make(chan struct{}), ended: make(chan struct{})}
	d.stop = func() {
		cancel()
		<-d.ended
	}
	go func() {
		defer close(d.ended)
		d.err = Hold(ctx, nodes, id, zap.NewNop(), func(ctx context.Context) error {
			close(d.working)
			<-ctx.Done()
			return nil
		})
	}()
	s.t.Cleanup(d.stop)
	return d
}

// works waits until the daemon has begun to work or has refused to.
func (d *daemon) works() bool {
	select {
	case <-d.working:
		return true
	case <-d.ended:
		return false
	}
}

func (s site) expect(want bool, host, dir string) *daemon {
	s.t.Helper()
	d := s.start(host, dir)
	if d.works() != want {
		s.t.Fatalf("the daemon on %s works: %t", host, !want)
	}
	return d
}

// crashed leaves the claim of a process that no longer answers, and returns its session.
func (s site) crashed(host, dir string) (*claimant, *cluster.State) {
	s.t.Helper()
	state := s.connect()
	c := newClaimant(state.Nodes(), identity(host, dir), zap.NewNop())
	testbed.Must(s.t, c.settle(s.t.Context()))
	return c, state
}

func clone(t *testing.T, dir string) string {
	t.Helper()
	image := t.TempDir()
	testbed.Must(t, os.CopyFS(image, os.DirFS(dir)))
	return image
}

// accept follows the advice of a refusal on how to use the directory all the same.
func accept(t *testing.T, refused *daemon) {
	t.Helper()
	_, path, found := strings.Cut(refused.err.Error(), "create the file ")
	if !found {
		t.Fatalf("the refusal is %q", refused.err)
	}
	testbed.Must(t, os.WriteFile(path, nil, 0o600))
}

// age makes a renewal due.
func (c *claimant) age() { c.beaten = c.beaten.Add(-beatEvery) }

func TestOfClonesThatStartTogetherOneWorks(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	image := t.TempDir()
	s.expect(true, "image", image).stop()
	var all []*daemon
	for _, host := range []string{"a", "b", "c", "d"} {
		all = append(all, s.start(host, clone(t, image)))
	}
	working := 0
	for _, d := range all {
		if d.works() {
			working++
		}
	}
	listed, err := Duplicates(t.Context(), s.connect().Nodes(), time.Now())
	if working != 1 || len(listed) != 3 || err != nil {
		t.Errorf("%d work, and the duplicates are %+v, %v", working, listed, err)
	}
	if listed, err := Duplicates(t.Context(), s.connect().Nodes(), time.Now().Add(2*duplicateKept)); len(listed) > 0 || err != nil {
		t.Errorf("much later, the duplicates are %+v, %v", listed, err)
	}
}

func TestACloneOfARunningDaemonNeverGetsItsIdentity(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"original", "other"} {
		s := newSite(t)
		dir := t.TempDir()
		original := s.expect(true, "original", dir)
		copied := clone(t, dir)
		refused := s.expect(false, host, copied)
		if d, ok := errors.AsType[*DuplicateError](refused.err); !ok || d.Holder != "original" || d.UsedHere {
			t.Errorf("%s: %#v", host, refused.err)
		}
		original.stop()
		testbed.Must(t, original.err)
		s.expect(false, host, copied)
		original = s.expect(true, "original", dir)
		accept(t, refused)
		s.expect(false, host, copied) // Even the advice does not let it replace a running one.
		original.stop()
		s.expect(false, host, copied)

		t.Log("the advice lets it replace the original")
		accept(t, refused)
		s.expect(true, host, copied)
		if listed, err := Duplicates(t.Context(), s.connect().Nodes(), time.Now()); len(listed) > 0 || err != nil {
			t.Errorf("%s: the duplicates are %+v, %v", host, listed, err)
		}
	}
}

func TestAnOutdatedCopyIsRefusedWhileTheOriginalIsDown(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	s.expect(true, "a", dir).stop()
	image := clone(t, dir)
	s.expect(true, "a", dir).stop()
	s.expect(false, "b", clone(t, image))
}

func TestACopyThatLacksChangesIsRefusedWhileTheOriginalIsCutOff(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	original, session := s.crashed("a", dir)
	image := clone(t, dir)
	original.Activity = func() uint64 { return 1 }
	testbed.Must(t, original.settle(t.Context()))
	session.Close()
	refused := s.expect(false, "b", image)
	if d, ok := errors.AsType[*DuplicateError](refused.err); !ok || d.Superseded {
		t.Errorf("it ends with %#v", refused.err)
	}
	s.expect(true, "a", dir)
}

func TestAnOriginalThatHasLostItsIdentitySaysThatDataMayBeMissing(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	original, session := s.crashed("a", dir)
	original.Activity = func() uint64 { return 1 }
	testbed.Must(t, original.settle(t.Context()))
	session.Close()
	s.expect(true, "b", clone(t, dir))
	original.file.Place = "before a reboot"
	testbed.Must(t, original.file.write(original.path()))
	for range 2 {
		if err := s.expect(false, "a", dir).err; !strings.Contains(err.Error(), "may hold acked changes") {
			t.Errorf("it ends with %v", err)
		}
	}
	listed, err := Duplicates(t.Context(), s.connect().Nodes(), time.Now().Add(2*duplicateKept))
	if len(listed) != 1 || !listed[0].Superseded {
		t.Errorf("hours later, the duplicates are %+v, %v", listed, err)
	}
}

func TestAHolderDoesNotTakeItsIdentityBackFromACopyThatHasWorked(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	original, session := s.crashed("a", dir)
	session.Close()
	s.expect(true, "a", clone(t, dir)).stop()
	original.nodes = s.connect().Nodes()
	if d, ok := errors.AsType[*DuplicateError](original.settle(t.Context())); !ok || !d.Superseded {
		t.Errorf("it ends with %#v", d)
	}
}

func TestAMachineReturns(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	s.crashed("a", dir)
	s.expect(true, "a", dir).stop()
	s.expect(true, "renamed", dir).stop()

	t.Log("its disk is in another machine, which waits for the end of the old session")
	old, session := s.crashed("renamed", dir)
	dir = clone(t, dir)
	moved := s.start("b", dir)
	testbed.Until(t, "the question", func() bool {
		running, _ := session.Nodes().Get(t.Context(), old.runningNode())
		return string(running) == question
	})
	session.Close()
	if !moved.works() {
		t.Fatal(moved.err)
	}
	moved.stop()

	t.Log("neither a damaged file nor a damaged record keeps it out")
	for _, text := range []string{"", `{"version":1,"id":"on`, `{"version":2,"id":"one","duplicate_of":"x"}`} {
		testbed.Must(t, os.WriteFile(filepath.Join(dir, fileName), []byte(text), 0o600), s.connect().Nodes().Set(t.Context(), old.recordNode(), []byte(text)))
		s.expect(true, "c", dir).stop()
	}
}

func TestAHolderThatWasPausedGivesWay(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	paused, _ := s.crashed("a", dir)
	s.expect(true, "a", clone(t, dir))
	if d := paused.keep(t.Context(), func() { t.Error("both have the identity") }); d == nil || !d.UsedHere {
		t.Errorf("it ends with %#v", d)
	}
}

func TestAClaimOutlastsTheClusterState(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	dir := t.TempDir()
	s.expect(true, "a", dir)
	nodes := s.connect().Nodes()
	c := newClaimant(nodes, identity("a", dir), zap.NewNop())
	testbed.Must(t, znode.SetJSON(t.Context(), nodes, c.recordNode(), holder{Host: "before", Process: "before"}), nodes.Remove(t.Context(), c.runningNode()))
	testbed.Until(t, "the claim to return", func() bool {
		f, err := c.read(t.Context())
		return err == nil && f.last.Host == "a" && f.running != nil
	})
	s.expect(false, "b", clone(t, dir))
}

func TestTheStampSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	power := testbed.NewPowerDisk(t)
	s := newSite(t)
	for _, host := range []string{"a", "b", "c"} {
		d := s.expect(true, host, power.Dir)
		power.Cut()
		d.stop()
		power.Reboot()
		found, err := readFile(filepath.Join(power.Dir, fileName), "one")
		if err != nil || found.Stamp.Generation != uint64(host[0]-'a')+1 {
			t.Fatalf("%s has stored %+v, %v", host, found, err)
		}
	}
}
