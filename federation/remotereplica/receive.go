// SPDX-License-Identifier: Apache-2.0

// This file is the receiving end of cross-site replication, in the remote replica store. send.go describes the stream.
//
//  1. registerStream checks that the placement allows the sending site to write this replica, that the histories do not
//     conflict, and that no newer primary has been accepted. It writes a new entry to the index before any key arrives, so that
//     the state is known to exist and its task cannot start without it.
//  2. storeStream writes the keys, and then each round, into a new namespace.
//  3. At the first round that is in sync, acceptRound makes the new namespace the entry's replica, writes the index, and only
//     then deletes the previous namespace.
//
// The invariant is that a complete replica is replaced only by another complete one, and that a round is answered only when it
// is durable, also on the site's standby gateways. A crash in step 2, or in step 3 before the index is written, leaves the previous replica in force. A crash after
// that leaves the new one. Either way, removeLeftovers deletes the other namespace at the next start.
//
// acceptRound also checks the placement again after each round is durable and before it is answered. This is the fence of a
// slide or failover. Once the placement has moved the task, the old primary gets no more answers, so it cannot answer a commit
// that waits for this replica, even if it never learns of the move.

package remotereplica

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/table"
)

// stream is an incoming stream that writes a replica. A new stream for the same replica cancels the previous one and waits for
// it.
type stream struct {
	cancel context.CancelFunc
	done   chan struct{} // closed when this stream and all earlier ones have stopped writing
}

var errNotRunning = errors.New("the gateway's remote replica store is not running")

