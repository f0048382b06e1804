// SPDX-License-Identifier: Apache-2.0

// This file fills a state whose task has moved here from another site, which completes a slide or failover. It also
// fills a state that is restored (restore.go).
//
//  1. The new primary opens the state, which fences any worker from an earlier placement epoch.
//  2. It empties the state, and writes the replica's keys as a client would, so that they are replicated within the site too.
//  3. It reports the arrival, and waits until Nimbus has stored it in the replica-set record (replica.SetRecord.Came).
//  4. The task may now open the state, and the gateway deletes its replica (retention.go).
//
// The invariant is that no task sees a partly filled state, and that the replica exists until the state is durable in this
// site. The write in step 3 is the single point at which both change. A crash before it leaves the replica and a state that no
// task has used, so the next attempt starts again at step 1. After it, the state is recovered within the site like any other,
// and is not filled again.

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// arrivalPollInterval is the pause between two checks of whether Nimbus has recorded an arrival.
const arrivalPollInterval = 50 * time.Millisecond

// filler is the context key that marks the calls which fill a state. The store passes them to the Replicator like any others, and
// the Replicator must not make them wait for the arrival. Its value is the attempt's *shard.Work.
type filler struct{}

func isFiller(ctx context.Context) bool { return ctx.Value(filler{}) != nil }

// filling is one attempt to fill a state. It continues if its client gives up, and the next client waits for the same attempt.
type filling struct {
	stamp string
	done  chan struct{}
	err   error // set before done is closed
}

