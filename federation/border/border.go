// SPDX-License-Identifier: Apache-2.0

// This file defines Border, with its configuration, start and stop.

package border

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/messaging/frame"
)

const (
	// tick is the interval at which timers are checked. retryPause is the wait before another attempt to reach a worker or
	// a site.
	tick       = 100 * time.Millisecond
	retryPause = 200 * time.Millisecond
	// dialTimeout limits an attempt to connect to a worker. It is short, because the next attempt may find the worker's host name at
	// another address.
	dialTimeout = 5 * time.Second
	// ioTimeout limits a write, and the wait for the rest of a frame.
	ioTimeout = time.Minute
	// maxStatus limits the size in bytes of a worker's frame that is not a tuple, such as a back-pressure status. maxIdleConns limits the
	// connections to one of the border's ports that have not sent a tuple yet.
	maxStatus    = 1 << 20
	maxIdleConns = 512
)

// Config holds the settings of a Border.
type Config struct {
	// Site is the name of the local site.
	Site string
	// Span is the multi-site topology, with the placement that this Border serves.
	Span multisite.Record
	// Bind is the address on which the ports listen. The empty string means all addresses.
	Bind string
	// Trusted has the other hosts that may use the ports if the topology's workers have no login.
	Trusted trust.Networks
	// Dir holds the channels' buffers, and the caller must keep other processes out of it. The directories of earlier versions lie beside
	// it, named by their topology ids. Buffer is the size in bytes of the undelivered tuples above which a channel's buffer is full, which
	// causes back-pressure or shedding (fill.go).
	Dir    string
	Buffer int64
	// Adopts enables Adopt, by which the Border takes over the tuples that a formerly active gateway of this site still has on its disk.
	Adopts bool
	// Mirrors copies the buffers to the site's standby gateways. It may be nil.
	Mirrors *mirror.Set
	// Ledger keeps which incoming tuples have been delivered, so that the site's next gateway does not repeat them. It may be nil.
	Ledger Ledger
	// Open opens a stream to the Receive method of another site's Border. The stream ends with ctx. Open also returns the
	// position from which the receiver wants batches.
	Open func(ctx context.Context, site string, hello Hello) (conn net.Conn, from uint64, err error)
	// Congested reports whether a reachable member has a full buffer on a cycle of bolts (multisite.Flow.Congested). The Border then
	// withholds the acks of the spouts that feed cycles, to prevent a deadlock. It may be nil.
	Congested func() bool
	// LacksClocks reports whether a member is known to send no clocks for this topology, as with gust 0.5.0 and earlier, so that no merge
	// waits for them. It may be nil.
	LacksClocks func(site string) bool
	// Guard returns the functions that authenticate or encrypt the connections to and from workers. Run calls it before it
	// opens a port. Guard and both functions may be nil.
	Guard func(ctx context.Context) (client, server func(net.Conn) (net.Conn, error), err error)
}

// Border carries the tuples of one topology for as long as its tasks stay in the same sites. Its methods may be called from
// any goroutine.
type Border struct {
	cfg        Config
	version    string // the routing version, on which both ends of a channel must agree
	log        *zap.Logger
	warnings   rate.Sometimes
	tasks      *tasks
	budget     *frame.Budget            // limits the memory for partly received frames from workers
	budgets    map[string]*frame.Budget // limits the memory for partly received batches, by sending site
	began      time.Time
	pressure   pressure
	searches   searches
	ledger     ledgerWriter
	cycleRoles map[int32]cycleRole
	mixing     map[int32]bool // the result of mixingBolts
	ordering   *ordering      // this site's merges and ordered channels; mu guards ordering.merges
	congested  atomic.Bool    // a buffer on a cycle of bolts is full in some site, so the spouts that feed cycles get no acks
	inactive   atomic.Bool    // the topology's spouts are deactivated, so the tuples that merges have delivered do not time out
	rebalances atomic.Bool    // a rebalance has paused this site's spouts, which the other sites do at other times
	assigned   signal
	ended      chan struct{}
	goroutines sync.WaitGroup          // the goroutines that Run waits for
	stop       context.CancelCauseFunc // cancels Run's context, which ends Run
	adoptions  chan adoption
	resumed    atomic.Bool // set once the buffers on the disk are open
	earlier    []*earlierVersion
	inherited  []*workerConn // the workers' connections that the previous Border has handed over, until Run serves them
	// wasInterrupted says that a worker was lost or the spouts were activated, until takeInterruption has seen it.
	wasInterrupted atomic.Bool
	// shedWords has the end of the greeting of each site's port, which names the tasks whose tuples may be shed.
	shedWords map[string]string
	// isRestart says that this version of the topology has run in this gateway before. It is set before any buffer is opened.
	isRestart bool
	// secureClient and secureServer authenticate or encrypt the connections to and from workers, and may be nil. Run gets them from
	// Config.Guard before it starts any goroutine.
	secureClient, secureServer func(net.Conn) (net.Conn, error)

	queuesMu   sync.Mutex // guards queues, unbuffered and stranded
	queues     map[channel]*outboundQueue
	unbuffered map[channel]unbuffered
	stranded   []stranded

	// mu guards the fields below. It is taken once for each batch and never together with an outbound queue's lock. No code
	// blocks while holding it.
	mu           sync.Mutex
	receivers    map[channel]*receiver
	trees        *trees
	queueReports *queueReports
	senders      map[*workerConn]bool // worker connections that have sent a tuple, which Retire hands to the next Border
	addresses    map[int32]string     // host:port of each local task, from the assignment
	workers      map[string]*worker   // connections to the local workers by address, each added with its first back-pressure status
	routes       []route              // the local worker that gets each task's tuples, by task id
	unconfirmed  []int32              // ackers that have not answered the probe; deliveries wait for them
	probe        int64                // root id of the current probe
	membership   membership
	lost         *lostTuples
	deferredAcks []anchor            // anchors of checkpoint tuples, to be acked once their acker can be reached
	disorderedAt map[int32]time.Time // when each bolt, by its first task, last got a backlog out of order
	listeners    []net.Listener
	isLeaving    bool // the gateway is stopping, so nothing is delivered any more
}

