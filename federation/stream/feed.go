// SPDX-License-Identifier: Apache-2.0

// This file serves subscribers in the site that owns the stream.

package stream

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// maxSubscribers limits the subscribers of one site to one stream. Each connection counts as one, and so does each
	// named subscriber that is not connected.
	maxSubscribers = 64
	maxName        = 200
	// ratePause is how long a subscription waits when its grant's rate is used up.
	ratePause = 50 * time.Millisecond
)

// feed is the owner's state for one connection of a subscriber.
type feed struct {
	stream     *ownedStream
	grant      *grant
	subscriber *query.Subscriber // guarded by the stream's mu
	run        *query.Run
	next       mark
}

func (o *ownedStream) feed(ctx context.Context, l *lineConn, site string, r request) error {
	f, err := o.admit(site, r.Subscription, r.From)
	if err != nil {
		return err
	}
	defer f.leave()
	if r.Subscription.Name != "" { // A new name must also outlast a failover.
		if err := o.mirrored().Await(ctx); err != nil {
			return errors.New("the gateway of " + o.name + " cannot record the subscriber at the moment")
		}
	}
	for answer := (reply{Schema: f.run.Schema}); ; {
		answer.Cursor, answer.End = Cursor{o.terms.ID, f.run.Resume()}, o.rowLog.extent().end
		var p pull
		if err := l.roundTrip(answer, &p); err != nil {
			return err
		}
		f.done(p.Done)
		if answer, err = f.await(ctx, min(p.Most, batchRows)); err != nil {
			return err
		}
	}
}

// hideDiskError logs a disk error and returns a generic one, because the details could reveal paths and fields to the
// subscriber.
func (o *ownedStream) hideDiskError(err error) error {
	if errors.Is(err, errClosed) {
		return err
	}
	o.rowLog.log.Error("cannot serve a subscriber", zap.Error(err))
	return errors.New("the owner of " + o.name + " has a disk error; see the log of its gateway")
}

// admit checks a subscription against the site's grant and limits, and registers the subscriber. The starting row comes
// from the subscriber's cursor, or else from the saved position for its name, or else from OnlyNew.
func (o *ownedStream) admit(site string, s Subscription, from Cursor) (*feed, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	g, err := o.grantOf(site)
	if err != nil {
		return nil, err
	}
	if len(s.Name) > maxName || strings.ContainsFunc(s.Name, unprintable) {
		return nil, refusef("a subscriber's name must be printable and have at most %d bytes", maxName)
	}
	f, e, taken := &feed{stream: o, grant: g}, o.rowLog.extent(), 0
	for _, other := range o.terms.Subscribers {
		if other.Site == site && other.Name == s.Name && s.Name != "" {
			f.subscriber = other
			taken += other.Connections
		} else if other.Site == site {
			taken += max(other.Connections, 1)
		}
	}
	switch {
	case taken >= maxSubscribers:
		return nil, refusef("site %s already has %d subscribers of %s; read under the name of one of them, or give up one and its position with gust stream unsubscribe",
			site, taken, o.name)
	case from.ID == o.terms.ID:
		f.next.row = min(max(from.Row, 0), e.end)
	case f.subscriber != nil:
		f.next.row = min(f.subscriber.Done, e.end)
	case s.OnlyNew && from.ID == "":
		f.next.row = e.end
	default:
		f.next.row = e.first
	}
	var granted []string
	if g != nil {
		granted = g.Fields
	}
	if f.run, err = s.Start(o.terms.Definition, granted, f.next.row); err != nil {
		return nil, refusef("%s: %w", o.name, err)
	}
	if f.subscriber == nil {
		f.subscriber = &query.Subscriber{Site: site, Name: s.Name, Done: f.next.row}
		if all := append(slices.Clone(o.terms.Subscribers), f.subscriber); s.Name == "" {
			o.terms.Subscribers = all
		} else if err := o.store(o.terms.Grants, all); err != nil {
			// A new name must be saved at once. Otherwise OnlyNew would start at a later row after a crash.
			return nil, o.hideDiskError(err)
		}
	}
	f.subscriber.Connections++
	return f, nil
}

