// SPDX-License-Identifier: Apache-2.0

// This file recovers a state so that its task need not wait for the keys.
//
//  1. The new primary seals all sources, and chooses one for each shard (replica.LoadOrder).
//  2. It fetches the undecided parts, and resolves them. The parts that it keeps override whatever arrives later (shard.Load).
//  3. It begins to fetch the shards. If that takes longer than serveAfter, it publishes the state anyway and reports InMemory. Once Nimbus
//     lets it commit through the sources, clients may open the state. The store looks up the keys that have not arrived (recover_lookup.go).
//  4. When the last shard has arrived, the recovery goes on as any other: the state is written to disk (recover_save.go).
//
// A shard whose transfer breaks begins again, from the next source or from the same source. The load is given up, and the state removed
// from this machine, if a new recovery begins, if memory runs out, or if all sealed sources of a shard are damaged or lost.

package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

const (
	// serveAfter is how long a load may take before the state is used without waiting for its end. A small state thus needs no look-up.
	serveAfter = 200 * time.Millisecond
	// streamsPerSource is how many shards of a state are fetched from one host at a time. A few streams keep the link busy, and let the
	// first shards complete early.
	streamsPerSource = 2
)

// errSuperseded ends a load whose epoch has passed.
var errSuperseded = errors.New("another recovery has begun")

// errSourceSilent ends a load whose source has stopped answering before the transfer has begun.
var errSourceSilent = errors.New("a source does not answer")

// needsWholeFetch reports whether a load that has ended with err would fail again, so that the next attempt must fetch all keys before
// the state is used. err may be nil.
func needsWholeFetch(err error) bool {
	passing := []error{nil, errSuperseded, errSourceDropped, errSourceSilent}
	return !slices.ContainsFunc(passing, func(cause error) bool { return errors.Is(err, cause) })
}

// loading is a recovery in progress whose state can be used before all keys have arrived. It implements shard.Source, through which the
// store looks up the missing keys.
type loading struct {
	recovery *recovery
	task     *task
	load     *shard.Load
	order    [][]replica.Offer // the sources of each shard, in the order in which to try them
	cancel   context.CancelCauseFunc
	began    time.Time // when the transfer began; it pauses for downloads of code only until yieldFor has passed

	epoch uint64 // the newest epoch in which Nimbus lets the load go on; guarded by the task's mu

	mu      sync.Mutex                   // guards the fields below
	sources map[replica.Peer]*loadSource // the hosts that the load reads; the set is fixed when the load is planned
}

// isLoading reports whether keys of the state have yet to arrive. The caller holds mu.
func (t *task) isLoading() bool { return t.loading != nil && !t.loading.hasEnded() }

func (l *loading) hasEnded() bool {
	select {
	case <-l.load.Done():
		return true
	default:
		return false
	}
}

// planLoad returns a load with an order of sources for each shard, chosen from the offers of the sealed sources. It returns nil if the
// state has to be fetched whole before it is used.
func (r *recovery) planLoad(offers [][]replica.Offer) *loading {
	l := &loading{recovery: r, task: r.task, epoch: r.epoch, sources: map[replica.Peer]*loadSource{}}
	var bytes int64
	for i := range offers {
		order := replica.LoadOrder(i, offers[i])
		if len(order) == 0 || slices.ContainsFunc(order, func(o replica.Offer) bool { return !r.servesLoads[o.From] }) {
			return nil
		}
		l.order = append(l.order, order)
		bytes += r.sizes[replicaID{order[0].From, i}]
		for _, o := range order {
			l.sources[o.From] = &loadSource{peer: o.From}
		}
	}
	if !r.task.peers.Store.HasRoom(bytes) {
		return nil
	}
	r.store.Work().Expect(bytes)
	return l
}

