// SPDX-License-Identifier: Apache-2.0

// This file sends a snapshot to a replica that is new, damaged or too far behind, while commits continue.
//
//  1. The primary starts to queue the shard's changes, and then exports and sends its images.
//  2. It waits until the change that was in progress at the end of the export is certain to survive, because the images may contain some of
//     its keys (stateapi/replica/snapshot.go).
//  3. It sends the last frame, on which the host replaces its replica in one journal entry.
//  4. It sends the queued changes and a sync. From then on, commits wait for this replica.
//
// A failure before step 3 leaves the host's old replica untouched. A later failure leaves a replica that is behind, which the next sync
// detects.

package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// install is the transfer of one shard to a host: a snapshot, and then the changes that were made meanwhile.
type install struct {
	cancel  context.CancelFunc
	waits   bool           // the transfer is waiting for its turn, so no changes need to be queued yet
	stripe  replica.Stripe // the stripe of the snapshot, if the snapshot is erasure-coded
	pending []byte         // the shard's part of the Prepare that is pending at the snapshot, sent with the snapshot
	queue   []queued       // the changes since the snapshot began that are still to be sent
	bytes   int            // the size of the parts in queue
	memory  int            // how many bytes of parts may queue in memory before further parts go into the file
	file    backlogFile
	fault   error // why a change could not be queued, which ends the transfer

	progress catchUpProgress
	singly   bool // the host runs an older release, which takes only one change in a request
}

// queued is a change that waits to be sent to a replica after its snapshot.
type queued struct {
	record   replica.Change
	previous uint64
	part     []byte
	// offset and stored are the position and the length of the change's part in the backlogFile, if the part was moved there.
	offset int64
	stored int
}

// longBacklogBytes is the size of the queued changes from which a snapshot disregards the bandwidth limit.
const longBacklogBytes = 64 << 20

// add queues a change behind the snapshot, in a file if the queue's memory is used up. It does nothing if the change does not touch the
// shard, or the snapshot has not begun. If the file cannot be written, it cancels the transfer.
func (in *install) add(r replica.Change, previous uint64, part []byte, shard int) {
	if in.waits || !r.Touches(shard) {
		return
	}
	if !hasBatch(r) {
		part = nil
	}
	q := queued{record: r, previous: previous, part: part}
	in.bytes += len(part)
	if in.fault == nil && in.bytes > in.memory && len(part) > 0 {
		in.fault = in.file.add(&q)
	}
	if in.fault != nil {
		in.cancel()
		return
	}
	in.queue = append(in.queue, q)
}

// hasLongBacklog reports whether more than longBacklogBytes of changes are queued behind a snapshot. Sending the snapshot at the limited
// bandwidth would then only make the queue longer.
func (t *task) hasLongBacklog(in *install) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return in.bytes > longBacklogBytes
}

// stored returns the position of a snapshot of the shard that begins now. The position includes the change in progress once that change is
// journaled. The caller holds mu.
func (t *task) stored(shard int) replica.Position {
	if t.writing {
		return t.primary.Position(shard)
	}
	return t.primary.Ahead(shard)
}

// newInstall starts to collect the changes that a replica needs after a snapshot that begins now. The caller holds mu.
func (t *task) newInstall(at replicaID, cancel context.CancelFunc) *install {
	in := &install{cancel: cancel, memory: t.peers.queueMemory}
	if t.peers.host != nil {
		in.file.dir = t.peers.host.dir
	}
	t.installs[at] = in
	if t.stored(at.shard).Pending.Number != 0 {
		in.pending = t.prepared[at.shard]
	}
	return in
}

// endInstall closes the backlog file of a transfer, and removes the transfer from the task unless a newer transfer has taken its place. The
// caller holds mu.
func (t *task) endInstall(at replicaID, in *install) {
	in.file.close()
	if t.installs[at] == in {
		delete(t.installs, at)
	}
}

