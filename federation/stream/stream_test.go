// SPDX-License-Identifier: Apache-2.0

// This file publishes in one site and subscribes in another.

package stream

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component/componenttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestSubscribersGoOnAfterRestarts(t *testing.T) {
	eu, us := pair(t)
	eu.publish("notes", 0, 2, 0)
	named, fresh := us.subscribe("eu/notes", Subscription{Name: "audit"}), us.subscribe("eu/notes", Subscription{OnlyNew: true})
	_, err := fresh.Next(t.Context(), 0)
	testbed.Must(t, err)
	d := upTo(t, named, 2)
	same(t, d.Rows, "[[0] [1]]")
	named.Done = d.Cursor
	us.stop()
	eu.publish("notes", 2, 4, 0)
	us.start()
	same(t, upTo(t, named, 4).Rows, "[[2] [3]]")
	eu.restart()
	eu.publish("notes", 4, 5, 0)
	same(t, upTo(t, fresh, 5).Rows, "[[2] [3] [4]]")
	successor := us.subscribe("eu/notes", Subscription{Name: "audit", OnlyNew: true})
	same(t, upTo(t, successor, 5).Rows, "[[2] [3] [4]]")
	refused(t, us.Unsubscribe(t.Context(), "eu/notes", "audit"), "is connected")

	testbed.Must(t, eu.Remove(t.Context(), "notes"), eu.Create(t.Context(), "notes", notes()))
	eu.publish("notes", 7, 8, 0)
	awaitRefusal(t, successor, "is granted")
	testbed.Must(t, eu.Grant(t.Context(), "notes", query.Grant{Site: "us"}))
	same(t, upTo(t, successor, 1).Rows, "[[7]]")
}

func TestGrantsEndLiveSubscriptions(t *testing.T) {
	eu, us := pair(t)
	ctx := t.Context()
	testbed.Must(t, eu.Grant(ctx, "notes", query.Grant{Site: "us"}))
	eu.publish("notes", 0, 3, 0)
	plain := us.subscribe("eu/notes", Subscription{Fields: []string{"n"}})
	prying := us.subscribe("eu/notes", Subscription{Fields: []string{"n"}, Where: []string{"secret>a"}})
	for _, sub := range []*Subscriber{plain, prying} { // The owner has computed two more results for each.
		d, err := sub.Next(ctx, 1)
		testbed.Must(t, err)
		same(t, d.Rows, "[[0]]")
	}
	testbed.Must(t, eu.Grant(ctx, "notes", query.Grant{Site: "us", Fields: []string{"n"}}))
	awaitRefusal(t, prying, `no field "secret"`)
	same(t, upTo(t, plain, 3).Rows, "[[1] [2]]")

	testbed.Must(t, eu.Revoke(ctx, "notes", "us"))
	eu.publish("notes", 3, 4, 0)
	awaitRefusal(t, plain, "no stream eu/notes is granted to site us")
	eu.restart()
	awaitRefusal(t, plain, "is granted")

	testbed.Must(t, eu.Grant(ctx, "notes", query.Grant{Site: "us", Until: time.Now().Add(time.Hour).UnixMilli()}))
	same(t, upTo(t, plain, 4).Rows, "[[3]]")
	testbed.Must(t, eu.Grant(ctx, "notes", query.Grant{Site: "us", Until: time.Now().Add(time.Second).UnixMilli()}))
	awaitRefusal(t, plain, "is granted")
}

func TestARateIsForAllSubscriptionsOfASite(t *testing.T) {
	eu, us := pair(t)
	testbed.Must(t, eu.Grant(t.Context(), "notes", query.Grant{Site: "us", Rate: 100}))
	eu.publish("notes", 0, 100, 0)
	began := time.Now()
	for range 2 {
		same(t, upTo(t, us.subscribe("eu/notes", Subscription{}), 100).Counts, "{100 0 0}")
	}
	if took := time.Since(began); took < 990*time.Millisecond {
		t.Errorf("200 rows in %s", took)
	}
}

