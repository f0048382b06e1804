// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file has the copies of keyed states: this machine's on others, and others' here.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/depot"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/server"
)

const (
	// copiesFolder in the folder of states has the copies of other machines' states, mergeFolder in the one in memory is where they are merged.
	copiesFolder = "copies"
	mergeFolder  = "merge"
	// tendEvery is the pause between two looks for copies that nobody needs; whose peers were heard of since the last one are let alone.
	tendEvery = time.Minute
	// auditEvery is the pause between two questions to keepers about their copies, scrubEvery that between two readings of all that is kept here.
	auditEvery = 10 * time.Minute
	scrubEvery = 6 * time.Hour
	// leastRoom is what the disk must have again, once it was full, before copies come here.
	leastRoom = 256 << 20
)

// CopiesConfig says how copies of keyed states come here and go to others.
type CopiesConfig struct {
	Port      int    // 0: any
	CopyBytes int    // a second, when copies are made anew; 0: no bound
	Site      string // gust.site.name
	Domain    string // what this machine fails together with; "": its host
}

func copiesConfig(conf config.Conf) CopiesConfig {
	return CopiesConfig{
		Port:      int(conf.Int(config.GustStatePeersPort, 0)),
		CopyBytes: int(max(conf.Int(config.GustStateCopyMbPerSec, 0), 0)) << 20,
		Site:      conf.String(config.GustSiteName, ""),
		Domain:    conf.String(config.GustStateFailureDomain, ""),
	}
}

// copies take the states of this machine to others, and keep those of others.
type copies struct {
	*peer.Peers
	keeper  *peer.Keeper
	control *control
	key     []byte
	listen  string // host:port
	host    string // by which others reach this machine
	domain  string
	dir     string // of the copies
	merge   string // folder on a tmpfs
	log     *zap.Logger
}

var _ server.Copies = (*copies)(nil)

// siteCopies are those of a machine in a site, whose states may leave it.
type siteCopies struct {
	*depot.Courier
	inside *copies
}

// Run is that of both.
func (c siteCopies) Run(ctx context.Context) error {
	var courier sync.WaitGroup
	defer courier.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	courier.Go(func() { c.Courier.Run(ctx) })
	return c.inside.Run(ctx)
}

// newCopies makes the copies of a machine that is about to run.
func (k *states) newCopies(node string, key []byte, m *server.Machine) server.Copies {
	dir := filepath.Join(k.cfg.Dir, copiesFolder)
	c := &copies{
		dir: dir, keeper: peer.NewKeeper(dir, k.log), control: newControl(k.cluster, node), key: key, domain: k.copies.Domain,
		listen: net.JoinHostPort(k.bind, strconv.Itoa(k.copies.Port)), host: k.host, merge: filepath.Join(m.Memory(), mergeFolder), log: k.log,
	}
	c.keeper.Table = k.cfg.Table
	cfg := peer.Config{Self: replica.Peer(node), Key: key, Store: m.Store(), Control: c.control, CopyBytes: k.copies.CopyBytes, Retain: k.cfg.Retain}
	if store, ok := k.cluster.(claimStore); ok {
		cfg.Claims = claims{store, cfg.Self}
	}
	c.Peers = peer.New(cfg, k.log)
	c.keeper.FeedFrom(c.Peers)
	if k.copies.Site == "" {
		return c
	}
	return siteCopies{depot.NewCourier(k.copies.Site, c.Self, m.Store(), c, k.cluster, k.log), c}
}

// Run takes in copies and brings out changes until ctx ends.
func (c *copies) Run(ctx context.Context) (err error) {
	if err := os.RemoveAll(c.merge); err != nil {
		return fmt.Errorf("clear the folder in which copies are merged: %w", err)
	}
	if err := os.Mkdir(c.merge, 0o700); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(c.merge)) }()
	if err := c.keeper.Open(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, c.keeper.Close(context.WithoutCancel(ctx))) }()
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", c.listen)
	if err != nil {
		return fmt.Errorf("open %s: %w", config.GustStatePeersPort, err)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.keeper.Serve(ctx, l, c.key) })
	group.Go(func() error { return c.keeper.Run(ctx, c.merge) })
	group.Go(func() error { // after a restart without its replicas, their primaries send them again
		for clock.Wait(ctx, time.Second) == nil {
			if c.keeper.Removed() {
				return fmt.Errorf("%s was %w", c.dir, server.ErrVanished)
			}
		}
		return nil
	})
	group.Go(func() error {
		// What this supervisor reported before it ended must either count already, or never.
		if err := c.control.withdraw(ctx); err != nil {
			return err
		}
		group.Go(func() error { return c.Peers.Run(ctx) })
		group.Go(func() error { return c.control.follow(ctx, c.Configure) })
		return c.register(ctx, tcpPort(l))
	})
	return group.Wait()
}

func tcpPort(l net.Listener) int {
	if tcp, ok := l.Addr().(*net.TCPAddr); ok {
		return tcp.Port
	}
	return 0
}

// register tells others where this supervisor takes in copies, again with each session.
func (c *copies) register(ctx context.Context, port int) error {
	me := cluster.StatePeer{Addr: net.JoinHostPort(c.host, strconv.Itoa(port)), Domain: c.domain, Version: peer.Version}
	c.log.Info("copies of other supervisors' states are taken in", zap.String("address", me.Addr))
	full, answered := make(chan bool), make(chan uint64)
	group, ctx := errgroup.WithContext(ctx)
	if own, ok := c.Claims.(claims); ok {
		me.Surveys = true
		group.Go(func() error { return c.answerSurveys(ctx, own.store, answered) })
	}
	group.Go(func() error { return c.control.register(ctx, me, full, answered, c.Reread) })
	group.Go(func() error {
		c.check(ctx)
		return nil
	})
	group.Go(func() error {
		c.tend(ctx, full)
		return nil
	})
	return group.Wait()
}

