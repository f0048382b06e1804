// SPDX-License-Identifier: Apache-2.0

// This file admits requests, and ends them.

package drpc

import (
	"container/list"
	"context"
	"net/http"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
)

const (
	// maxName limits the name of a function, in bytes.
	maxName = 1024
	// envelope is the most that the reply to a fetch adds to the arguments, in bytes.
	envelope = 64
	// requestBytes is charged for each request beside its arguments. It stands for the caller's goroutine and connection.
	requestBytes = 16 << 10
	// checkEvery is how often a waiting request checks that its caller and its spout are still connected.
	checkEvery = time.Second
	// warnEvery limits the warnings about requests, which callers could otherwise cause at any rate.
	warnEvery = 10 * time.Second
)

// request is a call in progress. The fields after done are guarded by broker.mu.
type request struct {
	id, args string
	function *function
	arrived  time.Time
	done     chan struct{} // closed when answer is set

	queued *list.Element // its place in the function's queue; nil once it is fetched
	spout  *spout        // the one that fetched it
	answer answer
}

func (r *request) bytes() int64 { return requestBytes + int64(len(r.args)) }

// function exists while it has requests or spouts. It is guarded by broker.mu.
type function struct {
	name      string
	queue     list.List // of *request, the oldest first
	running   int       // requests that were fetched and have not ended
	spouts    int       // connections whose last fetch was for this function
	held      []*spout  // those of them that wait in a fetch, the longest waiting first
	succeeded int64
}

// broker passes requests from callers to spouts, and answers back.
type broker struct {
	cfg      Config
	log      *zap.Logger
	results  budget
	nextWarn atomic.Int64 // in nanoseconds since the Unix epoch

	mu        sync.Mutex // guards the rest
	functions map[string]*function
	requests  map[string]*request
	lastID    int64
	bytes     int64 // of all requests
	closed    bool
	outcomes  map[Outcome]int64
	fetches   int64
	spent     time.Duration // by the requests that succeeded
}

func newBroker(cfg Config, log *zap.Logger) *broker {
	return &broker{
		cfg: cfg, log: log, results: budget{limit: cfg.MaxBytes},
		functions: map[string]*function{}, requests: map[string]*request{}, outcomes: map[Outcome]int64{},
		// Storm counts from 1, so after a restart a late result can reach the caller of another request.
		lastID: time.Now().UnixNano(),
	}
}

// execute runs a request. The caller counts as gone when ctx ends or hungUp returns true.
func (b *broker) execute(ctx context.Context, name, args string, hungUp func() bool) answer {
	r, a := b.admit(name, args)
	if r != nil {
		a = b.await(ctx, r, hungUp)
	}
	if a.outcome == Refused || a.outcome == TimedOut {
		if now, next := time.Now().UnixNano(), b.nextWarn.Load(); now >= next && b.nextWarn.CompareAndSwap(next, now+int64(warnEvery)) {
			b.log.Warn("request not answered", zap.String("function", name[:min(len(name), maxName)]), zap.String("reason", a.fault.Msg),
				zap.Bool("fetched", r != nil && r.spout != nil))
		}
	}
	return a
}

// admit queues a request, or returns nil and the refusal.
func (b *broker) admit(name, args string) (*request, answer) {
	r := &request{args: args, arrived: time.Now(), done: make(chan struct{})}
	b.mu.Lock()
	defer b.mu.Unlock()
	if a := b.checkLimits(name, r); a.fault != nil {
		b.outcomes[Refused]++
		return nil, a
	}
	b.lastID++
	r.id, r.function = strconv.FormatInt(b.lastID, 10), b.functionNamed(name)
	r.queued = r.function.queue.PushBack(r)
	b.requests[r.id] = r
	b.bytes += r.bytes()
	r.function.wakeSpout()
	return r, answer{}
}