// New returns a Border. It opens and starts nothing.
func New(cfg Config, log *zap.Logger) *Border {
	plan := cfg.Span.Plan
	b := &Border{
		cfg:        cfg,
		version:    plan.Placement.Routes(),
		log:        log.With(zap.String("topology_id", cfg.Span.ID)),
		warnings:   rate.Sometimes{First: 10, Interval: 10 * time.Second},
		tasks:      tasksOf(plan),
		began:      time.Now(),
		cycleRoles: cycleRolesOf(cfg.Span),
		ordering:   orderingOf(cfg.Span, cfg.Site),
		budget:     frame.NewBudget(8 * maxTuple),
		budgets:    map[string]*frame.Budget{},
		assigned:   newSignal(),
		ended:      make(chan struct{}),
		adoptions:  make(chan adoption),
		pressure:   pressure{full: map[channel]int{}, changed: make(chan struct{})},
		queues:     map[channel]*outboundQueue{},
		unbuffered: map[channel]unbuffered{},
		receivers:  map[channel]*receiver{},
		workers:    map[string]*worker{},
		senders:    map[*workerConn]bool{},
	}
	b.ledger.isRead = make(chan struct{})
	b.mixing = mixingBolts(cfg.Span)
	b.disorderedAt = map[int32]time.Time{}
	b.earlier = earlierVersionsOf(b)
	b.routes = make([]route, len(b.tasks.all))
	b.trees = newTrees(len(b.tasks.all), time.Duration(plan.TimeoutSecs)*time.Second, plan.Pending)
	b.tasks.here = cfg.Site
	b.tasks.addDetours(cfg.Site, cfg.Span.Windows.Detours)
	b.shedWords = shedWordsOf(cfg)
	b.ordering.listTasks(b.tasks)
	b.ordering.raiseLimits(b.tasks.all, b.trees.lanes)
	b.queueReports = newQueueReports(cfg.Span)
	b.trees.failures = uint16(min(plan.Failures, math.MaxUint16))
	for _, site := range plan.Placement.Members {
		b.budgets[site] = frame.NewBudget(4 * maxBatch)
	}
	b.membership = newMembership()
	b.lost = newLostTuples(b)
	b.reprobeLocked()
	return b
}

// Run opens the buffers and ports, and serves until ctx ends or a buffer or a port fails. It may be called only once.
func (b *Border) Run(ctx context.Context) error {
	defer close(b.ended)
	ctx, b.stop = context.WithCancelCause(ctx)
	if err := b.loadGuard(ctx); err != nil {
		b.stop(err)
	} else {
		b.goroutines.Go(func() { b.keepConnected(ctx) })
		b.goroutines.Go(func() {
			if err := b.open(ctx); err != nil {
				b.stop(err)
			} else if b.cfg.Adopts {
				b.serveAdoptions(ctx)
			}
		})
	}
	here := b.cfg.Span.Plan.TasksIn(b.cfg.Site)
	stateful := slices.ContainsFunc(b.cfg.Span.Plan.Components, func(c multisite.Component) bool {
		return c.Stateful && here[c.ID] > 0
	})
	for ticks := 1; clock.Wait(ctx, tick) == nil; ticks++ {
		b.findClockless()
		b.poll()
		b.retryBuffers()
		b.checkCongestion()
		b.pressure.pause(stateful && ticks%pauseEvery == 0)
	}
	b.goroutines.Wait()
	for _, c := range b.inherited { // Close the previous Border's worker connections if Run ended before it could serve them.
		_ = c.Close()
	}
	err := errors.Join(context.Cause(ctx), b.closeLeftovers(context.WithoutCancel(ctx)))
	for _, q := range b.allQueues() {
		err = errors.Join(err, q.buffer.close(context.WithoutCancel(ctx)))
	}
	return err
}

