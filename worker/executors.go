// SPDX-License-Identifier: Apache-2.0

package worker

// This file makes the engine that runs executors, and ties it to the links to other workers.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/messaging/link"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/executor"
	"github.com/gust-stream/gust/worker/grouping"
)

// Executors makes engines that run executors. Components that registry has are linked into this program, all others are child
// processes; a nil registry has none.
func Executors(registry component.Registry) Factory {
	return func(s Setup) (Engine, error) { return newNode(s, registry) }
}

// node is an engine with its links to other workers.
type node struct {
	*executor.Engine
	setup  Setup
	server *link.Server
	peers  *peers
	guard  workerauth.Guard
	member *member
	// dropped counts the tuples that were dropped while their worker was away.
	dropped executor.Tally
	// kept counts the bytes that all links keep for such workers.
	kept atomic.Int64
	// executors are those of now.
	executors []Executor
}

func newNode(s Setup, registry component.Registry) (*node, error) {
	guard, err := workerauth.New(s.Conf)
	if err != nil {
		return nil, err
	}
	n := &node{setup: s, executors: s.Executors, guard: guard, member: newMember()}
	sources := sourcesOf(s.Topology, s.Tasks)
	n.peers = newPeers(func(addr string) peer { return n.dial(addr, sources) }, s.Log)
	n.peers.changed = n.member.disrupt
	n.member.peers = n.peers
	greeting := inquiry.Greeting{Member: n.member.id, Topology: inquiry.Checksum(s.TopologyID)}
	n.server = link.NewServer(link.ServerConfig{
		Worker: net.JoinHostPort(s.Host, strconv.Itoa(s.Port)) + greeting.String(), Note: n.member.receive, Tasks: tasksOf(s.Executors), Sources: sources, Log: s.Log,
		Deliver: func(batch []tuple.Message) { n.Deliver(batch) },
		Refused: func(m tuple.Message, err error) { n.refuse(m.Task, m.Tuple, err) },
		Load:    func() map[int32]float64 { return n.Load() },
		Names:   classNames(s), MaxExpanded: topology.DecompressionLimit(s.Conf, s.Topology), Secure: guard.Server,
	})
	n.Engine, err = executor.New(executor.Config{
		TopologyID: s.TopologyID, Host: s.Host, Port: s.Port, Conf: s.Conf, Topology: s.Topology, Tasks: s.Tasks, Executors: s.Executors,
		Registry: registry, Credentials: s.Credentials, Resources: s.Resources, Pids: s.Pids, Report: s.Report, Log: s.Log, ComponentLog: s.ComponentLog,
		LocalDir: s.LocalDir, Events: s.Events, Metrics: s.Metrics, Moved: s.Moved, Taps: s.Taps,
		Remote: n.peers, Mesh: n.member, Sources: sources.Of, Blocked: n.server.SetBlocked, Drain: drain(s.TimeToEnd()), KillWait: s.KillGrace,
	})
	n.member.engine = n.Engine
	return n, err
}

// classNames returns the classes that the topology's Java workers register with Kryo.
func classNames(s Setup) kryo.Names {
	classes := slices.Collect(maps.Keys(s.Conf.Map(config.TopologyKryoRegister)))
	if stormversion.Parse(topology.StormVersion(s.Conf, s.Topology)).Major >= 3 {
		return kryo.RegisteredInStorm3(classes)
	}
	return kryo.Registered(classes)
}

// drain is how long tuples under way are waited for at the end: a third of what the whole end may take.
func drain(timeToEnd time.Duration) time.Duration { return timeToEnd / 3 }

// firstWait is the pause after the first attempt to connect, which doubles. It is below storm.messaging.netty.min_wait_ms: workers that start
// together miss each other by milliseconds, and no spout opens before all are connected.
const firstWait = 10 * time.Millisecond

// awayPatience is how long tuples are kept for a worker that is away. After it they are dropped, so that the rest of the topology goes on.
const awayPatience = time.Minute

// dial makes the link to an address; "" is this worker.
func (n *node) dial(addr string, sources *frame.Sources) peer {
	if addr == "" {
		return loopback{n.Engine}
	}
	var dial func(context.Context, string) (net.Conn, error)
	if addr == nowhere {
		dial = dialNowhere
	}
	return link.NewClient(link.ClientConfig{
		Address: addr, Sources: sources, Log: n.setup.Log, Secure: n.guard.Client, Dial: dial, TopologyID: n.setup.TopologyID,
		Patience: awayPatience, Timeout: n.Timeout(), Ackers: n.Ackers(), Ended: n.member.disrupt, Dropped: n.dropped.Add,
		Kept: &n.kept, IsPlanned: n.IsInOperation,
		Notify:  n.notice,
		Refused: func(m tuple.Message, err error) { n.refuse(m.Tuple.Task, m.Tuple, err) },
		MinWait: firstWait, MaxWait: time.Duration(n.setup.Conf.Int(config.StormMessagingNettyMaxWaitMs, 1000)) * time.Millisecond,
	})
}

