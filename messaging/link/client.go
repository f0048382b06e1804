// SPDX-License-Identifier: Apache-2.0

package link

// This file holds what the executors of a worker see of another one.

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/messaging/native"
	"github.com/gust-stream/gust/tuple"
)

// ClientConfig is what a Client is made of. Fields after Log may be left out.
type ClientConfig struct {
	Address string // host:port of the other worker
	Sources *frame.Sources
	Log     *zap.Logger

	// Notify is called when a task or the link is no longer blocked, or is connected or lost. It must not block.
	Notify func()
	// Refused is called with a tuple that cannot be sent, because of a value of its or, with ErrFull, because too many wait. Send calls it in
	// the second case.
	Refused func(m tuple.Message, err error)
	// StormOnly keeps to Storm's frames with Go workers too.
	StormOnly bool
	// MinWait and MaxWait are between attempts to connect: storm.messaging.netty.min_wait_ms and max_wait_ms.
	MinWait, MaxWait time.Duration
	// Greet is how long a server may take for its first word; one that says nothing is taken for a Java worker.
	Greet time.Duration
	// Flush is how long what is waiting may take at the end.
	Flush time.Duration
	// Mark is how many waiting tuples block, Hard from how many on tuples are refused; messages about trees are not. Without a connection,
	// Patience and Expect, Mark is the bound of both, and what comes is lost.
	Mark, Hard int
	// Kept counts the bytes that all clients of a worker keep for absent workers. See [MaxKept].
	Kept *atomic.Int64
	// IsPlanned reports whether workers are being replaced on purpose. No tuple is then dropped for MaxKept.
	IsPlanned func() bool
	// Expect is how long a worker that is about to start counts as connected: tuples for it wait and block, and none is lost.
	Expect time.Duration
	// Patience is the same for a worker that has gone too. After it, the client drops all tuples until it has a connection again.
	Patience time.Duration
	// Timeout is the message timeout, after which a tracked tuple is no longer kept, or 0.
	Timeout time.Duration
	// Ackers are the ackers' tasks. No sender waits for an acker that is away.
	Ackers []int32
	// TopologyID is the id that the worker's greeting must have, if it has any.
	TopologyID string
	// Dropped is called for each tuple that is dropped while the worker is away, and Ended when a connection has ended. They must neither
	// block nor call the client.
	Dropped, Ended func()
	// Dial makes connections.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Secure authenticates or encrypts each new connection, and returns the one to use in its place.
	Secure func(net.Conn) (net.Conn, error)
}

// ErrFull says that too many tuples wait for another worker.
var ErrFull = errors.New("too many tuples wait for another worker")

func (c *ClientConfig) setDefaults() {
	c.MinWait = cmp.Or(c.MinWait, 100*time.Millisecond)
	c.MaxWait = cmp.Or(c.MaxWait, time.Second)
	c.Greet = cmp.Or(c.Greet, 4*time.Second)
	c.Flush = cmp.Or(c.Flush, 2*time.Second)
	c.Mark = cmp.Or(c.Mark, 1<<14)
	c.Hard = cmp.Or(c.Hard, 1<<20)
	if c.Kept == nil {
		c.Kept = new(atomic.Int64)
	}
	if c.IsPlanned == nil {
		c.IsPlanned = func() bool { return false }
	}
	if c.Notify == nil {
		c.Notify = func() {}
	}
	if c.Dropped == nil {
		c.Dropped = func() {}
	}
	if c.Ended == nil {
		c.Ended = func() {}
	}
	if c.Refused == nil {
		c.Refused = func(tuple.Message, error) {}
	}
	if c.Dial == nil {
		dialer := net.Dialer{Timeout: 5 * time.Second}
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return dialer.DialContext(ctx, "tcp", address)
		}
	}
}

// Stats is what a Client has done so far.
type Stats struct {
	Sent, Lost int64 // tuples
	Pending    int   // tuples that wait
	Connects   int64
	Native     bool // Go speaks with Go at the moment
}

