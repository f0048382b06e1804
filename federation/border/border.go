// SPDX-License-Identifier: Apache-2.0

// This file is a Border as a whole: what it is made of, its start and its stop.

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
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/accept"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/messaging/frame"
)

const (
	// tick is how often timers are looked at, retryPause the wait before another try to reach a worker or a site.
	tick       = 100 * time.Millisecond
	retryPause = 200 * time.Millisecond
	// stall is how long anybody may take for the rest of a frame, or to read.
	stall = time.Minute
	// maxStatus bounds a frame that is no tuple, in bytes; mostSilent the connections to a port that have brought no tuple yet.
	maxStatus  = 1 << 20
	mostSilent = 512
)

// Config is what a Border is made of.
type Config struct {
	// Site is the name of this one.
	Site string
	Span span.Span
	// Bind is the address of the ports, "" for all.
	Bind string
	// Dir gets a folder for each upstream buffer; the caller keeps other processes out. Above Buffer bytes in one, workers are held back.
	Dir    string
	Buffer int64
	// Open opens a stream to Receive at another site, which ends with ctx, and gives the position from which that wants batches.
	Open func(ctx context.Context, site string, hello Hello) (conn net.Conn, from uint64, err error)
}

// Border is one topology's, for as long as its placement stays. Its methods may be called from any goroutine.
type Border struct {
	cfg        Config
	version    string // of the placement
	log        *zap.Logger
	complaints rate.Sometimes
	tasks      *tasks
	budget     *frame.Budget            // for half frames of workers
	budgets    map[string]*frame.Budget // for half batches, by site
	began      time.Time
	pressure   pressure
	assigned   signal
	ended      chan struct{}
	parts      sync.WaitGroup          // all that Run waits for
	stop       context.CancelCauseFunc // ends Run
	inherited  []*workerConn           // from Retire, until Run serves them

	opening  sync.Mutex // guards the next three
	outlets  map[way]*outlet
	homeless map[way]homeless
	stranded []stranded

	mu        sync.Mutex // guards all below; taken once a batch, never with an outlet's, and nothing waits under it
	inlets    map[way]*inlet
	trees     *trees
	senders   map[*workerConn]bool // that have brought a tuple
	addresses map[int32]string
	workers   map[string]*worker // by address, from their first status on
	routes    []route            // by task
	unproved  []int32            // ackers that have not answered probe
	probe     int64
	owed      []anchor
}

// New makes a Border; it opens and starts nothing.
func New(cfg Config, log *zap.Logger) *Border {
	plan := cfg.Span.Plan
	b := &Border{
		cfg: cfg, version: plan.Placement.Routes(), log: log.With(zap.String("topology_id", cfg.Span.ID)),
		complaints: rate.Sometimes{First: 10, Interval: 10 * time.Second}, tasks: tasksOf(plan), began: time.Now(),
		budget: frame.NewBudget(8 * maxTuple), budgets: map[string]*frame.Budget{}, assigned: newSignal(), ended: make(chan struct{}),
		pressure: pressure{full: map[way]int{}, changed: make(chan struct{})},
		outlets:  map[way]*outlet{}, homeless: map[way]homeless{}, inlets: map[way]*inlet{}, workers: map[string]*worker{},
		senders: map[*workerConn]bool{},
	}
	b.routes = make([]route, len(b.tasks.all))
	b.trees = newTrees(len(b.tasks.all), time.Duration(plan.TimeoutSecs)*time.Second, plan.Pending)
	b.trees.failures = uint16(min(plan.Failures, math.MaxUint16))
	for _, site := range plan.Placement.Members {
		b.budgets[site] = frame.NewBudget(4 * maxBatch)
	}
	b.unprove()
	return b
}

// Run opens buffers and ports and serves until ctx ends, or one of them fails. It may be called once.
func (b *Border) Run(ctx context.Context) error {
	defer close(b.ended)
	ctx, b.stop = context.WithCancelCause(ctx)
	b.parts.Go(func() { b.keepConnected(ctx) })
	b.parts.Go(func() {
		if err := b.open(ctx); err != nil {
			b.stop(err)
		}
	})
	here := b.cfg.Span.Plan.TasksIn(b.cfg.Site)
	stateful := slices.ContainsFunc(b.cfg.Span.Plan.Components, func(c span.Component) bool { return c.Stateful && here[c.ID] > 0 })
	for ticks := 1; clock.Wait(ctx, tick) == nil; ticks++ {
		b.look()
		b.retryBuffers()
		b.pressure.pause(stateful && ticks%pauseEvery == 0)
	}
	b.parts.Wait()
	for _, c := range b.inherited { // it never came to serve them
		_ = c.Close()
	}
	err := context.Cause(ctx)
	for _, o := range b.allOutlets() {
		err = errors.Join(err, o.buffer.close(context.WithoutCancel(ctx)))
	}
	return err
}

// open lets workers in after what waits on the disk, which keeps the order of tuples.
func (b *Border) open(ctx context.Context) error {
	if err := b.resume(ctx); err != nil {
		return err
	}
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
		b.parts.Go(func() {
			accept.Serve(ctx, port{ln, site}, mostSilent, func(conn net.Conn, known func()) {
				if c, ours := conn.(*workerConn); ours {
					b.serveWorker(ctx, c, known)
				}
			})
		})
	}
	return b.handStranded(ctx)
}

// Flow is what passes between this site and another, over all ways.
func (b *Border) Flow(site string) span.Flow {
	f := span.Flow{Topology: b.cfg.Span.ID, Site: site, Shed: map[string]int64{}}
	for _, o := range b.allOutlets() {
		if o.way.site != site {
			continue
		}
		o.mu.Lock()
		f.Sent, f.SentBytes, f.Dropped = f.Sent+o.flow.Sent, f.SentBytes+o.flow.SentBytes, f.Dropped+o.flow.Dropped
		if f.Waiting, f.Blocked = f.Waiting+o.flow.Waiting, f.Blocked || o.flow.Blocked; o.flow.Waiting > 0 {
			f.Why = max(f.Why, o.flow.Why)
		}
		if o.way.Shed > 0 {
			f.Shed[o.rule().Name()] += o.shed.tuples
		}
		o.mu.Unlock()
	}
	b.addFullDisk(&f)
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, in := range b.inlets {
		if in.site == site {
			f.Received, f.Repeated, f.Abandoned = f.Received+in.tuples, f.Repeated+in.repeats, f.Abandoned+in.abandoned
		}
	}
	return f
}

func (b *Border) now() time.Duration { return time.Since(b.began) }

// complain logs what others can cause at any rate.
func (b *Border) complain(message string, fields ...zap.Field) {
	b.complaints.Do(func() { b.log.Warn(message, fields...) })
}

// signal wakes one goroutine; what is raised before it looks counts once. A nil one may be raised.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) raise() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// wait is false if ctx has ended.
func (s signal) wait(ctx context.Context) bool {
	select {
	case <-s:
		return true
	case <-ctx.Done():
		return false
	}
}

// emptied is b for another use, unless a huge tuple has blown it up.
func emptied(b []byte) []byte {
	if cap(b) > 4*mostUnwritten {
		return nil
	}
	return b[:0]
}
