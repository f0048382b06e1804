// SPDX-License-Identifier: Apache-2.0

// This file moves replicas from the disk of a standby gateway, which was active before, to the active gateway.
//
//  1. The standby offers a replica by sending its entry.
//  2. If the active store lacks it, it asks for the keys, and stores them like those of any other stream.
//  3. The active store writes its index and the ledger (ledger.go), and answers that the standby may delete the replica. It
//     gives the same answer at once if it has a newer one.
//  4. The standby deletes the replica.
//
// The invariant is that the standby deletes a replica only after the ledger names another disk that has the same data or newer
// data, or says that the state has arrived. In every other case it keeps the replica, and offers it again later. A crash before
// step 4 repeats the offer.

package remotereplica

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// These are the kinds of frames in a handover, besides keys and base.
const (
	kindOffer = "offer" // its body is an entry as JSON
	kindSend  = "send"  // the active store wants the keys
	kindDrop  = "drop"  // the standby may delete the replica
	kindKeep  = "keep"  // the standby must keep the replica
)

// HandOver offers all replicas in Config.Dir to the active gateway, whose TakeOver dial connects to. It is called instead of Run,
// and only once. It returns the number of replicas that remain on this disk.
func (d *Store) HandOver(ctx context.Context, dial func() (net.Conn, error)) (kept int, _ error) {
	if err := d.readIndex(); err != nil || len(d.entries) == 0 {
		return 0, err
	}
	err := d.withStore(ctx, func(ctx context.Context) error {
		if err := d.removeLeftovers(ctx); err != nil {
			return err
		}
		_, err := d.offerAll(ctx, func(*entry) bool { return true }, dial)
		return err
	})
	return len(d.entries), errors.Join(err, ctx.Err())
}

// offerAll offers the chosen replicas, and returns how many of them remain. It dials only if there are any.
func (d *Store) offerAll(ctx context.Context, chosen func(*entry) bool, dial func() (net.Conn, error)) (kept int, _ error) {
	left := func() []*entry {
		d.mu.Lock()
		defer d.mu.Unlock()
		return slices.DeleteFunc(slices.Collect(maps.Values(d.entries)), func(e *entry) bool { return !chosen(e) })
	}
	all := left()
	if len(all) == 0 {
		return 0, nil
	}
	conn, err := dial()
	if err != nil {
		return len(all), err
	}
	defer func() { _ = conn.Close() }() // everything that matters has been answered
	l := newFrameConn(conn)
	for _, e := range all {
		if err := d.offer(ctx, l, e); err != nil {
			return len(left()), err
		}
	}
	return len(left()), nil
}

// offer offers one replica, and deletes it if the active store allows that. An entry without keys is only deleted.
func (d *Store) offer(ctx context.Context, l frameConn, e *entry) error {
	verdict := frameHeader{Kind: kindDrop}
	if e.Whole.Topology != "" {
		text, err := json.Marshal(e)
		if err == nil {
			err = l.send(frameHeader{Kind: kindOffer}, text)
		}
		if err == nil {
			verdict, _, err = l.receive(frameTimeout)
		}
		if err == nil && verdict.Kind == kindSend {
			verdict, err = d.sendReplica(ctx, l, e.Whole.Name)
		}
		if err != nil {
			return err
		}
	}
	if verdict.Kind != kindDrop {
		return nil
	}
	return d.remove(ctx, e)
}

// remove deletes a replica from a standby's disk.
func (d *Store) remove(ctx context.Context, e *entry) error {
	d.mu.Lock()
	delete(d.entries, e.Hello.key())
	err := d.writeIndex()
	d.mu.Unlock()
	if err != nil {
		return err
	}
	return d.store.Evict(ctx, e.Whole.Name)
}

// sendReplica sends a replica together with its prepared changes, and returns the answer.
func (d *Store) sendReplica(ctx context.Context, l frameConn, name stateapi.Name) (frameHeader, error) {
	feed, base, _, err := d.store.Feed(name, "")
	if err != nil {
		return frameHeader{}, err
	}
	feed.Close()
	if _, err := l.sendBase(ctx, d.store, name, base); err != nil {
		return frameHeader{}, err
	}
	verdict, _, err := l.receive(frameTimeout)
	return verdict, err
}

// TakeOver answers the HandOver of the standby from, until conn ends. It returns the number of replicas that it has stored. d
// may be nil.
func (d *Store) TakeOver(ctx context.Context, from sitestore.GatewayID, conn net.Conn) (stored int, _ error) {
	l := newFrameConn(conn)
	if !d.enter() {
		return 0, l.sendError(errNotRunning)
	}
	defer d.users.Done()
	for {
		h, text, err := l.receive(frameTimeout)
		if errors.Is(err, io.EOF) {
			return stored, nil
		}
		var offered entry
		if err == nil && (h.Kind != kindOffer || json.Unmarshal(text, &offered) != nil || !validShards(offered.Whole.Shards)) {
			err = unexpectedFrame(h)
		}
		if err != nil {
			return stored, l.sendError(err)
		}
		d.mu.Lock()
		verdict := answerTo(d.entries[offered.Hello.key()], &offered, from)
		d.mu.Unlock()
		if verdict == kindSend {
			if verdict, err = d.storeOffered(ctx, l, &offered, from); verdict == kindDrop {
				stored++
			}
		}
		if err == nil {
			err = d.writeLedger(ctx)
		}
		if err == nil {
			err = l.send(frameHeader{Kind: verdict}, nil)
		}
		if err != nil {
			return stored, l.sendError(err)
		}
	}
}