// install starts to send a full snapshot of a shard to a host, unless a transfer to that replica is in progress. The caller holds mu.
func (t *task) install(at replicaID) {
	if t.installs[at] != nil {
		return
	}
	primary, in := t.primary, &install{cancel: func() {}, waits: true}
	t.installs[at] = in
	t.peers.spawn(func(ctx context.Context) {
		slots := t.peers.remote(at.peer).installs
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
		case <-ctx.Done():
			return
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		began := time.Now()
		var err error
		t.mu.Lock()
		defer t.mu.Unlock()
		if t.primary == primary && t.isMember(at) {
			in = t.newInstall(at, cancel)
			position := t.stored(at.shard)
			t.mu.Unlock()
			err = t.transfer(ctx, primary, at, position, in)
			t.mu.Lock()
		}
		t.endInstall(at, in)
		if err != nil && t.primary == primary {
			err = errors.Join(in.fault, err)
			t.peers.log.Info("cannot send a snapshot to a replica host; trying again",
				zap.Any("state", t.def.Name), zap.Int("shard", at.shard), zap.String("peer", string(at.peer)),
				zap.Duration("after", time.Since(began)), zap.Error(err))
			t.pause(at.peer)
		}
		t.sendDue()
		t.notify()
	})
}

// transfer sends a snapshot that includes at least position, and then all later changes, until the replica is in sync.
func (t *task) transfer(ctx context.Context, primary *replica.Primary, at replicaID, position replica.Position, in *install) error {
	r := t.peers.remote(at.peer)
	_, bulk := r.links()
	err := t.sendImages(ctx, primary, bulk, at, position, in)
	if err == nil {
		err = t.catchUp(ctx, primary, bulk, at, in)
	}
	if needsReset(err) {
		r.reset(bulk)
	}
	return err
}

// needsReset reports whether a request may still be in flight after an error, so that the connection must be reset.
func needsReset(err error) bool {
	return err != nil && !errors.Is(err, errRefused) && !errors.Is(err, errNotTaken) &&
		!errors.Is(err, errNotMember) && !errors.Is(err, errWithheld)
}

var errWithheld = errors.New("the snapshot is out of date, or may contain a change that is not on all replicas")

// release waits until the change in progress is certain to survive a recovery, because a snapshot that has just been exported may contain
// its keys; see replica.Primary.Certain. It returns errWithheld if replicas may not use the snapshot. allow makes the final decision, and
// runs with mu held.
func (t *task) release(ctx context.Context, primary *replica.Primary, shard int, allow func() bool) error {
	t.mu.Lock()
	under := primary.Current()
	t.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	t.await(ctx, func() bool { return t.primary != primary || primary.Certain(shard, under) })
	t.mu.Lock()
	defer t.mu.Unlock()
	if ctx.Err() != nil || t.primary != primary || !allow() {
		return errWithheld
	}
	return nil
}

// maxControlBacklog is the size up to which a learner's queued changes go over the connection for commits instead of the connection for
// snapshots. Commits wait for the last queued changes, which must not be stuck behind the snapshots of other shards.
const maxControlBacklog = 128 << 10

// catchUp sends the changes that were made since a replica's snapshot began, until the replica is in sync. It works in passes, each of
// which sends the changes that were made during the previous pass. throttle.go ensures that the passes get shorter.
func (t *task) catchUp(ctx context.Context, primary *replica.Primary, bulk *link, at replicaID, in *install) error {
	control, current := t.peers.remote(at.peer).links()
	// The connections have been reset since the snapshot was sent, so the transfer has to begin again.
	if current != bulk {
		return errUnreachable
	}
	defer t.noteProgress(func() { in.progress = catchUpProgress{} })
	for {
		t.mu.Lock()
		queue := in.queue
		backlogLink := bulk
		if in.bytes <= maxControlBacklog {
			backlogLink = control
		}
		in.queue, in.bytes = nil, 0
		in.progress = in.progress.nextPass(len(queue), time.Now())
		it := item{Shard: at.shard, Position: primary.Position(at.shard)}
		if current := primary.Current(); !t.writing && current.Touches(at.shard) {
			it.Current = current.Number
		}
		t.mu.Unlock()
		if err := t.sendBacklog(ctx, primary, backlogLink, at, in, queue); err != nil {
			return err
		}
		asked := time.Now()
		epoch, err := t.callInEpoch(ctx, primary, at, control, head{Kind: kindSync, Task: t.def, Items: []item{it}}, nil)
		if err != nil {
			return err
		}
		t.mu.Lock()
		in.progress.roundTrip = time.Since(asked)
		inSync := in.fault == nil && len(in.queue) == 0 && primary.Position(at.shard).Last == it.Position.Last
		if inSync && t.primary == primary {
			primary.Holds(at.peer, at.shard, in.stripe)
			primary.Synced(at.peer, at.shard, epoch, it.Position)
			delete(t.installs, at)
			t.sendDue()
			t.notify()
		}
		t.mu.Unlock()
		if inSync {
			return nil
		}
	}
}