// checkLimits returns the refusal of a request, or the zero answer. The caller holds mu.
func (b *broker) checkLimits(name string, r *request) answer {
	f := b.functions[name]
	switch {
	case b.closed:
		return shuttingDown()
	case len(name) > maxName:
		return refusal(http.StatusBadRequest, "the name of the function is longer than %d bytes", maxName)
	case len(r.args) > b.maxArgs():
		return b.tooLarge()
	case f == nil && len(b.functions) >= b.cfg.MaxFunctions:
		return b.tooManyFunctions(name)
	case f != nil && f.queue.Len() >= b.cfg.MaxQueued:
		return overloaded("the queue of function %q is full: %d requests are waiting (%s plus %s), and %d spouts poll for them",
			name, f.queue.Len(), config.DrpcQueueSize, config.DrpcWorkerThreads, f.spouts)
	case b.bytes+r.bytes() > b.cfg.MaxBytes:
		return overloaded("the server is full: its requests take %d bytes (%s)", b.bytes, config.GustDrpcBufferMb)
	case (f == nil || f.spouts == 0) && b.bytes+r.bytes() > b.cfg.MaxBytes/2:
		// Such requests stay until they time out, so they must leave room for those that can be answered.
		return overloaded("no topology serves function %q, and more than half of %s is in use", name, config.GustDrpcBufferMb)
	}
	return answer{}
}

// maxArgs is the size of the largest arguments that a spout can fetch.
func (b *broker) maxArgs() int { return b.cfg.MaxFrame - envelope }

func (b *broker) tooLarge() answer {
	return refusal(http.StatusRequestEntityTooLarge, "the arguments are larger than the %d bytes that %s allows", b.maxArgs(), config.DrpcMaxBufferSize)
}

func (b *broker) tooManyFunctions(name string) answer {
	return overloaded("no room for function %q: the server has %d functions (%s)", name, b.cfg.MaxFunctions, config.GustDrpcMaxFunctions)
}

// functionNamed finds or adds a function. The caller holds mu.
func (b *broker) functionNamed(name string) *function {
	f := b.functions[name]
	if f == nil {
		f = &function{name: name}
		b.functions[name] = f
	}
	return f
}

// dropIfUnused forgets a function that has neither requests nor spouts. The caller holds mu.
func (b *broker) dropIfUnused(f *function) {
	if f.queue.Len() == 0 && f.running == 0 && f.spouts == 0 {
		delete(b.functions, f.name)
	}
}

// await waits until a request has ended, and ends it itself if nobody else will.
func (b *broker) await(ctx context.Context, r *request, hungUp func() bool) answer {
	timer := time.NewTimer(min(checkEvery, b.cfg.Timeout))
	defer timer.Stop()
	for {
		select {
		case <-r.done:
			return r.answer
		case <-ctx.Done():
		case <-timer.C:
		}
		gone, left := ctx.Err() != nil || hungUp(), b.cfg.Timeout-time.Since(r.arrived)
		b.mu.Lock()
		switch {
		case gone:
			b.end(r, abandoned())
		case left <= 0:
			b.end(r, timedOut())
		case r.spout != nil && !r.spout.left.IsZero() && time.Since(r.spout.left) >= b.cfg.LostAfter:
			// Only the spout would have failed the request. The delay lets the surviving workers finish it.
			b.end(r, workerLost())
		}
		b.mu.Unlock()
		timer.Reset(min(checkEvery, left))
	}
}

// respond ends a request with a topology's answer. As in Storm, an unknown id is ignored.
func (b *broker) respond(id string, a answer) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.requests[id]
	if r == nil {
		return
	}
	size := int64(len(a.result))
	if a.fault != nil {
		size = int64(len(a.fault.Msg))
	}
	switch {
	case size <= freeBytes:
	case b.results.take(size):
		a.charged = size
	default:
		a = overloaded("the function has run, but its answer of %d bytes was dropped, because other callers have not read theirs (%s)",
			size, config.GustDrpcBufferMb)
	}
	b.end(r, a)
}

// end gives a request its answer, unless it has one. The caller holds mu.
func (b *broker) end(r *request, a answer) {
	if b.requests[r.id] != r {
		return
	}
	delete(b.requests, r.id)
	b.bytes -= r.bytes()
	b.outcomes[a.outcome]++
	f := r.function
	if r.queued != nil {
		f.queue.Remove(r.queued)
	} else {
		f.running--
		r.spout.running--
	}
	if a.outcome == Succeeded {
		f.succeeded++
		b.spent += time.Since(r.arrived)
	}
	b.dropIfUnused(f)
	r.answer = a
	close(r.done)
}

// close fails all requests, and refuses further ones.
func (b *broker) close() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.closed = true
	for _, r := range b.requests {
		b.end(r, shuttingDown())
	}
}
