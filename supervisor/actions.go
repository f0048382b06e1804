// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file executes the actions that a slot's state machine returns.

import (
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/storm"
)

func (p *port) carryOut(a slot.Action) {
	switch a := a.(type) {
	case slot.Note:
		p.note(a)
	case slot.Save:
		p.save(a.Assignment)
		p.board.setCurrent(p.number, a.Assignment)
		p.resizeGroup()
	case slot.Retain: // recover.go has claimed the files already
	case slot.Localize:
		p.localize(a.Attempt, a.Assignment)
	case slot.UpdateBlobs:
		p.updateBlobs(a.Attempt, a.Assignment)
	case slot.Release:
		p.release(a.TopologyID)
	case slot.Launch:
		p.shown.launches.Add(1)
		p.launch(a)
	case slot.Prepare:
		p.prepareStandby(a)
	case slot.Discard:
		p.discardStandby(a.Seq)
	case slot.Stop:
		p.stopWorker(a)
	case slot.Remove:
		p.workerSince.Store(0)
		p.remove(a.Seq)
	}
}

func (p *port) localize(attempt int, a *storm.LocalAssignment) {
	f := p.files[a.TopologyID]
	if f == nil {
		f = &files{}
		p.files[a.TopologyID] = f
	}
	ctx, cancel := p.jobs.part()
	f.attempt, f.cancel = attempt, cancel
	rebalanced := p.newlyRebalanced(a.TopologyID)
	p.inTurn(a.TopologyID, func(context.Context) {
		defer cancel()
		if rebalanced { // Localize alone would take the old conf if another port still holds it.
			p.checkBlobs(ctx)
		}
		topology, err := p.fetch(ctx, a)
		p.post(func() slot.Event { return p.localized(attempt, a, topology, err) })
	})
}

// localized turns the result of a download into an event. It returns nil if a newer attempt has replaced this one.
func (p *port) localized(attempt int, a *storm.LocalAssignment, topology *localizer.Topology, err error) slot.Event {
	f := p.files[a.TopologyID]
	if f == nil || attempt < f.attempt {
		return nil
	}
	if err != nil {
		return slot.LocalizationFailed{Attempt: attempt, Reason: err.Error()}
	}
	f.topology = topology
	return slot.Localized{Attempt: attempt, Limits: p.cfg.limits(topology, a)}
}

func (p *port) request(a *storm.LocalAssignment) localizer.Request {
	uses := func(keys []string) bool { return p.uses(a.TopologyID, keys) }
	return localizer.Request{TopologyID: a.TopologyID, Owner: a.GetOwner(), Port: p.number, Changed: p.changed, Uses: uses}
}

// changed queues a blob change for the slot. The localizer calls it from its own goroutine.
func (p *port) changed(c *localizer.Change) {
	p.post(func() slot.Event {
		f := p.files[c.TopologyID]
		if f == nil {
			c.Agree()
			return nil
		}
		f.changes = append(f.changes, c)
		return slot.BlobsChanged{TopologyID: c.TopologyID}
	})
}

// updateBlobs agrees to all offered changes, waits until they are applied, and localizes the topology again, because
// its conf may have changed. If no change was offered, it first asks Nimbus. A change found that way arrives before
// the result of this attempt, so the state machine starts another attempt.
func (p *port) updateBlobs(attempt int, a *storm.LocalAssignment) {
	f := p.files[a.TopologyID]
	if f == nil {
		return
	}
	changes := f.changes
	f.changes = nil
	ctx, cancel := p.jobs.part()
	f.cancel = cancel // f.attempt stays, because the machine may still wait for that result too
	p.inTurn(a.TopologyID, func(context.Context) {
		defer cancel()
		if len(changes) == 0 {
			p.checkBlobs(ctx)
		}
		for _, c := range changes {
			c.Agree()
		}
		for _, c := range changes {
			select {
			case <-c.Done():
			case <-ctx.Done():
			}
			if err := c.Err(); err != nil {
				p.log.Warn("blob was not updated", zap.String("key", c.Key), zap.String("topology_id", c.TopologyID), zap.Error(err))
			}
		}
		topology, err := p.fetch(ctx, a)
		p.post(func() slot.Event { return p.localized(attempt, a, topology, err) })
	})
}

func (p *port) release(topologyID string) {
	f := p.files[topologyID]
	if f != nil && f.cancel != nil {
		f.cancel()
	}
	delete(p.files, topologyID)
	p.inTurn(topologyID, func(context.Context) { p.blobs.Release(topologyID, p.number) })
}

