// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestStragglersAreMoved(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.StragglersEvery = time.Millisecond }})
	site.Supervisor(t, "sup-1", 6700, 6701)
	site.Supervisor(t, "sup-2", 6700)
	conf := config.Conf{config.TopologyWorkers: int64(2), config.TopologyAckerExecutors: int64(0), config.GustStragglerPolicy: "move"}
	id := nimbustest.Submit(t, site.Client(t), "wc", conf, nimbustest.WordCount(1, 1, 2))
	nodes := func() map[string]string {
		a, err := site.State.Assignment(t.Context(), id)
		if err != nil || a == nil {
			return nil
		}
		return a.NodeHost
	}
	nimbustest.Until(t, "both supervisors have work", func() bool { return len(nodes()) == 2 })
	site.Supervisor(t, "sup-3", 6700, 6701) // less loaded than sup-1
	uptime := int32(0)
	nimbustest.Until(t, "the worker leaves the slow machine", func() bool {
		uptime += 60
		tellStats(t, site, id, uptime, "sup-2")
		now := nodes()
		return len(now) == 2 && now["sup-1"] != "" && now["sup-3"] != ""
	})
	nimbustest.Until(t, "the site tells of the move", func() bool {
		events, err := site.State.Events(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range events {
			if e.Kind == cluster.ExecutorsMoved {
				from, to := e.Moves[0].From, e.Moves[0].To
				return e.Why == "their machine is slow" && from.Supervisor == "sup-2" && to.Supervisor == "sup-3" && e.Executors == e.Moves[0].Executors
			}
		}
		return false
	})
}

// spread is a word count on two supervisors. Its tasks: count 1 and 2, split 3, spout 4.
type spread struct {
	*nimbustest.Site
	t  *testing.T
	id string
}

func newSpread(t *testing.T, policy string, onGo ...string) spread {
	t.Helper()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.StragglersEvery = time.Millisecond }})
	site.Supervisor(t, "a", 1, 2)
	site.Supervisor(t, "b", 1, 2)
	s := spread{Site: site, t: t}
	s.awaitSupervisors(2)
	conf := config.Conf{config.TopologyWorkers: int64(2), config.TopologyAckerExecutors: int64(0), config.GustStragglerPolicy: policy}
	s.id = nimbustest.Submit(t, site.Client(t), "wc", conf, shells(nimbustest.WordCount(1, 1, 2), onGo...))
	nimbustest.Until(t, "both supervisors have work", func() bool { return s.slots() == "a1 b1 a1 b1" })
	// Nimbus stores an assignment before it puts it into its model, from which moves are planned.
	c := site.Client(t)
	nimbustest.Until(t, "Nimbus shows the workers", func() bool {
		summary, err := c.GetTopologySummary(t.Context(), s.id)
		return err == nil && summary.NumWorkers == 2
	})
	return s
}

func (s spread) awaitSupervisors(n int) {
	c := s.Client(s.t)
	nimbustest.Until(s.t, "the supervisors are known", func() bool {
		info, err := c.GetClusterInfo(s.t.Context())
		return err == nil && len(info.Supervisors) == n
	})
}

// slots names the slot of each task.
func (s spread) slots() string {
	a, err := s.State.Assignment(s.t.Context(), s.id)
	if err != nil || a == nil {
		return ""
	}
	slots := make([]string, 4)
	for e, at := range a.ExecutorNodePort {
		slots[e[0]-1] = fmt.Sprint(at.Node, at.Port[0])
	}
	return strings.Join(slots, " ")
}

func (s spread) move(r move.Request, want string) {
	s.t.Helper()
	r.Topology = "wc"
	if _, err := move.Ask(s.t.Context(), s.Client(s.t), r); err != nil || s.slots() != want {
		s.t.Fatalf("after %+v tasks are on %s, want %s: %v", r, s.slots(), want, err)
	}
}

func TestJavaMovesAsAWorker(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off")
	s.move(move.Request{Task: 1, To: "a"}, "a1 b1 a1 b1")
	s.move(move.Request{Component: "split"}, "b2 b1 b2 b1")
}

func TestGoBoltsMoveAlone(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off", "spout", "split", "count")
	s.Supervisor(t, "c", 1)
	s.awaitSupervisors(3)
	s.move(move.Request{Task: 1}, "c1 b1 a1 b1")
	s.move(move.Request{Task: 1, To: "b"}, "b1 b1 a1 b1") // its worker was surplus, so it joins another
	s.move(move.Request{Task: 3, To: "b"}, "b1 b1 b2 b1") // this worker is not, so it gets a free slot
	s.move(move.Request{Component: "spout", To: "a"}, "a1 a1 b2 a1")
	s.move(move.Request{Component: "count", To: "b"}, "b2 b2 b2 a1")
}

func TestGoStragglerMovesAlone(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "move", "spout", "split", "count")
	uptime := int32(0)
	nimbustest.Until(t, "the slow task joins the other worker", func() bool {
		uptime += 60
		tellStats(t, s.Site, s.id, uptime, "b")
		return s.slots() == "a1 a1 a1 b1"
	})
	// The supervisor has no stragglers any more, but still counts as slow.
	if _, err := move.Ask(t.Context(), s.Client(t), move.Request{Topology: "wc", Task: 1}); err == nil || !strings.Contains(err.Error(), "no other supervisor") {
		t.Errorf("a move to the slow machine: %v", err)
	}
}

func TestBadMovesAreRefused(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off")
	c := s.Client(t).Client_()
	for request, want := range map[string]string{
		`{"topology":"other","task":1}`:                  "other is not alive",
		`{"topology":"wc","task":5}`:                     "has no task 5",
		`{"topology":"wc"}`:                              "has no task 0",
		`{"topology":"wc","component":"x"}`:              `runs no component "x"`,
		`{"topology":"wc","component":"count","task":1}`: "either",
		`{"topology":"wc","task":1,"to":"../x"}`:         "no supervisor",
		`{"topology":"wc","task":1,"dry":true}`:          "unknown field",
		`{"topology":"wc","task":99999999999}`:           "read the request",
		`{"topology":"wc","ta`:                           "read the request",
		"\x00\x01":                                       "read the request",
		strings.Repeat("[", 1<<19):                       "4096 are allowed",
	} {
		var answer storm.NimbusGetTopologyConfResult
		_, err := c.Call(t.Context(), "gustMove1", &storm.NimbusGetTopologyConfArgs{ID: request}, &answer)
		if err != nil || answer.E == nil || !strings.Contains(answer.E.Msg, want) {
			t.Errorf("%.60s: %v, %v; want %q", request, answer.E, err, want)
		}
	}
	if got := s.slots(); got != "a1 b1 a1 b1" {
		t.Errorf("tasks are on %s", got)
	}
}
