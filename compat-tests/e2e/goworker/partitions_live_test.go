// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file breaks the links between two Nimbuses, ZooKeeper and three supervisors, under a bolt that acks only what it has committed.

//testrun:divide

package goworker

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// parted is a site in which each daemon has a network namespace. The test reaches them all, whatever is cut.
type parted struct {
	*rig
	site    *gustcluster.Site
	network *netns.Network
	state   *cluster.State
}

var partedSupervisors = []string{"one", "two", "three"}

func newParted(t *testing.T, conf ...string) *parted {
	t.Helper()
	program := buildProgram(t, "counting")
	network := netns.New(t, append([]string{gustcluster.ZooKeeper, gustcluster.Nimbus, "second"}, partedSupervisors...)...)
	hosts := network.Hosts
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	o := gustcluster.Options{
		Dir: dir, Slots: 2, JVMs: gustcluster.NoJVMs,
		Standbys: map[string]string{gustcluster.Nimbus: hosts[gustcluster.Nimbus], "second": hosts["second"]},
		More:     append(conf, "gust.worker.cds.enabled: false", "blacklist.scheduler.tolerance.count: 1000", gustcluster.ReplacesEarly),
	}
	network.Place(&o)
	s := gustcluster.Prepare(t, o)
	r := &rig{t: t, dir: dir, port: s.NimbusPort, out: t.TempDir(), seeds: []string{hosts[gustcluster.Nimbus], hosts["second"]}}
	t.Cleanup(func() { r.end(s.Stop) })
	testbed.Must(t, s.Start(t.Context()))
	state, err := s.State(t.Context())
	testbed.Must(t, err)
	t.Cleanup(state.Close)
	top := component.NewTopology(name).Workers(1).Ackers(1).MaxSpoutPending(60).MessageTimeout(5)
	top.Spout("numbers", func() component.Spout { return nil }).Output("number")
	top.Bolt("linked", func() component.Bolt { return nil }).Ticks(1).From("numbers").Shuffle().Output("number")
	code, err := top.Storm()
	testbed.Must(t, err)
	r.submitWith(code, top.Conf(), map[string]string{component.Binary: program})
	r.goesOn()
	return &parted{r, s, network, state}
}

// awaitCalm waits until a leader reports no problem of these kinds, and returns the topology.
func (p *parted) awaitCalm(kinds ...string) (f monitor.Flow) {
	p.t.Helper()
	var o monitor.Overview
	var err error
	explain := func() string { return fmt.Sprintf("%+v, %v\n%s", o, err, p.logs()) }
	testbed.Poll{Limit: patience, Every: 200 * time.Millisecond, Explain: explain}.Until(p.t, fmt.Sprint("no problem among ", kinds), func() bool {
		err = p.ask(func(ctx context.Context, n *leader.Nimbus) (err error) {
			if o, err = monitor.GetOverview.Ask(ctx, n.NimbusClient, monitor.Query{}); err == nil {
				f, err = monitor.GetFlow.Ask(ctx, n.NimbusClient, monitor.Query{Name: name})
			}
			return err
		})
		return err == nil && len(f.Slots) == 1 && !slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool { return slices.Contains(kinds, p.Kind) })
	})
	return f
}

// roles waits until the site is whole, and returns its daemons by the part that they play now.
func (p *parted) roles() map[string][]string {
	p.t.Helper()
	p.await("all daemons to be registered", func() bool {
		info, err := p.site.Info(p.t.Context())
		return err == nil && len(info.Nimbuses) == 2 && len(info.Supervisors) == len(partedSupervisors)
	})
	f := p.awaitCalm("supervisor-lost", "worker-dead", "state-recovering", "state-no-copy", "state-conflict")
	first, err := p.site.Leader(p.t.Context())
	testbed.Must(p.t, err)
	roles := map[string][]string{
		"zk": {gustcluster.ZooKeeper}, "leader": {first}, "all": partedSupervisors,
		"standby": slices.DeleteFunc(p.site.Nimbuses(), func(name string) bool { return name == first }),
	}
	for _, name := range partedSupervisors {
		role := "replicas"
		if netns.Name(name) == f.Slots[0].Host {
			role = "primary"
		}
		roles[role] = append(roles[role], name)
	}
	return roles
}