func (f *feed) leave() {
	o := f.stream
	o.mu.Lock()
	defer o.mu.Unlock()
	f.subscriber.Connections--
	if f.subscriber.Name == "" {
		o.terms.Subscribers = slices.DeleteFunc(o.terms.Subscribers, func(s *query.Subscriber) bool { return s == f.subscriber })
	}
}

// unsubscribe removes one of a site's subscribers. The owner may also remove those of other sites, which it names as
// site/name.
func (o *ownedStream) unsubscribe(site, name string) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, err := o.grantOf(site); err != nil {
		return err
	}
	i := slices.IndexFunc(o.terms.Subscribers, func(s *query.Subscriber) bool {
		return s.Site == site && s.Name == name || (s.Site == site || site == o.site) && s.Site+"/"+s.Name == name
	})
	if i < 0 {
		return refusef("%s has no subscriber %.200q", o.name, name)
	}
	if o.terms.Subscribers[i].Connections > 0 {
		return refusef("subscriber %q is connected", name)
	}
	if err := o.store(o.terms.Grants, slices.Delete(slices.Clone(o.terms.Subscribers), i, i+1)); err != nil {
		return o.hideDiskError(err)
	}
	return nil
}

// done advances the subscriber's position, but never beyond the results that it was sent.
func (f *feed) done(c Cursor) {
	o := f.stream
	o.mu.Lock()
	defer o.mu.Unlock()
	if row := min(c.Row, f.run.Resume()); c.ID == o.terms.ID && row > f.subscriber.Done {
		f.subscriber.Done, o.dirty = row, true
	}
}

// await answers a pull. It returns when there are results, when the subscriber's cursor has caught up with the stream, or
// after pollTimeout.
func (f *feed) await(ctx context.Context, limit int) (answer reply, err error) {
	waiting, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	for before := f.run.Resume(); ; {
		e, counts := f.stream.rowLog.extent(), query.Counts{}
		if f.run.Ready() == 0 && limit > 0 {
			if counts, err = f.advance(e); err != nil {
				return answer, f.stream.hideDiskError(err)
			}
		}
		if err := f.take(&answer, limit, counts); err != nil {
			return answer, err
		}
		switch {
		case len(answer.Rows) > 0 || limit <= 0 || waiting.Err() != nil:
			return answer, ctx.Err()
		case f.run.Ready() > 0:
			_ = clock.Wait(waiting, ratePause) // The next iteration notices a timeout.
		case f.next.row < e.end:
		case f.run.Resume() > before:
			return answer, nil
		default:
			select {
			case <-e.grown:
			case <-waiting.Done():
			}
		}
	}
}

// advance runs the next rows through the query.
func (f *feed) advance(e extent) (c query.Counts, err error) {
	if f.next.row < e.end {
		rows, next, at, err := f.stream.rowLog.read(f.next, e.end)
		if err != nil {
			return c, err
		}
		c = query.Counts{Shed: f.run.Feed(rows, e.end), Missed: next.row - f.next.row - int64(len(rows))}
		f.next = next
		f.run.Pass(next.row, at)
	}
	if f.next.row == e.end {
		f.run.Pass(e.end, e.now)
	}
	return c, nil
}

// take moves results into a reply, and is the only path by which rows reach a subscriber. It checks the grant under the
// lock that a revocation takes, so no row enters a reply after a revocation.
func (f *feed) take(answer *reply, limit int, c query.Counts) error {
	o := f.stream
	o.mu.Lock()
	defer o.mu.Unlock()
	now := time.Now()
	g, err := o.grantOf(f.subscriber.Site)
	switch {
	case err != nil:
		return err
	case o.closed:
		return errClosed
	case g != f.grant:
		// The subscriber reconnects, and its query is then checked against the new grant.
		return errors.New("the grant has changed")
	case g == nil || g.Rate == 0:
		answer.Rows = f.run.Take(limit, batchBytes)
	default:
		if g.limit == nil {
			g.limit = rate.NewLimiter(rate.Limit(g.Rate), g.Rate)
		}
		answer.Rows = f.run.Take(int(min(float64(limit), g.limit.TokensAt(now))), batchBytes)
		g.limit.ReserveN(now, len(answer.Rows))
	}
	c.Sent = int64(len(answer.Rows))
	answer.Counts.Add(c)
	f.subscriber.Add(c)
	o.terms.Counts.Add(c)
	o.dirty = o.dirty || c != query.Counts{}
	return nil
}