// begin resolves the undecided changes and starts the transfer. It makes the state visible in the store when all keys have arrived or
// serveAfter has passed.
func (l *loading) begin(ctx context.Context) error {
	r := l.recovery
	t := l.task
	for i, order := range l.order {
		r.found[i] = order[0].Copy
	}
	if err := l.fetchUndecided(ctx); err != nil {
		return err
	}
	l.load = r.store.BeginLoad(l)
	f, err := r.resolve(l.keep)
	if err != nil {
		return err
	}
	published := make(chan bool, 1)
	defer close(published)
	failed := l.start(ctx, published)
	timer := time.NewTimer(t.peers.serveAfter)
	defer timer.Stop()
	select {
	case <-l.load.Done():
	case <-timer.C:
	case err = <-failed:
	case <-ctx.Done():
		err = ctx.Err()
	}
	if err == nil {
		err = r.store.Finish(ctx, f)
	}
	if err != nil {
		l.cancel(err)
		return err
	}
	t.beginSaving(r.epoch, r.store)
	published <- true
	return nil
}

// keep applies an undecided part that the recovery has decided to keep. Its keys override the keys that arrive later.
func (l *loading) keep(shard int, part []byte) error {
	if isClear(part) { // The part removes all keys, so the shard need not be fetched.
		return l.load.Arrived(shard)
	}
	return l.load.Override(part)
}

// fetchUndecided fetches the undecided parts of each shard's first source, so that the recovery can keep or drop them before the keys
// arrive.
func (l *loading) fetchUndecided(ctx context.Context) error {
	r := l.recovery
	plan := map[replica.Peer][]item{}
	for i, order := range l.order {
		if o := order[0]; o.Writing.Number != 0 || o.Pending.Number != 0 {
			plan[o.From] = append(plan[o.From], item{Shard: i, Epoch: r.epoch, Position: o.Position})
		}
	}
	var group errgroup.Group
	for p, items := range plan {
		group.Go(func() error {
			_, err := r.receive(ctx, p, head{Kind: kindUndecided, Task: l.task.def, Items: items}, wholeFetch{r.store})
			if err == nil || errors.Is(err, errRefused) || errors.Is(err, stateapi.ErrCorrupt) {
				return err
			}
			return fmt.Errorf("%w: peer %s: %w", errSourceSilent, p, err)
		})
	}
	return group.Wait()
}

// start runs the transfer in the background. The caller sends true on published if it has made the state visible in the store, and closes
// the channel in any case. The returned channel delivers the error if the transfer fails.
func (l *loading) start(ctx context.Context, published <-chan bool) (failed <-chan error) {
	t := l.task
	ctx, l.cancel = context.WithCancelCause(ctx)
	l.began = time.Now()
	for _, s := range l.sources {
		s.begin(ctx)
	}
	t.mu.Lock()
	t.loading = l
	if t.retired || t.config.Epoch != l.epoch {
		l.cancel(errSuperseded)
	}
	t.mu.Unlock()
	result := make(chan error, 1)
	t.peers.spawn(func(running context.Context) {
		err := l.fetchAll(ctx)
		if err != nil {
			result <- err
		}
		l.end(running, <-published, err)
		if err == nil {
			l.recovery.logSuccess(l.began)
		}
	})
	return result
}

// fetchAll fetches all shards, streamsPerSource at a time from each source. It returns nil when the table is complete.
func (l *loading) fetchAll(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	queues := map[replica.Peer]chan int{}
	for i, order := range l.order {
		p := order[0].From
		if queues[p] == nil {
			queues[p] = make(chan int, len(l.order))
		}
		queues[p] <- i
	}
	for _, queue := range queues {
		close(queue)
		for range streamsPerSource {
			group.Go(func() error {
				for i := range queue {
					if err := l.fetchShard(ctx, i); err != nil {
						return err
					}
				}
				return nil
			})
		}
	}
	err := group.Wait()
	// The load may have ended before its transfers, as when a client removes all keys. The errors of the transfers then do not matter.
	if l.hasEnded() {
		return l.load.Err()
	}
	return err
}

