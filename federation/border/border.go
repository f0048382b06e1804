// SPDX-License-Identifier: Apache-2.0

// This file is a Border as a whole: what it is made of, its start and its stop.

package border

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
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

// Border is one topology's. Its methods may be called from any goroutine.
type Border struct {
	cfg        Config
	log        *zap.Logger
	complaints rate.Sometimes
	tasks      *tasks
	budget     *frame.Budget
	began      time.Time
	outlets    []*outlet
	assigned   signal
	ended      chan struct{}

	mu        sync.Mutex // guards all below; taken once a batch, never with an outlet's, and nothing waits under it
	inlets    map[string]*inlet
	trees     *trees
	addresses map[int32]string
	workers   map[string]*worker // by address, from their first status on
	routes    []route            // by task
	unproved  []int32            // ackers that have not answered probe
	probe     int64
}

// New makes a Border; it opens and starts nothing.
func New(cfg Config, log *zap.Logger) *Border {
	plan := cfg.Span.Plan
	b := &Border{
		cfg: cfg, log: log.With(zap.String("topology_id", cfg.Span.ID)), complaints: rate.Sometimes{First: 10, Interval: 10 * time.Second},
		tasks: tasksOf(plan), budget: frame.NewBudget(8 * maxTuple), began: time.Now(), assigned: newSignal(), ended: make(chan struct{}),
		inlets: map[string]*inlet{}, workers: map[string]*worker{},
	}
	b.routes = make([]route, len(b.tasks.all))
	b.trees = newTrees(len(b.tasks.all), time.Duration(plan.TimeoutSecs)*time.Second, plan.Pending)
	for _, site := range plan.Neighbours(cfg.Site) {
		b.inlets[site] = &inlet{budget: frame.NewBudget(4 * maxBatch)}
		b.outlets = append(b.outlets, &outlet{Border: b, to: site, toSync: newSignal(), toSend: newSignal(), changed: make(chan struct{})})
	}
	b.unprove()
	return b
}

// Run opens buffers and ports and serves until ctx ends, or one of them fails. It may be called once.
func (b *Border) Run(ctx context.Context) error {
	defer close(b.ended)
	running, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var parts sync.WaitGroup
	for _, o := range b.outlets {
		parts.Go(func() { stop(o.run(running)) })
	}
	parts.Go(func() { b.keepConnected(running) })
	for clock.Wait(running, tick) == nil {
		b.look()
	}
	parts.Wait()
	return context.Cause(running)
}

func (o *outlet) run(ctx context.Context) (err error) {
	if o.buffer, err = openBuffer(ctx, filepath.Join(o.cfg.Dir, o.to), o.log); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.buffer.close(context.WithoutCancel(ctx))) }()
	o.mu.Lock()
	o.weigh() // a buffer may be full from the start
	o.mu.Unlock()
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(o.cfg.Bind, strconv.Itoa(o.cfg.Span.Ports[o.to])))
	if err != nil {
		return fmt.Errorf("open the port for site %s: %w", o.to, err)
	}
	var parts sync.WaitGroup
	defer parts.Wait()
	open, stop := context.WithCancel(ctx)
	defer stop()
	parts.Go(func() {
		accept.Serve(open, ln, mostSilent, func(conn net.Conn, known func()) { o.serveWorker(open, conn, known) })
	})
	parts.Go(func() { o.keepSending(open) })
	return o.settle(open)
}

// Flow is what passes between this site and another.
func (b *Border) Flow(site string) (f span.Flow) {
	for _, o := range b.outlets {
		if o.to == site {
			o.mu.Lock()
			f = o.flow
			o.mu.Unlock()
			b.mu.Lock()
			f.Received, f.Repeated = b.inlets[site].tuples, b.inlets[site].repeats
			b.mu.Unlock()
		}
	}
	f.Topology, f.Site = b.cfg.Span.ID, site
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