// keptEverything checks that the state counts each tuple that was acked, and that Nimbus has never given it up.
func (p *parted) keptEverything() {
	p.t.Helper()
	p.await("the state to count all acked tuples", func() bool {
		acked := p.count("ack")
		_, counted := p.counted("linked")
		return counted >= acked
	})
	events, err := p.state.Events(p.t.Context())
	testbed.Must(p.t, err)
	if at := slices.IndexFunc(events, func(e cluster.Event) bool { return e.Kind == cluster.StateLost }); at >= 0 {
		p.t.Fatal(events[at].Why)
	}
}

// subsets returns all but the empty one.
func subsets(links ...string) (all [][]string) {
	for _, link := range links {
		before := all
		all = append(all, []string{link})
		for _, set := range before {
			all = append(all, append(slices.Clone(set), link))
		}
	}
	return all
}

func TestPartialPartitions(t *testing.T) {
	// outlast is longer than a session and all timeouts that follow its end.
	const outlast = 9 * time.Second
	whole := newParted(t, "storm.zookeeper.session.timeout: 4000", "gust.nimbus.detection.timeout.secs: 2", "nimbus.task.timeout.secs: 5",
		"nimbus.task.launch.secs: 5", "supervisor.worker.heartbeats.max.timeout.secs: 5", "task.refresh.poll.secs: 2")
	cases := slices.Concat(
		subsets("leader-zk", "standby-zk", "leader-standby", "primary-zk", "primary-leader", "primary-standby"),
		subsets("leader-zk", "replicas-zk", "replicas-leader")[1:], subsets("leader-zk", "all-zk", "all-leader")[1:],
	)
	for i, links := range cases {
		passed := t.Run(fmt.Sprintf("%02d,%s", i, strings.Join(links, ",")), func(t *testing.T) {
			p := *whole
			p.rig = whole.in(t)
			roles := p.roles()
			var heals []func()
			for _, link := range links {
				one, other, _ := strings.Cut(link, "-")
				for _, a := range roles[one] {
					b := roles[other][0]
					heals = append(heals, p.network.CutFrom(a, p.network.Hosts[b]), p.network.CutFrom(b, p.network.Hosts[a]))
				}
			}
			cut := time.Now()
			p.await("the timeouts to pass", func() bool { return time.Since(cut) > outlast })
			p.goesOn()
			// A leader that reaches the supervisors must know that all is well.
			has := func(end string) bool {
				return slices.ContainsFunc(links, func(link string) bool { return strings.HasSuffix(link, end) })
			}
			stepsAside := has("all-leader") && !has("all-zk")
			if stepsAside || !has("leader-zk") && !has("-leader") || has("leader-zk") && !has("standby-zk") && !has("primary-standby") {
				p.awaitCalm("supervisor-lost", "worker-dead", "state-recovering")
			}
			for _, heal := range heals {
				heal()
			}
			p.roles()
			p.keptEverything()
		})
		if !passed {
			return
		}
	}
	whole.goesOn()
}

// The grace after a restart of the cluster is longer here than the test waits for the commits.
func TestTheLeaderIsLostWithAWorkersHost(t *testing.T) {
	p, began := newParted(t, "nimbus.task.timeout.secs: 50"), time.Now()
	p.await("the cluster to be older than the grace at the fail-over", func() bool { return time.Since(began) > 35*time.Second })
	roles := p.roles()
	p.network.Unplug(roles["leader"][0])
	p.network.Unplug(roles["primary"][0])
	lost := time.Now()
	p.goesOn()
	t.Logf("two commits have followed after %v", time.Since(lost))
	p.keptEverything()
}