// fetchShard tries the sources of a shard in turn, until the shard has arrived or all its sources are damaged or dropped.
func (l *loading) fetchShard(ctx context.Context, i int) error {
	sound := slices.Clone(l.order[i])
	for turn := 0; l.load.Lacks(i); turn++ {
		p := sound[turn%len(sound)].From
		err := l.stream(ctx, p, i)
		if err == nil {
			err = l.load.Arrived(i)
		}
		switch {
		case err == nil, errors.Is(err, shard.ErrLoadEnded):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, stateapi.ErrNoRoom):
			return err
		case errors.Is(err, stateapi.ErrCorrupt), errors.Is(err, errSourceDropped):
			sound = slices.DeleteFunc(sound, func(o replica.Offer) bool { return o.From == p })
		}
		if len(sound) == 0 {
			return fmt.Errorf("no replica host has an intact replica of shard %d: %w: peer %s: %w", i, stateapi.ErrNotReady, p, err)
		}
		if turn < len(l.order[i]) {
			l.task.peers.log.Info("the transfer of a shard failed; trying again", zap.Any("state", l.task.def.Name),
				zap.Int("shard", i), zap.String("peer", string(p)), zap.Error(err))
		}
		if err := l.load.Clear(i); err != nil && !errors.Is(err, shard.ErrLoadEnded) {
			return err
		}
		if (turn+1)%len(sound) == 0 {
			_ = clock.Wait(ctx, retryPause) // The error is ignored, because the next attempt notices the end of ctx.
		}
	}
	return nil
}

// stream fetches the images and the tail of a shard from one source.
func (l *loading) stream(ctx context.Context, p replica.Peer, shard int) error {
	ctx, cancel, err := l.sources[p].use(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	last, err := l.recovery.receive(ctx, p, l.request(kindLoad, shard), l.receiver(ctx))
	if err != nil {
		return err
	}
	return verdictError(verdictOf(last, 0, shard))
}

// request returns the head of a request that reads one shard for the load. It names the epoch, so that a source refuses a primary that has
// been replaced, and the batches that the source must have, so that a lagging source sends no old keys.
func (l *loading) request(kind string, shard int) head {
	l.task.mu.Lock()
	defer l.task.mu.Unlock()
	return head{Kind: kind, Task: l.task.def, Items: []item{{Shard: shard, Epoch: l.epoch, Level: l.order[shard][0].Level()}}}
}

// verdictError returns the error for a source's verdict on a read, or nil for Taken. Only Gap gives stateapi.ErrCorrupt, after which the
// load no longer asks that source. Refused does not, because it may concern an epoch that this load has just left.
func verdictError(v replica.Verdict) error {
	switch v {
	case replica.Taken:
		return nil
	case replica.Gap:
		return fmt.Errorf("the replica is incomplete or damaged: %w", stateapi.ErrCorrupt)
	case replica.Behind:
		return errors.New("the replica has not been synchronized yet")
	default:
		return errNewer
	}
}

// follow applies a new configuration to the load. If the configuration lets the primary serve in the next epoch, the load goes on, without
// the sources that Nimbus has dropped. Otherwise the load ends. The caller holds the task's mu.
func (l *loading) follow(c replica.Config) {
	if !c.Serves() || c.Epoch != l.epoch+1 {
		l.cancel(errSuperseded)
		return
	}
	l.epoch = c.Epoch
	for p, s := range l.sources {
		if !slices.ContainsFunc(c.Sources, func(sources []replica.Peer) bool { return slices.Contains(sources, p) }) {
			s.cancel()
		}
	}
}

// end closes the load's connections and detaches it from the task. If the load has failed after the state became visible, end removes the
// state, which is then recovered again.
func (l *loading) end(ctx context.Context, published bool, failure error) {
	t := l.task
	l.cancel(failure)
	l.closeLinks()
	abandoned := published && failure != nil
	t.mu.Lock()
	if t.loading == l {
		t.loading = nil
	}
	if abandoned && t.adopted == l.epoch {
		t.stepDown()
		t.adopted = 0
	}
	if needsWholeFetch(failure) {
		t.loadFailed = true
	}
	t.notify()
	t.mu.Unlock()
	if !abandoned || ctx.Err() != nil {
		return
	}
	t.peers.log.Warn("gave up the load of a state", zap.Any("state", t.def.Name), zap.Error(failure))
	if err := l.load.Abandon(ctx, failure); err != nil {
		t.peers.log.Warn("cannot remove a partly loaded state", zap.Any("state", t.def.Name), zap.Error(err))
	}
}
