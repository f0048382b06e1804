// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the dataflow over three sites in network namespaces, with a round trip of 100 ms between them.

package dataflow

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// spread is a job that was submitted in eu.
type spread struct {
	*job
	network *netns.Sites
	sites   map[string]*rig.Cluster
}

// startSites starts the sites and a variant of the job.
func startSites(t *testing.T, variant string, supervisors, more []string) *spread {
	t.Helper()
	s := startEmptySites(t, supervisors, more)
	s.job = submit(t, s.sites["eu"], "sums", variant)
	return s
}

// startEmptySites starts the sites. The power of us can be cut.
func startEmptySites(t *testing.T, supervisors, more []string) *spread {
	t.Helper()
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	s := &spread{network: netns.NewSites(t, 100*time.Millisecond, threeSites...), sites: map[string]*rig.Cluster{}}
	for _, name := range threeSites {
		s.sites[name] = rig.Start(t, rig.Options{
			Supervisors: supervisors, Power: name == "us", More: more, Adjust: func(o *gustcluster.Options) { s.network.Place(name, o) },
		})
		s.sites[name].Must(s.sites[name].StartDaemon(t.Context(), gustcluster.Gateway))
	}
	return s
}

// flows waits until the windows of all edges have advanced, which takes more than what may have been under way.
func (s *spread) flows() {
	s.t.Helper()
	for range 3 {
		s.progress()
	}
	s.shows("asia", "all edges connected", func(f *monitor.Flow) bool {
		return len(f.Dataflow.Crossings) >= 7 && !slices.ContainsFunc(f.Dataflow.Crossings, func(c monitor.Crossing) bool {
			return c.State != monitor.CrossingConnected || c.BacklogBytes == nil
		})
	})
}

// shows waits until the topology's page in a site satisfies a condition.
func (s *spread) shows(site, what string, holds func(*monitor.Flow) bool) {
	s.t.Helper()
	s.AwaitEvery(500*time.Millisecond, site+" to show "+what, func() bool {
		var f monitor.Flow
		err := s.sites[site].Ask(s.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) (err error) {
			f, err = monitor.GetFlow.Ask(ctx, nimbus.NimbusClient, monitor.Query{Name: s.name})
			return err
		})
		return err == nil && f.Dataflow != nil && holds(&f)
	})
}