// answerTo returns the answer to an offer. own is this store's entry for the same replica, or nil.
func answerTo(own, offered *entry, from sitestore.GatewayID) string {
	switch {
	case own == nil && offered.complete(): // if it is not needed, retention.go deletes it
		return kindSend
	case own == nil:
		return kindKeep
	case own.isElsewhere() && own.mayBeNewerThan(offered):
		return kindKeep
	case own.Elsewhere.Disk == from.Disk && offered.complete():
		return kindSend
	case own.isElsewhere() && own.Mirrors.Has(offered.Continues, from.Disk) && offered.complete():
		return kindSend
	case own.complete() && own.continues(offered):
		return kindDrop
	case own.Taken, own.complete() && own.Stamp.History == offered.Stamp.History && !offered.Step.After(own.Step):
		return kindDrop
	}
	return kindKeep
}

// mayBeNewerThan reports whether the entry has a replica that the primary has sent later than one that is offered, although the ledger
// prefers that. The cluster state may then come from a backup.
func (e *entry) mayBeNewerThan(offered *entry) bool {
	return e.Whole.Topology != "" && !offered.Sent.IsZero() && e.Sent.After(offered.Sent)
}

// continues reports whether the entry's replica was a mirror in sync with another replica, or with the source of that.
func (e *entry) continues(other *entry) bool {
	return e.Continues != "" && (e.Continues == other.Whole.Owner || e.Continues == other.Continues)
}

// storeOffered asks for the keys of an offered replica and stores them. It returns the answer for the standby.
func (d *Store) storeOffered(ctx context.Context, l frameConn, offered *entry, from sitestore.GatewayID) (string, error) {
	def, k := offered.Whole, offered.Hello.key()
	def.Owner = rand.Text()
	adopting, err := d.store.BeginAdoption(def)
	if err != nil {
		return "", err
	}
	defer adopting.Cancel()
	if err := l.send(frameHeader{Kind: kindSend}, nil); err != nil {
		return "", err
	}
	base, err := l.receiveBase(frameTimeout, applyChecked(adopting))
	if err != nil {
		return "", fmt.Errorf("receive a replica of topology %s: %w", k.Topology, err)
	}
	verdict, unused := kindKeep, def.Name
	if _, err = adopting.Mirror(ctx, base, nil); err == nil {
		verdict, unused, err = d.installOffered(offered, def, from)
	}
	return verdict, errors.Join(err, d.store.Evict(context.WithoutCancel(ctx), unused))
}

// installOffered makes def the replica for an offer, unless the primary has sent a newer one in the meantime. It returns the
// answer for the standby, and the namespace that is no longer needed.
func (d *Store) installOffered(offered *entry, def stateapi.Definition, from sitestore.GatewayID) (verdict string, unused stateapi.Name, _ error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	k := offered.Hello.key()
	e := d.entries[k]
	if verdict := answerTo(e, offered, from); verdict != kindSend {
		return verdict, def.Name, nil
	}
	if e == nil && offered.MirrorOf != "" {
		return d.keepUnconfirmed(offered, def)
	}
	continues := ""
	if e != nil && e.Mirrors.Has(offered.Continues, from.Disk) {
		continues = offered.Continues
	}
	offered.MirrorOf = ""
	if e == nil {
		e, offered.Whole, offered.Elsewhere = offered, stateapi.Definition{}, from
		d.entries[k] = e
	}
	old, step := e.Whole.Name, e.Step
	e.Step = offered.Step
	if err := d.install(e, def, offered.Stamp, offered.Sent, newerProgress(e, offered)); err != nil {
		e.Step = step
		return kindKeep, def.Name, err
	}
	e.Continues = continues // The next write of the index stores it. Without it, an outdated replica is only kept longer.
	d.unseal(k)
	return kindDrop, old, nil
}

// newerProgress returns the progress of an offered replica. A mirror does not follow its source's progress, but the ledger does.
func newerProgress(own, offered *entry) replica.Progress {
	if own.Sent.Equal(offered.Sent) && own.Progress.Done > offered.Progress.Done {
		return own.Progress
	}
	return offered.Progress
}

// keepUnconfirmed stores a mirror of which the ledger says nothing, without using it. The standby keeps its own too, because only
// complete replicas are mirrored. The caller holds mu.
func (d *Store) keepUnconfirmed(offered *entry, def stateapi.Definition) (verdict string, unused stateapi.Name, _ error) {
	k := offered.Hello.key()
	offered.Whole = def
	offered.distrustMirror()
	d.entries[k] = offered
	if err := d.writeIndex(); err != nil {
		delete(d.entries, k)
		return kindKeep, def.Name, err
	}
	d.reportUnconfirmed(offered.Elsewhere.Host, 1)
	return kindKeep, stateapi.Name{}, nil
}