// callInEpoch sends a request about one shard under the newest epoch, and returns that epoch. If the replica does not accept the request
// and a newer epoch has begun meanwhile, it tries again.
func (t *task) callInEpoch(
	ctx context.Context, primary *replica.Primary, at replicaID, l *link, h head, body ...[]byte,
) (epoch uint64, err error) {
	for {
		newest, ok := t.epochOf(primary, at)
		switch {
		case !ok:
			return 0, errNotMember
		case newest == epoch:
			return 0, err
		}
		epoch, h.Items[0].Epoch = newest, newest
		if h.beginsEpoch() {
			h.SetRecord = t.currentRecord()
		}
		if err = callExpectingTaken(ctx, l, h, body...); !errors.Is(err, errNotTaken) {
			return epoch, err
		}
	}
}

// epochOf returns the current epoch, and whether this machine is still to send the shard to the host. Nimbus may change the record while a
// snapshot is in transit.
func (t *task) epochOf(primary *replica.Primary, at replicaID) (epoch uint64, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	member := t.isMember(at)
	return t.config.Epoch, member && t.primary == primary && t.config.Owner == t.peers.Self
}

// isMember reports whether a replica is sent the changes of its shard. The caller holds mu.
func (t *task) isMember(at replicaID) bool {
	replicas, joining, learners := t.config.Members(at.shard)
	return slices.Contains(slices.Concat(replicas, joining, learners), at.peer)
}

var errNotMember = errors.New("the replica set has changed during the transfer")

var errNotTaken = errors.New("the replica did not accept the request")

// callExpectingTaken sends a request about one shard, and returns errNotTaken unless the replica accepts it.
func callExpectingTaken(ctx context.Context, l *link, h head, body ...[]byte) error {
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	answer, err := l.call(ctx, h, body...)
	if err != nil {
		return err
	}
	if v := verdictOf(answer, 0, h.Items[0].Shard); v != replica.Taken {
		return fmt.Errorf("%s: %w: %d", h.Kind, errNotTaken, v)
	}
	return nil
}

// sendingWork returns the functions that report the progress and the end of a snapshot's transfer to the store. Clients extend their wait
// while they see progress. The functions do nothing unless awaited says that commits wait for the replica.
func (t *task) sendingWork(awaited bool) (advance func(bytes int), end func()) {
	if !awaited {
		return func(int) {}, func() {}
	}
	work := t.peers.Store.BeginWork(t.def.Name, stateapi.PhaseSending)
	return work.Advance, work.End
}

// sendImages replaces a host's replica with a full snapshot. The host switches to the snapshot only on the last frame, which is withheld
// until any change that the snapshot may contain is certain to survive a recovery.
func (t *task) sendImages(
	ctx context.Context, primary *replica.Primary, bulk *link, at replicaID, position replica.Position, in *install,
) error {
	pending := in.pending
	last := head{Kind: kindInstall, Task: t.def, Last: true, Items: []item{{Shard: at.shard, Position: position, Size: len(pending)}}}
	t.mu.Lock()
	awaited := slices.Contains(forShard(t.config.Copies, at.shard), at.peer)
	replaces := slices.ContainsFunc(forShard(t.config.Copies, at.shard), func(p replica.Peer) bool { return slices.Contains(t.config.Full, p) })
	t.mu.Unlock()
	// The bandwidth limit protects the topologies' streams. It is lifted when it would hurt them instead: commits or a moved task wait for
	// this replica, the replica replaces a full host, or the queued changes keep growing.
	urgent := func() bool { return awaited || replaces || t.hasLongBacklog(in) || t.isAwaitedByMove() }
	advance, end := t.sendingWork(awaited)
	defer end()
	request := &upload{ctx: ctx, link: bulk}
	out := &chunkWriter{ctx: ctx, peers: t.peers, urgent: urgent, send: func(piece []byte) error {
		advance(len(piece))
		return request.send(piece)
	}}
	err := t.peers.Store.ExportShard(ctx, t.def.Name, at.shard, out.image)
	if err == nil {
		err = out.flush()
	}
	if err == nil {
		err = t.release(ctx, primary, at.shard, func() bool { return primary.Release(at.shard, position, at.peer) })
	}
	epoch, member := t.epochOf(primary, at)
	last.Items[0].Epoch = epoch
	if err == nil && !member {
		err = errNotMember
	}
	if err != nil {
		request.abandon()
		return err
	}
	return request.finish(last, pending)
}