func (b *Border) loadGuard(ctx context.Context) (err error) {
	if b.cfg.Guard != nil {
		b.secureClient, b.secureServer, err = b.cfg.Guard(ctx)
	}
	return err
}

// open resumes the buffers on disk and only then accepts workers, so that new tuples queue up behind the old ones.
func (b *Border) open(ctx context.Context) error {
	b.isRestart = !b.isFirstStart()
	b.readLedger(ctx)
	b.goroutines.Go(func() { b.keepLedger(ctx) })
	if err := b.resume(ctx); err != nil {
		return err
	}
	if err := b.takeOverEarlier(ctx); err != nil {
		return err
	}
	b.resumed.Store(true)
	b.goroutines.Go(func() { b.keepClocks(ctx, !b.isRestart) })
	b.serveInherited(ctx)
	opened := map[int]bool{}
	for site, number := range b.cfg.Span.Ports {
		if opened[number] {
			continue
		}
		opened[number] = true
		ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(b.cfg.Bind, strconv.Itoa(number)))
		if err != nil {
			return fmt.Errorf("open the port for site %s: %w", site, err)
		}
		if b.secureServer == nil {
			ln = trust.NewGate(b.cfg.Trusted, b.log).Guard(ln)
		}
		b.noteListener(ln)
		b.goroutines.Go(func() {
			accept.Serve(ctx, port{ln, site}, maxIdleConns, func(conn net.Conn, known func()) {
				if c, ours := conn.(*workerConn); ours && b.admitWorker(ctx, c) {
					b.serveWorker(ctx, c, known)
				}
			})
		})
	}
	return b.drainStranded(ctx)
}

// SetActive tells the Border whether the topology's spouts run. While they do not, the tuples that event-time windows hold do not time out.
// A new Border assumes that they run.
func (b *Border) SetActive(active bool) {
	wasInactive := b.inactive.Swap(!active)
	if active && wasInactive {
		b.wasInterrupted.Store(true)
	}
}

// SetRebalancing tells the Border whether this site's part of the topology is in a rebalance. Windows wait for the site until that has ended.
func (b *Border) SetRebalancing(rebalances bool) {
	if b.rebalances.Swap(rebalances) {
		b.wasInterrupted.Store(true)
	}
}

// Resumed reports whether Run has opened the buffers that it found on the disk.
func (b *Border) Resumed() bool { return b.resumed.Load() }

// Flow returns the traffic between this site and another, summed over all channels.
func (b *Border) Flow(site string) multisite.Flow {
	f := multisite.Flow{Topology: b.cfg.Span.ID, Site: site, Shed: map[string]int64{}}
	for _, q := range b.allQueues() {
		if q.channel.site != site {
			continue
		}
		q.mu.Lock()
		f.Sent += q.flow.Sent
		f.SentBytes += q.flow.SentBytes
		f.Dropped += q.flow.Dropped
		f.Waiting += q.flow.Waiting
		f.Blocked = f.Blocked || q.flow.Blocked || q.flow.Congested
		f.Congested = f.Congested || q.flow.Congested
		if q.flow.Waiting > 0 {
			f.Why = max(f.Why, q.flow.Why)
		}
		if q.channel.Shed > 0 {
			f.Shed[q.rule().Name()] += q.shed.tuples
		}
		q.mu.Unlock()
	}
	b.addFullDisk(&f)
	b.addEarlier(&f)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, in := range b.receivers {
		if in.site == site {
			f.Received += in.tuples
			f.Repeated += in.repeats
			f.Abandoned += in.abandoned
		}
	}
	return f
}

func (b *Border) now() time.Duration { return time.Since(b.began) }

// warnLimited logs a warning with a rate limit. It is for faults that other processes can cause arbitrarily often.
func (b *Border) warnLimited(message string, fields ...zap.Field) {
	b.warnings.Do(func() { b.log.Warn(message, fields...) })
}

// signal is a channel that wakes one waiting goroutine when it is raised. Raising it several times before the goroutine waits counts as
// once. Raising a nil signal does nothing.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// wait blocks until the signal is raised. It returns false if ctx ends first.
func (s signal) wait(ctx context.Context) bool {
	select {
	case <-s:
		return true
	case <-ctx.Done():
		return false
	}
}

// recycled returns b emptied for reuse, or nil if a very large tuple has made it too big to keep.
func recycled(b []byte) []byte {
	if cap(b) > 4*maxUnwritten {
		return nil
	}
	return b[:0]
}
