// SPDX-License-Identifier: Apache-2.0

// This file restores a state from its remote replica, after the task's own site has lost it.
//
// Nimbus marks a state that is created while a gateway may hold a replica of it (replica.SetRecord.Fetch). The supervisor asks for
// that replica before any client can open the state, and Nimbus clears the mark when all keys are committed. While the mark is
// set, the state is not replicated to other sites, so an empty state cannot overwrite the replica. A crash in between leaves
// the mark, and the state is filled again.

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// ErrNoReplica answers a site that asks for a replica which the gateway does not have. Older releases compare its text.
var ErrNoReplica = errcode.New(errcode.NoReplica, "the gateway has no replica of the state")

// serveRestore sends the newest replica of a task to the site that runs it. It calls acknowledge once it has found one.
func (d *Store) serveRestore(ctx context.Context, from string, hello Hello, conn net.Conn, acknowledge func() error) error {
	k, err := d.findReplica(from, hello)
	if err != nil {
		return err
	}
	defer d.users.Done()
	if err := d.seal(ctx, k); err != nil {
		return err
	}
	e := d.entryOf(k)
	switch {
	case !e.complete():
		return errors.New("the replica was just replaced")
	case e.Whole.Encoder != hello.Encoder:
		return errcode.With(errcode.OtherEncoder, fmt.Errorf("the encoder is %q and was %q: %w", hello.Encoder, e.Whole.Encoder, stateapi.ErrEncoder))
	}
	if err := acknowledge(); err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l := newFrameConn(conn)
	if err := l.queue(frameHeader{Kind: kindHello, Stamp: e.Stamp}, nil); err != nil {
		return err
	}
	_, err = l.sendBase(ctx, d.store, e.Whole.Name, shard.Finish{})
	return err
}

// findReplica picks the newest replica that the site from may restore. On success it has added one to d.users.
func (d *Store) findReplica(from string, hello Hello) (replicaKey, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.open {
		return replicaKey{}, errNotRunning
	}
	var newest *entry
	for k, e := range d.entries {
		// Replicas from earlier topologies are stale for a task that has changed sites in this one, unless an operator has chosen
		// one.
		earlier := hello.Tenure == "" || hello.Record != nil && hello.Record.Fetched != replica.Stamp{}
		wanted := k == hello.key() || k.Topology != hello.Topology && k.State == hello.State && earlier
		eligible := wanted && e.Of == hello.Restore && e.Of.Site == from && e.exists() && e.mayFill(hello.Record)
		if eligible && (newest == nil || e.Step.After(newest.Step)) {
			newest = e
		}
	}
	if newest == nil {
		return replicaKey{}, ErrNoReplica
	}
	d.users.Add(1)
	return newest.Hello.key(), nil
}

// mayFill reports whether a state with the given record may start from this replica. If an operator has chosen a replica, only
// that one qualifies. Otherwise any does whose history was not discarded.
func (e *entry) mayFill(record *replica.SetRecord) bool {
	switch {
	case record == nil:
		return true
	case record.Fetched != replica.Stamp{}:
		return record.Fetched == e.Stamp
	}
	return record.Classify(e.Stamp) != replica.Discarded
}

// restore fills a state from the replica in the site that its record names. It returns that replica's stamp, or nil if there is none.
func (c *Replicator) restore(
	ctx context.Context, session uint64, p statePlacement, w replica.SetRecord,
) (from *replica.Stamp, bytes int, _ error) {
	hello := p.hello
	hello.Site, hello.Shards = w.Fetch, 0
	hello.Record = recordSummary(w)
	hello.Restore = originOf(p.Record, p.component, p.hello.Task)
	conn, err := c.dial(ctx, p.Host, hello)
	if err != nil {
		if isNoReplica(err) && w.Fetched == (replica.Stamp{}) {
			return nil, 0, nil
		}
		return nil, 0, fmt.Errorf("ask site %s for its replica: %w", w.Fetch, err)
	}
	defer func() { _ = conn.Close() }() // only a request was written, so the error does not matter
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l := newFrameConn(conn)
	h, _, err := l.receive(frameTimeout)
	if err != nil {
		return nil, 0, err
	}
	bytes, err = c.replaceKeys(ctx, session, l)
	return &h.Stamp, bytes, err
}

// isNoReplica reports whether a gateway has answered that it has nothing to restore.
func isNoReplica(err error) bool {
	code := errcode.Of(err)
	return code == errcode.NoReplica || code == errcode.TooOld
}

// recordSummary returns the part of a replica-set record that says which histories it accounts for. It keeps only the newest
// terms and removals, because a hello between gateways is limited to 4 KiB.
func recordSummary(w replica.SetRecord) *replica.SetRecord {
	const terms, removals = 16, 4
	newest := func(h replica.History, limit int) replica.History {
		h.Terms = h.Terms[max(len(h.Terms)-limit, 0):]
		return h
	}
	c := w.Config
	s := &replica.SetRecord{
		Config:  replica.Config{Epoch: c.Epoch, Owner: c.Owner, Opened: c.Opened, History: newest(c.History, terms)},
		Fetched: w.Fetched,
		Starts:  w.Starts,
	}
	for _, h := range w.Discarded[max(len(w.Discarded)-removals, 0):] {
		s.Discarded = append(s.Discarded, newest(h, 1))
	}
	return s
}