// Client is the way to one other worker. All its methods may be called from any goroutine.
type Client struct {
	cfg  ClientConfig
	log  *zap.Logger
	made time.Time
	// wake is for the writer, and away for watchOutages.
	wake, away chan struct{}
	// refused is when a failed handshake was last logged as a warning. Only Run uses it.
	refused time.Time

	mu sync.Mutex
	// queue, spare and all of flow are guarded by mu. spare is the queue's other buffer.
	queue, spare []tuple.Message
	// queuedBytes estimates the memory of queue. Withdraw does not lower it, but the next write does.
	queuedBytes int
	// flow counts the tuples for each task if the server gives credit, else it is nil.
	flow []flow
	// kept takes the place of queue while there is no connection, and until catchUp has emptied it. isPatient says that senders wait for room
	// without a connection.
	kept      []keptMessage
	keptBytes int
	isPatient bool
	outage    outage
	// greeting is the first status of the present connection, and tasks is what SetTasks was told.
	greeting kryo.Status
	tasks    []int32
	// formerTasks is what SetTasks was told before that.
	formerTasks []int32

	// full says that the queue is above its mark, blocked that a task wants no more. They are changed under mu.
	full    atomic.Bool
	blocked []atomic.Bool
	// behind says that a task has kept tuples, although there is a connection.
	behind []atomic.Bool
	// shedding has the tasks whose tuples are dropped while a gateway is away. It is nil until an outage has outlasted the patience.
	shedding atomic.Pointer[[]int32]

	current              atomic.Pointer[session] // whose outbound queue senders may use
	ready, native        atomic.Bool
	load                 atomic.Pointer[map[int32]float64]
	sent, lost, connects atomic.Int64
	heard                atomic.Int64 // the last frame from the worker, in nanoseconds since made
}

// flow is how many tuples went to a task since the connection began, and how many may.
type flow struct{ sent, allowed uint64 }

// NewClient opens nothing.
func NewClient(cfg ClientConfig) *Client {
	cfg.setDefaults()
	now := time.Now()
	return &Client{
		cfg: cfg, log: cfg.Log.Named("link").With(zap.String("peer", cfg.Address)), made: now,
		wake: make(chan struct{}, 1), away: make(chan struct{}, 1), blocked: make([]atomic.Bool, cfg.Sources.Tasks()),
		behind:    make([]atomic.Bool, cfg.Sources.Tasks()),
		isPatient: cfg.Expect > 0 || cfg.Patience > 0, outage: outage{began: now},
	}
}

// Send hands over tuples, which nobody may change from then on; the slice is only lent. It never waits. What does not fit is refused, or lost
// where there is no connection.
func (c *Client) Send(batch []tuple.Message) {
	c.mu.Lock()
	if !c.ready.Load() || len(c.kept) > 0 {
		c.keep(batch, time.Now())
		c.mu.Unlock()
		return
	}
	var refused []tuple.Message
	if room := max(c.cfg.Hard-len(c.queue), 0); len(batch) > room {
		batch, refused = c.overflow(batch, room)
	}
	c.enqueue(batch)
	few := len(c.queue) <= atOnce
	c.mu.Unlock()
	for _, m := range refused { // they may send something themselves
		c.cfg.Refused(m, ErrFull)
	}
	if s := c.current.Load(); few && s != nil && s.sendAtOnce() {
		return
	}
	raise(c.wake)
}

// enqueue adds tuples to the queue. The caller holds mu.
func (c *Client) enqueue(batch []tuple.Message) {
	c.queue = append(c.queue, batch...)
	c.count(batch)
	for _, m := range batch {
		c.queuedBytes += m.Tuple.Size()
	}
	if len(c.queue) >= c.cfg.Mark || c.queuedBytes >= markBytes {
		c.full.Store(true)
	}
}

// overflow gives what is kept of a batch that there is no room for, and what its senders have to hear of. The caller holds mu.
func (c *Client) overflow(batch []tuple.Message, room int) (kept, refused []tuple.Message) {
	rest := batch[room:]
	kept = slices.Clone(batch[:room])
	for _, m := range rest {
		if m.Tuple.OfTrees() {
			kept = append(kept, m)
		} else {
			refused = append(refused, m)
		}
	}
	c.lost.Add(int64(len(refused)))
	return kept, refused
}

// count takes tuples off their tasks' credit. The caller holds mu.
func (c *Client) count(batch []tuple.Message) {
	if c.flow == nil {
		return
	}
	for i := range batch {
		task := batch[i].Task
		if uint(task) >= uint(len(c.flow)) {
			continue
		}
		f := &c.flow[task]
		if f.sent++; f.sent == f.allowed {
			c.blocked[task].Store(true)
		}
	}
}