// tend removes copies that nobody needs any more, and says when the disk has no room for others, and when it has again.
func (c *copies) tend(ctx context.Context, full chan<- bool) {
	tick := time.NewTicker(tendEvery)
	defer tick.Stop()
	said := false
	say := func(crowded bool) {
		select {
		case full <- crowded:
			said = crowded
		case <-ctx.Done():
		}
	}
	for ctx.Err() == nil {
		if err := c.keeper.Forget(ctx, c.Self, tendEvery, c.control.Word); err != nil && ctx.Err() == nil {
			c.log.Warn("copies that nobody needs may be left", zap.Error(err))
		}
		if said && hasRoom(c.dir) {
			c.log.Info("the disk has room for copies of other supervisors' states again")
			say(false)
		}
		select {
		case <-ctx.Done():
		case <-c.keeper.Crowded():
			if !said {
				c.log.Error("the disk has no room for copies of other supervisors' states, they go elsewhere", zap.String("dir", c.dir))
				say(true)
			}
		case <-tick.C:
		}
	}
}

// check looks for damaged copies until ctx ends.
func (c *copies) check(ctx context.Context) {
	for passed := time.Duration(0); clock.Wait(ctx, auditEvery) == nil; passed += auditEvery {
		if passed%scrubEvery == 0 {
			c.keeper.Scrub(ctx)
		}
		c.Audit()
	}
}

// hasRoom says whether copies may come to a disk again that was full.
func hasRoom(dir string) bool {
	var s unix.Statfs_t
	return unix.Statfs(dir, &s) == nil && s.Bavail*uint64(s.Bsize) >= leastRoom //nolint:gosec // a size is not negative
}

// control is the way to Nimbus: by the cluster state, so that commits need neither.
type control struct {
	node     string
	cluster  ClusterState
	sessions <-chan struct{}

	mu    sync.Mutex
	addrs map[replica.Peer]string // as they were last; guarded by mu
}

var _ peer.Control = (*control)(nil)

func newControl(state ClusterState, node string) *control {
	return &control{node: node, cluster: state, sessions: state.Sessions(), addrs: map[replica.Peer]string{}}
}

// Word reads what Nimbus said last of a state.
func (c *control) Word(ctx context.Context, name stateapi.Name) (replica.Word, error) {
	ctx, cancel := context.WithTimeout(ctx, tellTime)
	defer cancel()
	w, err := c.cluster.StateWord(ctx, name)
	return w.Word, err
}

// Report tells Nimbus something of a state.
func (c *control) Report(ctx context.Context, r replica.Report) error {
	ctx, cancel := context.WithTimeout(ctx, tellTime)
	defer cancel()
	return c.cluster.ReportCopies(ctx, r)
}

// Addr is where another supervisor takes in copies. While the cluster state does not answer, it is where it was.
func (c *control) Addr(ctx context.Context, p replica.Peer) (string, error) {
	found, ok, err := c.cluster.StatePeer(ctx, string(p))
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.addrs[p]; err != nil && old != "" {
		return old, nil
	}
	switch {
	case err != nil:
		return "", err
	case !ok:
		return "", fmt.Errorf("supervisor %s takes in no copies now", p)
	}
	c.addrs[p] = found.Addr
	return found.Addr, nil
}

// withdraw takes back what an earlier process of this supervisor reported and Nimbus has not heeded.
func (c *control) withdraw(ctx context.Context) error {
	return c.persist(ctx, func(ctx context.Context) error { return c.cluster.WithdrawCopyReports(ctx, c.node) })
}

// follow hands on Nimbus's words until ctx ends.
func (c *control) follow(ctx context.Context, take func(replica.Word)) error {
	return c.persist(ctx, func(ctx context.Context) error { return c.cluster.WatchStateLetters(ctx, c.node, take) })
}

// register keeps an entry in the cluster state until ctx ends; full says what has become of the disk's room, and answered which
// survey is done. Nimbus removes letters to supervisors without an entry, so reread is called whenever the entry may have been missing.
func (c *control) register(ctx context.Context, me cluster.StatePeer, full <-chan bool, answered <-chan uint64, reread func(context.Context) error) error {
	defer func() {
		gone, cancel := context.WithTimeout(context.WithoutCancel(ctx), tellTime)
		defer cancel()
		_ = c.cluster.RemoveStatePeer(gone, c.node) // else it goes with the session
	}()
	for missed := true; ; {
		err := c.persist(ctx, func(ctx context.Context) error {
			ctx, cancel := context.WithTimeout(ctx, tellTime)
			defer cancel()
			return c.cluster.SetStatePeer(ctx, c.node, me)
		})
		if err == nil && missed {
			err = c.persist(ctx, reread)
		}
		if err != nil {
			return err
		}
		missed = true
		select {
		case <-ctx.Done():
			return nil
		case me.Full = <-full:
		case me.Survey = <-answered:
			missed = false
		case <-c.sessions:
		}
	}
}

// persist does something until it succeeds or ctx ends.
func (c *control) persist(ctx context.Context, do func(context.Context) error) error {
	for {
		err := do(ctx)
		if err == nil || ctx.Err() != nil || errors.Is(err, cluster.ErrClosed) {
			return nil //nolint:nilerr // the end is no fault
		}
		if clock.Wait(ctx, firstStatePause) != nil {
			return nil //nolint:nilerr // nor is this one
		}
	}
}