func (p *port) launch(order slot.Launch) {
	seq, a := order.Seq, order.Assignment
	f, standby := p.files[a.TopologyID], p.takeStandby(order.Twin)
	switch {
	case f == nil || f.topology == nil:
		p.endStandby(standby)
		p.post(p.refuse(seq, errors.New("the topology's files have not been downloaded")))
		return
	case p.unsaved:
		p.endStandby(standby)
		p.post(p.refuse(seq, errors.New("the worker's assignment is not saved")))
		return
	}
	topology, question := f.topology, endingQuestion{Topology: a.TopologyID}
	if p.newlyRebalanced(a.TopologyID) {
		question.Since = p.since
	}
	p.launchedSince = p.since
	p.workerSince.Store(p.since)
	p.jobs.run(func(ctx context.Context) {
		p.awaitEnding(ctx, question)
		if order.Plain { // the last workers did not start, possibly because of damaged files
			if err := p.blobs.Repair(ctx, a.TopologyID, p.number); err != nil {
				p.log.Warn("damaged files of the topology could not be fetched again", zap.String("topology_id", a.TopologyID), zap.Error(err))
			}
		}
		if err := errors.Join(p.states.DropObsolete(ctx, topology.ID, topology.Conf), awaitGateway(ctx, p.gateway(a.TopologyID))); err != nil {
			p.endStandby(standby)
			p.post(p.refuse(seq, err))
			return
		}
		w, err := p.startOrRelease(ctx, standby, topology, order)
		p.post(func() slot.Event {
			if err != nil {
				return p.refuse(seq, err)()
			}
			w.seq = seq
			p.alive[seq] = w
			if !p.stopping {
				p.follow(w)
			}
			return slot.Started{Seq: seq}
		})
	})
}

func (p *port) refuse(seq int, err error) report {
	p.refused.Add(1)
	return func() slot.Event { return slot.LaunchFailed{Seq: seq, Reason: err.Error()} }
}

// start approves a new worker id and then starts the process. The order matters, because the next supervisor kills any
// worker that is not approved.
func (p *port) start(ctx context.Context, topology *localizer.Topology, order slot.Launch) (*running, error) {
	a := order.Assignment
	cmd, err := p.freshCommand(topology, a)
	if err != nil {
		return nil, err
	}
	cmd.NoArchive = order.Plain // a damaged archive would crash every launch
	if cmd.Program == "" {
		cmd.LateOptions = p.memberOptions(ctx)
	}
	id := cmd.WorkerID
	if err := p.store.ApproveWorker(id, int32(p.number)); err != nil {
		return nil, err
	}
	process, err := p.workers.Launch(cmd)
	if errors.Is(err, syscall.ENOEXEC) {
		err = wrongSystem(cmd.Program, err)
	}
	if err != nil {
		return nil, errors.Join(err, p.abandon(id))
	}
	return &running{id: id, topologyID: a.TopologyID, process: process}, nil
}

// memberOptions returns the option that hides the silent members of ZooKeeper from a Java worker that starts now, or "". Storm's client
// tries the members in random order, and waits for a lost one for its share of the session timeout.
func (p *port) memberOptions(ctx context.Context) string {
	serving := p.members.ServingMajority(ctx)
	if serving == nil {
		return ""
	}
	hosts := make([]any, len(serving))
	for i, host := range serving {
		hosts[i] = host
	}
	options, err := config.StormOptions(config.Conf{config.StormZookeeperServers: hosts})
	if err != nil {
		p.log.Warn("cannot tell the worker which members of ZooKeeper serve", zap.Error(err))
		return ""
	}
	p.log.Info("the worker gets only the members of ZooKeeper that serve", zap.Strings("hosts", serving))
	return options
}

// freshCommand returns the command for a worker with a new, unique id.
func (p *port) freshCommand(topology *localizer.Topology, a *storm.LocalAssignment) (container.Command, error) {
	random, err := uuid.NewRandom()
	if err != nil {
		return container.Command{}, err
	}
	program, err := p.cfg.program(topology, a)
	if err != nil {
		return container.Command{}, err
	}
	p.notePeering(topology)
	if topology, err = p.cfg.withPython(topology); err != nil {
		return container.Command{}, err
	}
	return p.command(container.Command{
		Topology: container.Topology(*topology), Port: p.number, WorkerID: random.String(), Resources: a.Resources, Program: program,
	}), nil
}

// abandon cleans up after a failed launch.
func (p *port) abandon(id string) error {
	left, err := p.workers.Adopt(id)
	if err == nil {
		err = left.CleanUp()
	}
	return errors.Join(err, p.store.ForgetWorker(id))
}

// follow reports the end of a worker's process.
func (p *port) follow(w *running) {
	w.followed = time.Now()
	p.board.usage.watch(w, p.number)
	p.jobs.run(func(ctx context.Context) {
		select {
		case <-ctx.Done():
		case <-w.process.Done():
			p.post(func() slot.Event { return slot.Exited{Seq: w.seq, Reason: w.process.Exit().String()} })
		}
	})
}

func (p *port) stopWorker(a slot.Stop) {
	w := p.alive[a.Seq]
	if w == nil {
		p.post(func() slot.Event { return slot.Gone{Seq: a.Seq} })
		return
	}
	p.jobs.run(func(ctx context.Context) {
		err := w.process.Kill(ctx, a.Grace)
		p.post(func() slot.Event {
			if err != nil {
				return slot.KillFailed{Seq: a.Seq, Reason: err.Error()}
			}
			return slot.Gone{Seq: a.Seq}
		})
	})
}

func (p *port) remove(seq int) {
	w := p.alive[seq]
	if w == nil {
		return // its launch produced no process
	}
	delete(p.alive, seq)
	p.board.setBeat(p.number, nil)
	p.jobs.run(func(context.Context) { p.discard(w) })
}