// Receive stores the replica that the site from sends over conn, until the stream or the task's placement epoch ends. If
// hello.Restore is set, it sends a replica back instead. It calls acknowledge when it has accepted the hello. d may be nil.
func (d *Store) Receive(ctx context.Context, from string, hello Hello, conn net.Conn, acknowledge func() error) error {
	if d == nil {
		return errNotRunning
	}
	if hello.Restore != (Origin{}) {
		return d.serveRestore(ctx, from, hello, conn, acknowledge)
	}
	if hello.Resume {
		hello.Shards = d.entryOf(hello.key()).Hello.Shards
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	mine := &stream{cancel: cancel, done: make(chan struct{})}
	e, older, err := d.registerStream(from, hello, mine)
	if err != nil {
		return err
	}
	defer d.users.Done()
	defer close(mine.done)
	if older != nil {
		older.cancel()
		<-older.done
	}
	if err := d.writeLedger(ctx); err != nil { // a gateway that takes over must know that the state exists
		d.endStream(e, mine, nil)
		return err
	}
	in, err := d.takeParked(ctx, e, hello)
	if err != nil {
		d.endStream(e, mine, nil)
		return err
	}
	err = acknowledge()
	if err == nil && in == nil {
		in, err = d.beginIntake(hello)
	}
	if err == nil {
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		err = d.storeStream(ctx, from, e, hello, in, newFrameConn(conn))
		in.spoiled = in.spoiled || isFault(err)
	}
	err = errors.Join(err, d.park(ctx, e, in))
	if d.endStream(e, mine, err) {
		return err
	}
	return nil // the sender tries again
}

// endStream records that a stream has ended with err, and reports whether that is a fault of this store.
func (d *Store) endStream(e *entry, mine *stream, err error) (fault bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e.stream == mine {
		e.stream = nil
	}
	if isFault(err) {
		e.fault = fmt.Sprintf("%.300s", err)
		return true
	}
	return false
}

func isFault(err error) bool {
	return errors.Is(err, stateapi.ErrNoRoom) || errors.Is(err, stateapi.ErrCorrupt) || errors.Is(err, stateapi.ErrTooLarge)
}

// registerStream validates a hello, and makes mine the stream that writes its replica. It returns the previous stream, if any.
// On success it has added one to d.users.
func (d *Store) registerStream(from string, hello Hello, mine *stream) (_ *entry, older *stream, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	k, siblings := hello.key(), 0
	for other := range d.entries {
		if k.sameTask(other) {
			siblings++
		}
	}
	e := d.entries[k]
	s := d.roleOf(d.cfg.Spans(), k)
	kept := hello
	kept.Record = nil // the index stores only the stamp
	kept.Transfer = ""
	kept.Resume = false
	switch {
	case !d.open:
		return nil, nil, errNotRunning
	case s.from != from:
		return nil, nil, fmt.Errorf("the placement in site %s calls for no replica of task %d of topology %.200s from site %s",
			d.cfg.Site, k.Task, k.Topology, from)
	case !validShards(hello.Shards):
		// A replicator takes this text from an older release as "cannot restore"; see tooOldToRestore.
		return nil, nil, fmt.Errorf("a state of %d shards", hello.Shards)
	case len(k.State) > multisite.MaxStateName || e == nil && siblings >= multisite.MaxStates:
		return nil, nil, fmt.Errorf("a task that is replicated to another site may have at most %d states, with names of at most %d bytes",
			multisite.MaxStates, multisite.MaxStateName)
	case e == nil:
		e = &entry{Hello: kept, unstored: true}
		e.trackPlacement(s, k, time.Now())
		d.entries[k] = e
	}
	if e.unstored { // the entry is stored before the replica is complete, so that the task cannot start without it
		if err := d.writeIndex(); err != nil {
			e.fault = fmt.Sprintf("%.300s", err)
			return nil, nil, err
		}
		e.unstored = false
	}
	if err := d.checkHistory(e, hello); err != nil {
		return nil, nil, err
	}
	if e.fences(hello) {
		return nil, nil, errors.New("the state has a newer primary")
	}
	older = e.stream
	e.stream = mine
	e.Hello, e.Sender = kept, hello.stamp().History
	e.sealed = false
	d.users.Add(1)
	return e, older, nil
}

func validShards(n int32) bool { return n >= 1 && n <= replica.MaxShards && n&(n-1) == 0 }

// beginIntake creates the namespace of a new transfer.
func (d *Store) beginIntake(hello Hello) (*intake, error) {
	def := stateapi.Definition{
		Topology: hello.Topology, Owner: rand.Text(), Component: hello.State, Task: hello.Task,
		Shards:  hello.Shards,
		Encoder: hello.Encoder,
	}
	adopting, err := d.store.BeginAdoption(def)
	if err != nil {
		return nil, err
	}
	return &intake{id: hello.Transfer, def: def, adopting: adopting}, nil
}

// storeStream writes a stream into the namespace of its transfer, which replaces the entry's replica once it is in sync.
func (d *Store) storeStream(ctx context.Context, from string, e *entry, hello Hello, in *intake, l frameConn) (err error) {
	if hello.Resume {
		err = l.send(frameHeader{Kind: kindDone, Reached: in.reached}, nil)
	}
	if err == nil {
		err = in.storeKeys(ctx, l)
	}
	diskCtx := context.WithoutCancel(ctx) // a write to the disk is finished even if the stream is cancelled
	for err == nil {
		var last frameHeader
		var tail shard.Tail
		last, tail.Changes, err = receiveRound(l, frameTimeout)
		if err != nil {
			break
		}
		if err = in.mirror.Apply(diskCtx, tail); err == nil {
			in.reached.Changes += uint64(len(tail.Changes))
			err = d.acceptRound(diskCtx, from, e, hello, in.def, last, &in.complete)
		}
		in.spoiled = err != nil
		if err == nil && in.complete {
			err = d.awaitMirrors(ctx, hello.key())
		}
		if err == nil && last.InSync {
			d.notePromise(e, last.Promise)
		}
		if l.sendError(err) == nil {
			err = l.send(frameHeader{Kind: kindDone}, nil)
		}
	}
	return err
}

// storeKeys returns when all keys and the base are on the disk.
func (in *intake) storeKeys(ctx context.Context, l frameConn) error {
	if !in.reached.HasBase {
		apply := applyChecked(in.adopting)
		// There is no time limit, because the sender may wait long for its turn.
		base, err := l.receiveKeys(0, func(cursor uint64, batch []byte) error {
			in.reached.Cursor = cursor
			return in.spoil(ctx, apply(batch))
		})
		if err != nil {
			return err
		}
		if in.mirror, err = in.adopting.Follow(ctx, base, nil); err != nil {
			in.spoiled = true
			return err
		}
		in.reached.HasBase = true
	}
	if in.saved {
		return nil
	}
	err := in.spoil(ctx, in.mirror.Save(ctx))
	in.saved = err == nil
	return err
}

// receiveRound reads the changes of one round, and the sync that ends it. limit applies to each frame.
func receiveRound(l frameConn, limit time.Duration) (last frameHeader, changes []shard.Change, _ error) {
	for bytes := 0; bytes <= shard.MaxFeedBytes; {
		h, body, err := l.receive(limit)
		if err != nil || h.Kind == kindSync {
			return h, changes, err
		}
		if h.Kind != kindChange {
			return h, nil, unexpectedFrame(h)
		}
		c := shard.Change{Kind: h.Change, TxID: h.TxID, Batch: body}
		changes, bytes = append(changes, c), bytes+c.Cost()
	}
	return frameHeader{}, nil, fmt.Errorf("a replication round has more than %d MB of changes: %w", shard.MaxFeedBytes>>20, stateapi.ErrTooLarge)
}

// acceptRound returns an error if a durable round must not be answered. At the first round that is in sync, it makes
// def the entry's replica, and sets *complete.
func (d *Store) acceptRound(
	ctx context.Context, from string, e *entry, hello Hello, def stateapi.Definition, last frameHeader, complete *bool,
) (err error) {
	d.mu.Lock()
	old := e.Whole
	switch {
	case d.roleOf(d.cfg.Spans(), e.Hello.key()).from != from:
		err = fmt.Errorf("the task has left site %s, or no longer needs a replica in site %s", from, d.cfg.Site)
	case !*complete && !hello.lists(last.Progress):
		err = errReopened
	case last.InSync:
		e.Step = time.Now()
		e.fault = ""
		if !*complete {
			if err = d.install(e, def, hello.stamp(), e.Step, last.Progress); err != nil {
				e.promised, e.fault = "", fmt.Sprintf("%.300s", err)
				break
			}
			*complete = true
			d.supersedeOrphans(e, hello.Record)
		}
	}
	if *complete {
		d.noteProgress(e, last.Progress)
	}
	replaced := e.Whole != old
	d.mu.Unlock()
	if replaced {
		return errors.Join(d.writeLedger(ctx), d.store.Evict(ctx, old.Name))
	}
	return err
}

// notePromise records the promise of a round that is in sync. The standby gateways must have that round, because a slide relies on it.
func (d *Store) notePromise(e *entry, promise string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e.promised = fmt.Sprintf("%.30s", promise)
}

// install makes a namespace the entry's replica and writes the index, or changes nothing if that fails. The caller holds mu, and
// afterwards writes the ledger and deletes the previous namespace.
func (d *Store) install(e *entry, def stateapi.Definition, stamp replica.Stamp, sent time.Time, progress replica.Progress) error {
	before := *e
	e.Whole, e.Stamp, e.Elsewhere = def, stamp, sitestore.GatewayID{}
	e.Continues = ""
	e.Sent = sent
	e.Progress = progress
	if err := d.writeIndex(); err != nil {
		e.Continues = before.Continues
		e.Sent = before.Sent
		e.Progress = before.Progress
		e.Whole, e.Stamp, e.Elsewhere = before.Whole, before.Stamp, before.Elsewhere
		return err
	}
	if !before.complete() {
		e.completed = d.version
	}
	return nil
}

// applyChecked returns a function that validates a received batch and adds it to a new replica.
func applyChecked(adopting *shard.Adopting) func(batch []byte) error {
	return func(batch []byte) error {
		if err := table.Check(batch); err != nil {
			return err
		}
		return adopting.Apply(batch)
	}
}