// awaitArrival returns when the replica-set record says that a state needs no keys from another site. It starts an attempt to
// fill the state unless one is running.
func (c *Replicator) awaitArrival(ctx context.Context, def stateapi.Definition, p statePlacement) error {
	stamp := p.Stamp(p.hello.Task)
	c.mu.Lock()
	f := c.filling[def.Name]
	if f == nil {
		f = &filling{stamp: stamp, done: make(chan struct{})}
		c.filling[def.Name] = f
		c.start(func(ctx context.Context) {
			work := c.store.BeginWork(def.Name, stateapi.PhaseFetching)
			f.err = c.fill(context.WithValue(ctx, filler{}, work), def, p)
			work.End()
			if f.err != nil && !errors.Is(f.err, errNotPrimary) && ctx.Err() == nil {
				c.log.Warn("cannot fill a keyed state from its remote replica; its task waits",
					zap.Any("state", def.Name), zap.Error(f.err))
				_ = clock.Wait(ctx, pollInterval) // the client retries at once, so the pause is made here
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			delete(c.filling, def.Name)
			close(f.done)
		})
	}
	c.mu.Unlock()
	select {
	case <-ctx.Done():
		return fmt.Errorf("the state is still being filled from its remote replica: %w", stateapi.ErrNotReady)
	case <-f.done:
	}
	switch {
	case errors.Is(f.err, stateapi.ErrEncoder), errors.Is(f.err, stateapi.ErrTasks):
		return f.err
	case f.err != nil || f.stamp != stamp:
		//nolint:errorlint // f.err is not wrapped, so that the client retries whatever the cause
		return fmt.Errorf("the state has not been filled from its remote replica (%v): %w", f.err, stateapi.ErrNotReady)
	}
	return nil
}

// needsFill reports whether a state still lacks keys from another site: those that moved with its task, or those of a replica
// to restore.
func needsFill(w replica.SetRecord, stamp string) bool {
	return w.Fetch != "" || stamp != "" && w.Came != stamp
}

// fill replaces the content of a state with its remote replica and has the arrival recorded, unless that has been done.
func (c *Replicator) fill(ctx context.Context, def stateapi.Definition, p statePlacement) error {
	stamp, began := p.Stamp(p.hello.Task), time.Now()
	w, err := c.primaryRecord(ctx, def.Name)
	switch {
	case err != nil && !errors.Is(err, errNotPrimary):
		return err
	case !needsFill(w, stamp):
		return nil
	case err != nil:
		return err
	}
	openCtx, cancel := context.WithTimeout(ctx, callTimeout)
	opened, err := c.store.OpenAs(openCtx, def, 0, shard.AnyValues) // this fences a worker of an earlier placement epoch
	cancel()
	if err != nil {
		return err
	}
	// Another supervisor may have been the primary and filled the state meanwhile. From now on, that would end this session.
	w, err = c.primaryRecord(ctx, def.Name)
	if err != nil || !needsFill(w, stamp) {
		return err
	}
	from, bytes, err := c.fillFromNewest(ctx, opened, p, w)
	if err != nil {
		return err
	}
	report := replica.Report{Def: def, From: c.self, Came: stamp, Fetched: &from}
	if err := c.reportArrival(ctx, report, opened.Session); err != nil {
		return err
	}
	if bytes > 0 || stamp != "" {
		c.log.Info("keyed state has arrived from another site",
			zap.Any("state", def.Name), zap.Int("bytes", bytes), zap.Duration("took", time.Since(began)))
	}
	return nil
}

// fillFromNewest fills a state from the replica that moved with its task. If there is none, it restores the replica that the
// record names, and returns that replica's stamp.
func (c *Replicator) fillFromNewest(
	ctx context.Context, opened shard.Opened, p statePlacement, w replica.SetRecord,
) (from replica.Stamp, bytes int, err error) {
	stamp := p.Stamp(p.hello.Task)
	arriving := stamp != "" && w.Came != stamp
	var waiting frameHeader
	if arriving {
		if waiting, err = c.probe(ctx, p.Host, p.hello); err != nil {
			return from, 0, err
		}
	}
	if w.Fetch != "" && waiting.Hello.Shards == 0 {
		restored, bytes, err := c.restore(ctx, opened.Session, p, w)
		if err != nil {
			return from, 0, err
		}
		if restored != nil {
			return *restored, bytes, nil
		}
	}
	if !arriving || waiting.Taken && opened.Commit > 0 { // if it has arrived before, only the record of that was lost
		return from, 0, nil
	}
	bytes, err = c.fetch(ctx, opened.Session, p)
	return from, bytes, err
}

// probe asks the site's Store about the replica of a task that has moved here. Hello.Shards is set in the answer if the Store
// has the keys.
func (c *Replicator) probe(ctx context.Context, host string, hello Hello) (frameHeader, error) {
	hello.Shards = 0
	conn, err := c.dial(ctx, host, hello)
	if err != nil {
		return frameHeader{}, err
	}
	h, _, err := newFrameConn(conn).receive(callTimeout)
	return h, errors.Join(err, conn.Close())
}

// fetch fills a state from the replica in this site's Store.
func (c *Replicator) fetch(ctx context.Context, session uint64, p statePlacement) (bytes int, _ error) {
	conn, err := c.dial(ctx, p.Host, p.hello)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // only a request was written, so the error does not matter
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	return c.replaceKeys(ctx, session, newFrameConn(conn))
}

// replaceKeys empties a state and writes the keys that a Store sends. It leaves out changes that were only prepared, because
// their tuples were not acked and their txid belongs to the other site's checkpoints. It ends with a commit of shard.AnyTx,
// because this site's checkpoint spout may be in the middle of a transaction.
func (c *Replicator) replaceKeys(ctx context.Context, session uint64, l frameConn) (bytes int, _ error) {
	change := func(do func(ctx context.Context) error) error {
		ctx, cancel := context.WithTimeout(ctx, frameTimeout)
		defer cancel()
		return do(ctx)
	}
	if err := change(func(ctx context.Context) error { return c.store.Drop(ctx, session) }); err != nil {
		return 0, err
	}
	_, err := l.receiveBase(frameTimeout, func(batch []byte) error {
		bytes += len(batch)
		if work, ok := ctx.Value(filler{}).(*shard.Work); ok {
			work.Advance(len(batch))
		}
		return change(func(ctx context.Context) error {
			_, err := c.store.Write(ctx, session, batch)
			return err
		})
	})
	if err != nil {
		return 0, err
	}
	return bytes, change(func(ctx context.Context) error {
		if err := c.store.Prepare(ctx, session, shard.AnyTx, new(stateapi.Batch).Bytes()); err != nil {
			return err
		}
		_, err := c.store.Commit(ctx, session, shard.AnyTx)
		return err
	})
}

// reportArrival reports that the state is filled, until Nimbus has recorded that. It does not give up while Nimbus may still
// act on a report, because the next attempt would empty a state that is recorded as complete.
func (c *Replicator) reportArrival(ctx context.Context, report replica.Report, session uint64) error {
	for {
		w, err := c.primaryRecord(ctx, report.Def.Name)
		if w.Exists() && !needsFill(w, report.Came) {
			return nil
		}
		if errors.Is(err, errNotPrimary) {
			return err
		}
		if err == nil {
			callCtx, cancel := context.WithTimeout(ctx, callTimeout)
			// There is nothing to roll back. The call only checks that the session which filled the state is still valid.
			err = c.store.Rollback(callCtx, session)
			if err == nil {
				report.Epoch = w.Config.Epoch
				_ = c.cluster.ReportCopies(callCtx, report) // the next poll shows whether it worked
			}
			cancel()
		}
		if errors.Is(err, stateapi.ErrFenced) || clock.Wait(ctx, arrivalPollInterval) != nil {
			return errors.Join(err, ctx.Err())
		}
	}
}