func dialNowhere(ctx context.Context, _ string) (net.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// Delivery returns what the worker reports of its links.
func (n *node) Delivery() monitor.Delivery {
	d := n.Losses()
	d.Inquires = true
	d.Dropped, d.DroppedAgoSecs = n.dropped.Read()
	return d
}

// refuse fails the trees of a tuple that a link could not write, read or keep, in the name of the task here that sent it or was to get it.
func (n *node) refuse(task int32, t *tuple.Tuple, err error) {
	var anchors []tuple.Anchor
	if t.Tracked() {
		anchors = append([]tuple.Anchor{t.Anchor}, t.More...)
	}
	if !errors.Is(err, link.ErrFull) {
		err = fmt.Errorf("%w; %s: java keeps the component on a Java worker", err, config.GustTopologyWorkerEngine)
	}
	n.Refuse(task, anchors, err)
}

// notice has everybody look again who may have waited for a link.
func (n *node) notice() {
	n.peers.notice()
	n.member.look()
	n.Wake()
}

// sourcesOf says who sends on which streams, the system's own task included.
func sourcesOf(t *storm.StormTopology, tasks topology.Tasks) *frame.Sources {
	streams := map[string]map[string][]string{}
	add := func(id string, c *storm.ComponentCommon) {
		streams[id] = map[string][]string{}
		for name, info := range c.Streams {
			streams[id][name] = info.OutputFields
		}
	}
	for id, s := range t.Spouts {
		add(id, s.Common)
	}
	for id, b := range t.Bolts {
		add(id, b.Common)
	}
	components := tasks.Map()
	components[tuple.SystemTask] = topology.SystemID
	return frame.NewSources(components, streams)
}

func tasksOf(executors []Executor) (tasks []int32) {
	for _, e := range executors {
		for task := e[0]; task <= e[1]; task++ {
			tasks = append(tasks, task)
		}
	}
	return tasks
}

// SetPeers makes links to where the tasks of others are.
func (n *node) SetPeers(peers map[int32]Peer) {
	places := &grouping.Places{Here: grouping.Place{Node: n.setup.Node, Port: int32(n.setup.Port)}, Tasks: map[int32]grouping.Place{}}
	for task, p := range peers {
		places.Tasks[task] = grouping.Place{Node: p.Node, Port: p.Port}
	}
	routes := map[int32]Peer{}
	maps.Copy(routes, peers)
	for _, task := range tasksOf(n.executors) {
		places.Tasks[task], routes[task] = places.Here, Peer{}
	}
	n.SetPlaces(places)
	n.peers.set(routes)
	n.Wake() // the link that somebody waits for may be another one now
}

// Connected is closed once every peer was connected once.
func (n *node) Connected() <-chan struct{} { return n.peers.connected }

// Run runs the executors until ctx ends, and the links as long as they do.
func (n *node) Run(ctx context.Context) error {
	listener, err := n.setup.Listen(ctx)
	if err != nil {
		return err
	}
	ctx, end := context.WithCancel(ctx)
	defer end()
	beside, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	served := make(chan error, 1)
	go func() {
		defer end()
		served <- n.server.Run(beside, listener)
	}()
	var linked sync.WaitGroup
	linking, unlink := context.WithCancel(beside)
	linked.Go(func() { n.peers.run(linking) })
	linked.Go(func() { n.member.run(linking) })
	err = n.Engine.Run(ctx)
	unlink()
	linked.Wait()
	stop() // The other workers take the end of their connections to mean that this one forwards nothing more.
	if served := <-served; served != nil && !errors.Is(served, context.Canceled) {
		err = errors.Join(err, fmt.Errorf("serve other workers: %w", served))
	}
	return err
}

// Listen opens the port for other workers.
func (s *Setup) Listen(ctx context.Context) (net.Listener, error) {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", listenAddr(s.Bind, s.Host, s.Port))
	if err != nil {
		return nil, fmt.Errorf("listen for other workers: %w", err)
	}
	if config.WorkersLogIn(s.Conf) {
		return ln, nil
	}
	return trust.NewGate(s.Trusted, s.Log).Guard(ln), nil
}

// listenAddr is where a worker listens: at its supervisor's address. If that is every one, a host that is known by a loopback name only keeps to it.
func listenAddr(bind, host string, port int) string {
	if bind != "" && !net.ParseIP(bind).IsUnspecified() {
		return net.JoinHostPort(bind, strconv.Itoa(port))
	}
	if !trust.IsLoopback(host) {
		host = ""
	}
	return net.JoinHostPort(host, strconv.Itoa(port))
}
