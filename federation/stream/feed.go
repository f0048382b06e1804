// SPDX-License-Identifier: Apache-2.0

// This file serves a subscriber where the stream is.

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
	"github.com/gust-stream/gust/internal/clock"
)

const (
	// mostSubscribers bounds those of one site to one stream; each connection counts, and each name that has none.
	mostSubscribers = 64
	maxName         = 200
	// ratePause is the rest of a subscription whose rate is used up.
	ratePause = 50 * time.Millisecond
)

// feed is one connection of a subscriber.
type feed struct {
	stream     *owned
	grant      *grant
	subscriber *query.Subscriber // guarded by the stream's mu
	run        *query.Run
	next       mark
}

func (o *owned) feed(ctx context.Context, l *line, site string, r request) error {
	f, err := o.admit(site, r.Subscription, r.From)
	if err != nil {
		return err
	}
	defer f.leave()
	for answer := (reply{Schema: f.run.Schema}); ; {
		answer.Cursor, answer.End = Cursor{o.terms.ID, f.run.Resume()}, o.tail.extent().end
		var p pull
		if err := l.ask(answer, &p); err != nil {
			return err
		}
		f.done(p.Done)
		if answer, err = f.await(ctx, min(p.Most, batchRows)); err != nil {
			return err
		}
	}
}

// broken logs a fault of the disk and stands in for it: files and fields are not a subscriber's business.
func (o *owned) broken(err error) error {
	if errors.Is(err, errClosed) {
		return err
	}
	o.tail.log.Error("subscriber is not served", zap.Error(err))
	return errors.New("the owner of " + o.name + " has trouble with its disk")
}

func (o *owned) admit(site string, s Subscription, from Cursor) (*feed, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	g, err := o.grantOf(site)
	if err != nil {
		return nil, err
	}
	if len(s.Name) > maxName || strings.ContainsFunc(s.Name, unprintable) {
		return nil, refusef("a subscriber's name has up to %d bytes that can be printed", maxName)
	}
	f, e, taken := &feed{stream: o, grant: g}, o.tail.extent(), 0
	for _, other := range o.terms.Subscribers {
		if other.Site == site && other.Name == s.Name && s.Name != "" {
			f.subscriber, taken = other, taken+other.Connections
		} else if other.Site == site {
			taken += max(other.Connections, 1)
		}
	}
	switch {
	case taken >= mostSubscribers:
		return nil, refusef("site %s has %d subscribers of %s already; gust stream unsubscribe removes one", site, taken, o.name)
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
		} else if err := o.store(o.terms.Grants, all); err != nil { // now: after a crash, "only new" would be a later row
			return nil, o.broken(err)
		}
	}
	f.subscriber.Connections++
	return f, nil
}

func (f *feed) leave() {
	o := f.stream
	o.mu.Lock()
	defer o.mu.Unlock()
	if f.subscriber.Connections--; f.subscriber.Name == "" {
		o.terms.Subscribers = slices.DeleteFunc(o.terms.Subscribers, func(s *query.Subscriber) bool { return s == f.subscriber })
	}
}

// unsubscribe forgets a subscriber of a site. The owner may name those of others, as site/name.
func (o *owned) unsubscribe(site, name string) error {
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
		return o.broken(err)
	}
	return nil
}

func (f *feed) done(c Cursor) {
	o := f.stream
	o.mu.Lock()
	defer o.mu.Unlock()
	if row := min(c.Row, f.run.Resume()); c.ID == o.terms.ID && row > f.subscriber.Done {
		f.subscriber.Done, o.dirty = row, true
	}
}

// await answers a pull: with rows, when the subscriber has caught up, or after quiet.
func (f *feed) await(ctx context.Context, most int) (answer reply, err error) {
	waiting, cancel := context.WithTimeout(ctx, quiet)
	defer cancel()
	for before := f.run.Resume(); ; {
		e, counts := f.stream.tail.extent(), query.Counts{}
		if f.run.Ready() == 0 && most > 0 {
			if counts, err = f.advance(e); err != nil {
				return answer, f.stream.broken(err)
			}
		}
		if err := f.take(&answer, most, counts); err != nil {
			return answer, err
		}
		switch {
		case len(answer.Rows) > 0 || most <= 0 || waiting.Err() != nil:
			return answer, ctx.Err()
		case f.run.Ready() > 0:
			_ = clock.Wait(waiting, ratePause) // the next round sees an end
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

// advance takes the next rows through the query.
func (f *feed) advance(e extent) (c query.Counts, err error) {
	if f.next.row < e.end {
		rows, next, at, err := f.stream.tail.read(f.next, e.end)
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

// take is the only way of rows to a subscriber. It holds the lock that a revocation takes, so none is let out after one.
func (f *feed) take(answer *reply, most int, c query.Counts) error {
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
		return errors.New("the grant has changed") // the subscriber comes again, and its query is held against the new one
	case g == nil || g.Rate == 0:
		answer.Rows = f.run.Take(most, batchBytes)
	default:
		if g.limit == nil {
			g.limit = rate.NewLimiter(rate.Limit(g.Rate), g.Rate)
		}
		answer.Rows = f.run.Take(int(min(float64(most), g.limit.TokensAt(now))), batchBytes)
		g.limit.ReserveN(now, len(answer.Rows))
	}
	c.Sent = int64(len(answer.Rows))
	answer.Counts.Add(c)
	f.subscriber.Add(c)
	o.terms.Counts.Add(c)
	o.dirty = o.dirty || c != query.Counts{}
	return nil
}
