// SPDX-License-Identifier: Apache-2.0

// This file takes an identity, keeps it while a daemon works, and releases it.

package claim

import (
	"context"
	"crypto/rand"
	"errors"
	"path/filepath"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/internal/znode"
)

const (
	// retryPause is the wait after an error of the cluster state.
	retryPause = time.Second
	// startPatience is how long the cluster state may fail to answer before the daemon works without its claim.
	startPatience = 5 * time.Second
	// partingTimeout limits the writes of a daemon that stops.
	partingTimeout = time.Second
	// stampEvery is the pause between two renewals of the stamp while the data changes.
	stampEvery = 3 * time.Second
)

// Identity is what only one process may work under.
type Identity struct {
	// Kind names the daemon, and ID is unique among those of its kind.
	Kind, ID string
	// Host is this machine's name in the cluster.
	Host string
	// Dir is the daemon's directory, whose lock the caller holds.
	Dir string
	// Home is the parent of the identity's znodes, if that is not the one that all daemons share.
	Home string
	// OwnsData is set if the identity stands for the data in Dir, which then gets a stamp. Only one identity may own a directory.
	OwnsData bool
	// Activity returns a number that changes with that data. If it is nil, the data counts as changing all the time.
	Activity func() uint64
	// OutdatedPause is how long an earlier copy of the directory waits before it takes the identity under the last holder's host name.
	OutdatedPause time.Duration
	// Remedy says how a duplicate gets an identity of its own.
	Remedy string
}

// claimant is one process's hold on an identity. Only the goroutine of keep uses it, and Hold once that has ended.
type claimant struct {
	Identity
	nodes znode.Conn
	log   *zap.Logger
	self  holder
	file  file
	held  bool
	// paused is set once OutdatedPause has been served.
	paused bool
	// stamped is the Activity at the last renewal of the stamp.
	stamped uint64
	// asking receives a signal when the process begins to wait for another's answer.
	asking chan struct{}
}

// Hold calls work once this process has the identity, and returns its result. If another process has the identity, or gets it later, Hold
// returns a *DuplicateError, which is also the cause of the end of work's context. If the cluster state does not answer, work begins anyway.
func Hold(ctx context.Context, nodes znode.Conn, id Identity, log *zap.Logger, work func(context.Context) error) error {
	c := newClaimant(nodes, id, log)
	if c.file.DuplicateOf != "" {
		return c.giveWay(ctx, c.duplicateOf(c.file.DuplicateOf))
	}
	working, end := context.WithCancelCause(ctx)
	defer end(nil)
	keeping, stopKeeping := context.WithCancel(context.WithoutCancel(ctx)) // The daemon may take long to stop.
	defer stopKeeping()
	taken := make(chan struct{})
	var duplicate *DuplicateError
	var keeper sync.WaitGroup
	keeper.Go(func() {
		duplicate = c.keep(keeping, sync.OnceFunc(func() { close(taken) }))
		if duplicate != nil {
			end(duplicate)
		}
	})
	c.awaitStart(working, taken)
	var err error
	if _, refused := errors.AsType[*DuplicateError](context.Cause(working)); !refused {
		err = work(working)
	}
	stopKeeping()
	keeper.Wait()
	if duplicate != nil {
		return c.giveWay(ctx, duplicate)
	}
	parting, cancel := context.WithTimeout(context.WithoutCancel(ctx), partingTimeout)
	defer cancel()
	_ = c.restamp(parting) // Otherwise a copy from the last seconds counts as current.
	_ = c.release(parting) // Otherwise the claim ends with the session.
	return err
}

func newClaimant(nodes znode.Conn, id Identity, log *zap.Logger) *claimant {
	c := &claimant{
		Identity: id, nodes: nodes, log: log, asking: make(chan struct{}, 1),
		self: holder{Host: id.Host, Place: placeOf(id.Dir), Process: rand.Text()},
	}
	if id.OwnsData {
		var err error
		if c.file, err = readFile(c.path(), id.ID); err != nil {
			log.Warn("cannot tell whether this directory is an outdated copy; assuming that it is not", zap.Error(err))
		}
		c.self.Stamp = c.file.Stamp
	}
	return c
}

func (c *claimant) path() string { return filepath.Join(c.Dir, fileName) }

// awaitStart returns when the identity is taken, ctx ends, or the cluster state has not answered in time.
func (c *claimant) awaitStart(ctx context.Context, taken <-chan struct{}) {
	for overdue := time.After(startPatience); ; {
		select {
		case <-c.asking:
			overdue = nil
		case <-overdue:
			c.log.Warn("cannot check yet that no other machine has this one's identity; starting anyway")
			return
		case <-taken:
			return
		case <-ctx.Done():
			return
		}
	}
}

// keep takes the identity, and checks it after each change and in each new session. It returns nil when ctx ends.
func (c *claimant) keep(ctx context.Context, taken func()) *DuplicateError {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	changed := make(chan struct{}, 1)
	watcher.Go(func() {
		defer stop()
		_ = c.nodes.WatchData(ctx, c.runningNode(), func([]byte) { signal(changed) }) // It ends only with ctx or the cluster state.
	})
	faults := failurelog.New(c.log, "cannot claim this daemon's identity; retrying", "claimed this daemon's identity")
	stampFaults := failurelog.New(c.log, "cannot mark this directory as the current one; retrying", "marked this directory as the current one")
	for ctx.Err() == nil {
		err := c.settle(ctx)
		if duplicate, ok := errors.AsType[*DuplicateError](err); ok {
			return duplicate
		}
		if ctx.Err() != nil {
			break
		}
		faults.Report(err)
		if err != nil {
			_ = clock.Wait(ctx, retryPause) // The loop checks ctx.
			continue
		}
		taken()
		c.restampUntil(ctx, changed, stampFaults)
	}
	return nil
}

// restampUntil renews the stamp at intervals, until ctx ends or changed has a signal.
func (c *claimant) restampUntil(ctx context.Context, changed <-chan struct{}, faults *failurelog.Log) {
	for {
		select {
		case <-changed:
			return
		case <-ctx.Done():
			return
		case <-time.After(stampEvery):
		}
		if err := c.restamp(ctx); ctx.Err() == nil {
			faults.Report(err)
		}
	}
}

func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (c *claimant) duplicateOf(host string) *DuplicateError {
	d := &DuplicateError{Kind: c.Kind, ID: c.ID, Host: c.Host, Holder: host, Remedy: c.Remedy, Time: time.Now().UnixMilli()}
	if c.OwnsData {
		d.Remedy += "; if instead this machine is to replace the other, stop that one for good and delete " + c.path()
		d.UsedHere = c.self.Place != "" && c.file.Place == c.self.Place
		isNoCopy := d.UsedHere || host != c.Host
		changedHere := c.file.Host == c.Host && isNoCopy
		d.Superseded = c.held || changedHere
	}
	if d.Superseded {
		d.Remedy = "keep this machine's data until you know that nothing is missing on the other; " + d.Remedy
	}
	return d
}

// giveWay marks the directory, publishes a duplicate and returns it.
func (c *claimant) giveWay(ctx context.Context, d *DuplicateError) error {
	var err error
	if c.OwnsData && c.file.DuplicateOf == "" {
		c.file.DuplicateOf = d.Holder
		err = c.file.write(c.path())
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), startPatience)
	defer cancel()
	if err := errors.Join(err, d.publish(ctx, c.nodes)); err != nil {
		c.log.Warn("cannot record that this daemon is a duplicate", zap.Error(err))
	}
	return d
}