// Blocked says whether a task of the other worker, or the link itself, wants no more for now. It is false while there is no connection
// and the client does not wait for one.
func (c *Client) Blocked(task int32) bool {
	if c.full.Load() {
		isExempt := slices.Contains(c.cfg.Ackers, task) && c.cfg.Kept.Load() < MaxKept
		neverWaits := isExempt || c.sheds(task)
		return c.ready.Load() || !neverWaits
	}
	if uint(task) >= uint(len(c.blocked)) {
		return false
	}
	return c.blocked[task].Load() || c.behind[task].Load()
}

// Load is how full the inbox of a task is, from 0 to 1, and whether its worker has said so.
func (c *Client) Load(task int32) (float64, bool) {
	m := c.load.Load()
	if m == nil {
		return 0, false
	}
	l, ok := (*m)[task]
	return l, ok
}

// Ready says whether there is a connection over which tuples go.
func (c *Client) Ready() bool { return c.ready.Load() }

// Stats is a snapshot.
func (c *Client) Stats() Stats {
	c.mu.Lock()
	pending := len(c.queue) + len(c.kept)
	c.mu.Unlock()
	return Stats{
		Sent: c.sent.Load(), Lost: c.lost.Load(), Pending: pending, Connects: c.connects.Load(), Native: c.native.Load(),
	}
}

// take is what waits; it goes back with put.
func (c *Client) take() []tuple.Message {
	c.mu.Lock()
	batch := c.queue
	c.queue, c.spare = c.spare[:0], nil
	c.queuedBytes = 0
	was := c.ready.Load() && c.full.Swap(false)
	c.mu.Unlock()
	if was {
		c.cfg.Notify()
	}
	return batch
}

// maxSpare bounds the buffer that is kept for the next tuples.
const maxSpare = 1 << 16

func (c *Client) put(batch []tuple.Message) {
	if cap(batch) > maxSpare {
		return
	}
	clear(batch) // else it keeps the tuples alive
	c.mu.Lock()
	c.spare = batch[:0]
	c.mu.Unlock()
}

// begin is called when it is known how to speak with a new connection: withCredit if Go speaks with Go. It reports whether the worker
// may get the tuples.
func (c *Client) begin(greeting kryo.Status, withCredit bool) bool {
	c.mu.Lock()
	if !c.fits(greeting) {
		c.mu.Unlock()
		return false
	}
	c.greeting = greeting
	c.outage.connected = time.Now()
	c.outage.gateway = gatewayTerms{isAwaited: inquiry.ParseGreeting(greeting.Worker).Awaited, shedTasks: inquiry.ParseShedTasks(greeting.Worker)}
	c.shedding.Store(nil)
	c.full.Store(false)
	c.flow = nil
	if withCredit {
		c.flow = make([]flow, len(c.blocked))
		for i := range c.flow {
			c.flow[i].allowed = native.Window
		}
	}
	c.ready.Store(true)
	c.mu.Unlock()
	c.catchUp()
	c.native.Store(withCredit)
	c.connects.Add(1)
	c.cfg.Notify()
	return true
}

// putBack returns the messages that a failed write has not reached to the head of the queue.
func (c *Client) putBack(unwritten []tuple.Message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ready.Load() {
		c.queue = slices.Concat(unwritten, c.queue)
		return
	}
	c.keepFirst(unwritten, time.Now())
}

// end is called when a connection is lost.
func (c *Client) end() {
	now := time.Now()
	c.native.Store(false)
	c.mu.Lock()
	c.flow = nil
	for i := range c.blocked {
		c.blocked[i].Store(false)
		c.behind[i].Store(false)
	}
	if c.ready.Swap(false) {
		c.outage = c.outage.afterEnd(now)
		c.isPatient = c.cfg.Patience > 0
		c.keepFirst(c.queue, now)
		c.queue = nil
		c.queuedBytes = 0
		c.cfg.Ended()
	}
	c.mu.Unlock()
	c.load.Store(nil)
	raise(c.away)
	c.cfg.Notify()
}

// allow is the server's word of credit for a task.
func (c *Client) allow(task int32, allowed uint64) (unblocked bool) {
	if uint(task) >= uint(len(c.flow)) {
		return false
	}
	f := &c.flow[task]
	f.allowed = max(f.allowed, allowed)
	return f.sent < f.allowed && c.blocked[task].Swap(false)
}
