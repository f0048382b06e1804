// SPDX-License-Identifier: Apache-2.0

// This file streams server-sent events that tell a page what to fetch again.
//
// Nothing is queued for anybody: each stream compares the marks that it saw last with the newest, which a user's streams share. So a reader that
// falls behind gets fewer events, and without a stream nothing runs.

package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// maxStreams is a quarter of the connections that the server takes.
	maxStreams = 64
	// streamAge is how long a stream lasts; the next one has its login and its rights checked again.
	streamAge = 10 * time.Minute
	pollEvery = time.Second
	// stillEvery is how long a stream may be without a write, which finds dead readers and keeps proxies from closing it.
	stillEvery = 15 * time.Second
)

// poller has what the streams share.
type poller struct {
	streams chan struct{}   // has a mark for each
	turn    chan struct{}   // has a mark while last is used
	last    map[string]poll // by the user for whom Nimbus was asked
}

func newPoller() poller {
	return poller{streams: make(chan struct{}, maxStreams), turn: make(chan struct{}, 1), last: map[string]poll{}}
}

// poll is what Nimbus answered at a time. It is never changed.
type poll struct {
	monitor.Marks
	err  error
	time time.Time
}

// unknown says that Nimbus has no such call.
func (p poll) unknown() bool {
	if p.err == nil {
		return false
	}
	status, _ := faultOf(p.err, "")
	return status == http.StatusNotImplemented
}

// poll asks Nimbus unless another stream of the same user just has. It is not ok once ctx has ended.
func (s *Server) poll(ctx context.Context) (p poll, ok bool) {
	select {
	case s.poller.turn <- struct{}{}:
		defer func() { <-s.poller.turn }()
	case <-ctx.Done():
		return p, false
	}
	user := s.pool.user(ctx)
	maps.DeleteFunc(s.poller.last, func(_ string, old poll) bool { return time.Since(old.time) >= pollEvery })
	if _, fresh := s.poller.last[user]; !fresh {
		limited, cancel := context.WithTimeout(ctx, s.cfg.HTTP.Timeout)
		defer cancel()
		if p.Marks, p.err = monitor.GetMarks.Ask(limited, s.nimbus(), monitor.Query{}); ctx.Err() != nil {
			return p, false
		}
		p.time = time.Now()
		s.poller.last[user] = p
	}
	return s.poller.last[user], true
}

func (s *Server) live(w http.ResponseWriter, r *http.Request) {
	select {
	case s.poller.streams <- struct{}{}:
		defer func() { <-s.poller.streams }()
	default:
		w.Header().Set("Retry-After", "10")
		fail(w, r, refuse(http.StatusServiceUnavailable, "%d event streams are already open; poll the other routes instead", maxStreams))
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), streamAge)
	defer cancel()
	now, ok := s.poll(ctx)
	if now.unknown() {
		fail(w, r, now.err)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-cache, no-store")
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
	out, text, wrote := httpd.Flowing(w, s.cfg.HTTP.Timeout), []byte("retry: 2000\n\n"), time.Now()
	st := stream{only: r.PathValue("id"), rights: func() func(string) bool { return s.seen(ctx) }}
	for ok && r.Method != http.MethodHead {
		if text = st.news(text, now); len(text) == 0 && time.Since(wrote) >= stillEvery {
			text = append(text, ":\n\n"...)
		}
		if len(text) > 0 {
			if _, err := out.Write(text); err != nil {
				return // the reader is gone or too slow
			}
			text, wrote = text[:0], time.Now()
		}
		_ = clock.Wait(ctx, time.Until(now.time.Add(pollEvery))) // poll sees the end of ctx
		now, ok = s.poll(ctx)
		ok = ok && ctx.Err() == nil && !now.unknown() // an open stream would pass for one without news
	}
}

// stream is what one reader has been told.
type stream struct {
	// only is the id of the topology that it is about, or "".
	only string
	last poll
	// rights gives seen. That remembers its answers, so it is rebuilt when Nimbus returns.
	rights func() func(id string) bool
	seen   func(id string) bool
}

// news appends the events that lead from the last poll to this one.
func (st *stream) news(text []byte, now poll) []byte {
	was := st.last
	st.last = now
	switch {
	case now.err != nil && was.err == nil:
		return event(text, "nimbus", object{"up": false, "why": now.err.Error()})
	case now.err != nil:
		return text
	case was.err != nil || was.Nimbus != now.Nimbus:
		st.seen = st.rights()
		return event(text, "nimbus", object{"up": true})
	}
	anybody := func(string) bool { return true } // who may see the cluster may list its topologies
	text = st.changes(text, "status", was, func(m monitor.Mark) uint32 { return m.Status }, anybody)
	text = st.changes(text, "stats", was, func(m monitor.Mark) uint32 { return m.Stats }, st.seen)
	text = st.changes(text, "problems", was, func(m monitor.Mark) uint32 { return m.Problems }, st.seen)
	if was.Events != now.Events {
		text = event(text, "events", object{})
	}
	return text
}

// changes appends an event with the topologies that have another mark than they had, if any has or the site does.
func (st *stream) changes(text []byte, name string, was poll, mark func(monitor.Mark) uint32, seen func(id string) bool) []byte {
	changed := map[string]bool{}
	for _, marks := range []map[string]monitor.Mark{was.Topologies, st.last.Topologies} {
		for id := range marks {
			if (st.only == "" || id == st.only) && mark(was.Topologies[id]) != mark(st.last.Topologies[id]) && (id == "" || seen(id)) {
				changed[id] = true
			}
		}
	}
	if len(changed) == 0 {
		return text
	}
	delete(changed, "")
	return event(text, name, object{"topologies": append([]string{}, slices.Sorted(maps.Keys(changed))...)})
}

func event(text []byte, name string, data object) []byte {
	line, _ := json.Marshal(data) // strings and booleans; their line breaks are escaped
	return fmt.Appendf(text, "event: %s\ndata: %s\n\n", name, line)
}