// gust runs a command in a site, and returns its output.
func (s *spread) gust(site string, args ...string) (string, error) {
	cmd := exec.CommandContext(s.t.Context(), testbed.Gust(s.t), args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+s.sites[site].ClientConf())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// prints waits until a command in eu prints a text.
func (s *spread) prints(text string, args ...string) {
	s.t.Helper()
	s.AwaitEvery(time.Second, args[0]+" to print "+text, func() bool {
		out, err := s.gust("eu", args...)
		return err == nil && strings.Contains(out, text)
	})
}

func crossingOf(f *monitor.Flow, outbox string) (found monitor.Crossing) {
	for _, c := range f.Dataflow.Crossings {
		if c.Outbox == outbox {
			found = c
		}
	}
	return found
}

func hasBacklog(f *monitor.Flow) bool {
	c := crossingOf(f, "even.eu.outbox")
	return c.BacklogRecords != nil && *c.BacklogRecords > 0 && c.State == monitor.CrossingUnreachable
}

func TestSitesStayExactThroughFaults(t *testing.T) {
	s := startSites(t, "sites", []string{"one", "two", "three"}, nil)
	eu, us, asia := s.sites["eu"], s.sites["us"], s.sites["asia"]
	s.flows()

	t.Log("the link between eu and asia is cut")
	heal := s.network.CutLine("eu", "asia")
	s.shows("eu", "its backlog", hasBacklog)
	s.shows("asia", "that eu holds the windows back", func(f *monitor.Flow) bool {
		held := func(s monitor.Stage) bool { return s.ID == "even" && slices.Equal(s.HeldBySites, []string{"eu"}) }
		warned := func(p monitor.Problem) bool {
			return p.Kind == "edge-unreachable" && strings.Contains(p.Why, "site eu holds")
		}
		return slices.ContainsFunc(f.Dataflow.Stages, held) && slices.ContainsFunc(f.Problems, warned)
	})
	s.progress() // The windows in us go on.
	out, err := s.gust("us", "topology", s.name)
	s.Must(err)
	t.Log(out)
	heal()
	s.flows()

	t.Log("the gateway of asia loses its disk")
	s.Must(asia.Site.Kill(gustcluster.Gateway))
	s.Must(os.RemoveAll(filepath.Join(asia.LocalDir(gustcluster.Gateway), "gateway")))
	s.Must(asia.StartDaemon(t.Context(), gustcluster.Gateway))
	s.flows()

	t.Log("us loses its power, and not even the ends of its connections get out")
	heals := []func(){s.network.CutLine("us", "eu"), s.network.CutLine("us", "asia")}
	us.CutPower()
	s.Must(us.StartDaemon(t.Context(), gustcluster.Gateway))
	for _, heal := range heals {
		heal()
	}
	s.flows()

	t.Log("a sending and a receiving site each lose a machine")
	eu.AwaitReplicas()
	asia.AwaitReplicas()
	for _, site := range []*rig.Cluster{eu, asia} {
		site.Lose(site.WorkersNamed(s.name)[0].Supervisor)
	}
	s.flows()
	s.expectExact()
}

func TestSitesKeepUndeliveredRecordsOverAKill(t *testing.T) {
	ca := pkitest.New(t)
	conf := ca.Must(t, "worker", pkitest.Valid).Workers()
	conf[config.StormMessagingNettyAuthentication] = true
	s := startSites(t, "sites", []string{"one"}, pkitest.Lines(conf))
	if out, err := s.gust("eu", "slide", s.name, "long", "--to", "us"); err == nil || !strings.Contains(out, "cannot slide to another site") {
		t.Errorf("a slide: %v: %s", err, out)
	}

	t.Log("the tasks of the sending site move")
	out, err := s.gust("eu", "storm", "rebalance", s.name, "-n", "1", "-w", "0")
	if err != nil {
		t.Fatal(out, err)
	}
	s.Await("one worker", func() bool { return len(s.WorkersNamed(s.name)) == 1 })
	s.flows()

	asia := s.sites["asia"]
	s.Must(asia.Site.Kill(gustcluster.Gateway))
	s.shows("eu", "its backlog", hasBacklog)
	s.Kill(s.name)
	s.prints("from eu for even in asia", "events")
	s.Must(asia.StartDaemon(t.Context(), gustcluster.Gateway))
	s.awaitEnd()
	if err := s.submit("sites", "-c", "gust.state.standby=wait"); err == nil || !strings.Contains(err.Error(), "do not fail over") {
		t.Errorf("a standby for the state: %v", err)
	}
	s.Must(s.submit("sites"))
	s.flows()
	s.expectExact()

	t.Log("the source in us is removed")
	s.awaitEnd()
	s.Must(s.submit("sites-us-forgotten"))
	s.prints("even.us.inbox", "site", "ls")
	s.Kill(s.name)
	s.awaitEnd()
	s.Must(s.submit("sites-us-removed"))
	s.shows("asia", "the end of the remaining edges", func(f *monitor.Flow) bool {
		return len(f.Dataflow.Crossings) == 5 && len(f.Dataflow.Replicas) == 3 &&
			!slices.ContainsFunc(f.Dataflow.Replicas, func(r monitor.Replica) bool { return r.Phase != monitor.Ended })
	})
}

// awaitEnd waits until no site has the job or its workers.
func (s *spread) awaitEnd() {
	s.t.Helper()
	for _, site := range s.sites {
		s.AwaitEvery(100*time.Millisecond, "the job to end", func() bool {
			id, err := site.TopologyID(s.t.Context(), s.name)
			return err == nil && id == "" && len(site.WorkersNamed(s.name)) == 0
		})
	}
}