func TestWindowsCloseByTheClockAndShedRowsAreShown(t *testing.T) {
	eu, us := pair(t)
	d := notes()
	d.Shedding = query.Shedding{By: query.ShedPriority, Field: "n", Above: 3}
	testbed.Must(t, eu.Create(t.Context(), "alarms", d), eu.Grant(t.Context(), "alarms", query.Grant{Site: "us"}))
	eu.publish("alarms", 0, 100, 0)
	sums := query.Query{Fields: []string{"count()", "min(n)"}, Window: 200 * time.Millisecond}
	got := upTo(t, us.subscribe("eu/alarms", Subscription{Query: sums}), 100)
	same(t, []any{got.Rows, got.Counts}, "[[[3 97]] {1 97 0}]")
	eu.restart()
	nimbustest.Until(t, "the report", func() bool {
		streams, err := sitestore.New(eu.base.State).Streams(t.Context())
		return err == nil && len(streams) == 2 && streams[0].Counts == got.Counts
	})
}

func TestTheTailIsBounded(t *testing.T) {
	eu, us := pair(t)
	slow := us.subscribe("eu/notes", Subscription{})
	_, err := slow.Next(t.Context(), 0)
	testbed.Must(t, err)
	n, dir := 0, filepath.Join(eu.hub.cfg.Dir, "notes")
	nimbustest.Until(t, "the first file is gone", func() bool {
		eu.publish("notes", n, n+20, 10<<10)
		n += 20
		_, err := os.Stat(filepath.Join(dir, firstFile))
		return err != nil
	})
	eu.restart()
	d := upTo(t, slow, int64(n))
	if d.Sent < 100 || d.Sent > 140 || d.Sent+d.Missed != int64(n) || d.Rows[0][0] != d.Missed || eu.status().Retained != d.Sent {
		t.Errorf("of %d rows of 10 KB: %+v, the first %v", n, d.Counts, d.Rows[0])
	}
}

func TestBoltAcksWhatIsDurable(t *testing.T) {
	eu, _ := pair(t)
	b := componenttest.NewBolt(t, NewBolt("notes"), componenttest.Options{Conf: eu.conf})
	defer b.Close()
	in := b.Input("source", "secret", "other", "n")
	good, bad, lacking := in.Send("x", true, int32(1)), in.Send("x", true, 1.5), b.Input("source", "n").Send(1)
	same(t, []bool{good.Acked, bad.Failed, lacking.Failed}, "[false true true]")
	eu.restart()
	b.Flush()
	same(t, []any{good.Acked, upTo(t, eu.subscribe("notes", Subscription{}), 1).Rows}, "[true [[1 x]]]")

	late, other := in.Send("x", true, 2), notes()
	other.Schema[1].Name = "public"
	testbed.Must(t, eu.Remove(t.Context(), "notes"), eu.Create(t.Context(), "notes", other))
	same(t, b.Flush().Errors, "[publish on notes: notes was recreated with different fields]")
	same(t, []any{late.Failed, eu.status().Published}, "[true 0]")
}

func TestSpoutRepeatsWhatIsNotAcked(t *testing.T) {
	eu, us := pair(t)
	open := func() *componenttest.Spout {
		s := componenttest.NewSpout(t, NewSpout("eu/notes", Subscription{}), componenttest.Options{
			Conf: us.conf, Output: []string{"n"}, Component: "in", Task: 5, Tasks: map[int32]string{3: "other", 4: "in", 5: "in"}, Pipe: true,
		})
		t.Cleanup(func() { s.Close() })
		return s
	}
	s := open()
	emits := func(want string) []componenttest.Emitted {
		var step *componenttest.Step
		nimbustest.Until(t, want, func() bool { step = s.Next(); return len(step.Emitted) > 0 })
		same(t, step.Values(), want)
		return step.Emitted
	}
	eu.publish("notes", 0, 2, 0)
	first := emits("[[1]]")
	eu.publish("notes", 2, 6, 0)
	second := emits("[[3] [5]]")
	s.Ack(second[1].ID)
	s.Fail(second[0].ID)
	emits("[[3]]")
	s.Ack(first[0].ID)
	nimbustest.Until(t, "the owner knows", func() bool { return eu.status().Subscribers[0].Done > 0 })
	same(t, eu.status().Subscribers, "[{us top.in.2of2 2 1 {3 0 0}}]")
	s.Close()
	s = open()
	emits("[[3] [5]]")
	testbed.Must(t, eu.Revoke(t.Context(), "notes", "us"))
	nimbustest.Until(t, "the spout tells why", func() bool { return strings.Contains(fmt.Sprint(s.Next().Errors), "is granted") })
}