// With the default timeouts, a lost machine is noticed long before the sessions of its daemons expire. That holds even if the standby
// has only just started, as when one machine after another is switched off.
func TestALostLeaderIsReplacedWhileItsSessionLasts(t *testing.T) {
	p := newParted(t)
	roles := p.roles()
	standby := roles["standby"][0]
	testbed.Must(t, p.site.Kill(standby))
	testbed.Must(t, p.site.StartDaemon(t.Context(), standby))
	p.await("the new standby to watch the leader", func() bool { return strings.Contains(p.site.Daemon(standby).Output(), "watching the port") })
	primary, err := p.site.SupervisorID(roles["primary"][0])
	testbed.Must(t, err)
	p.network.Unplug(roles["leader"][0])
	p.network.Unplug(roles["primary"][0])
	lost := time.Now()
	p.await("the verdict on the lost machine", func() bool { return len(p.eventsOf(cluster.SupervisorLost)) > 0 })
	if info, err := p.state.Supervisor(t.Context(), primary); err != nil || info == nil {
		t.Errorf("the verdict has waited %v, until the supervisor's session had expired: %v", time.Since(lost), err)
	}
	t.Logf("the verdict came after %v", time.Since(lost))
	p.goesOn()
	t.Logf("two commits have followed after %v", time.Since(lost))
	p.keptEverything()
}

// The lost supervisor is still registered, and has more free slots than any other.
func TestANewLeaderAssignsNothingToTheLostMachine(t *testing.T) {
	p := newParted(t)
	roles := p.roles()
	primary := roles["primary"][0]
	testbed.Must(t, p.site.Kill(primary))
	manyPorts := fmt.Sprintf("supervisor.slots.ports: [%d, 6701, 6702, 6703, 6704, 6705]", p.awaitCalm().Slots[0].Port)
	p.site.MoreOf = map[string][]string{primary: {manyPorts}}
	testbed.Must(t, p.site.WriteConfOf(primary))
	testbed.Must(t, p.site.StartDaemon(t.Context(), primary))
	p.goesOn()
	successor := p.site.Daemon(roles["standby"][0])
	p.await("the standby to watch the leader", func() bool { return strings.Contains(successor.Output(), "watching the port") })

	p.network.Unplug(roles["leader"][0])
	p.network.Unplug(primary)
	p.await("the verdict on the lost machine", func() bool { return len(p.eventsOf(cluster.SupervisorLost)) > 0 })
	p.goesOn()
	if got := strings.Count(successor.Output(), "topology assigned"); got != 1 {
		t.Errorf("the new leader has assigned the topology %d times, want once", got)
	}
}

// A process that gets no processor for seconds at a time is what an overloaded machine looks like from outside.
func TestStarvedDaemonsKeepTheirLeader(t *testing.T) {
	p := newParted(t)
	roles := p.roles()
	for _, daemon := range []string{roles["leader"][0], gustcluster.ZooKeeper, roles["standby"][0]} {
		pid := p.site.Daemon(daemon).PID()
		testbed.Must(t, syscall.Kill(pid, syscall.SIGSTOP))
		stopped := time.Now()
		p.await("longer than a lost machine is waited for", func() bool { return time.Since(stopped) > 9*time.Second })
		testbed.Must(t, syscall.Kill(pid, syscall.SIGCONT))
		p.goesOn()
	}
	if changes := p.eventsOf(cluster.NewLeader); len(changes) > 0 || p.roles()["leader"][0] != roles["leader"][0] {
		t.Errorf("the leader has changed: %+v", changes)
	}
}

func (p *parted) eventsOf(kind cluster.EventKind) []cluster.Event {
	p.t.Helper()
	events, err := p.state.Events(p.t.Context())
	testbed.Must(p.t, err)
	return slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Kind != kind })
}
