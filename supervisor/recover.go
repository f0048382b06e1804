// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file finds the workers that an earlier supervisor, gust's or Storm's, has left, and adopts or kills them.

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/storm"
)

// recover adopts every worker that runs for a saved assignment, creates and starts the ports, and returns the ids of the orphaned workers.
func (s *Supervisor) recover(ctx context.Context) (orphans []string) {
	assignments, approved := s.readState()
	ids, err := s.workers.ListWorkers()
	if err != nil {
		s.log.Error("workers of an earlier supervisor cannot be listed", zap.Error(err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saved = assignments
	for _, number := range s.cfg.Ports {
		s.ports[number] = newPort(number, s)
	}
	for _, id := range ids {
		number, ok := approved[id]
		a := assignments[int(number)]
		if !ok || a == nil || !s.adopt(ctx, id, int(number), a) {
			orphans = append(orphans, id)
		}
	}
	for id := range approved {
		if !slices.Contains(ids, id) {
			if err := s.store.ForgetWorker(id); err != nil {
				s.log.Warn("worker could not be removed from the list of approved workers", zap.String("worker_id", id), zap.Error(err))
			}
		}
	}
	for _, number := range slices.Sorted(maps.Keys(s.ports)) {
		s.start(s.ports[number])
	}
	return orphans
}

// readState reads the saved assignments and the approved workers. If they cannot be read even from the backup copy, it sets the
// files aside and starts from scratch. Running workers are then killed as orphans, and Nimbus says what to run.
func (s *Supervisor) readState() (map[int]*storm.LocalAssignment, map[string]int32) {
	saved, err := s.store.LocalAssignments()
	approved, err2 := s.store.ApprovedWorkers()
	if err = errors.Join(err, err2); err != nil {
		aside, err2 := s.store.SetAside()
		s.log.Error("saved state cannot be read; starting with empty local state", zap.String("set_aside", aside), zap.Error(errors.Join(err, err2)))
		return map[int]*storm.LocalAssignment{}, nil
	}
	assignments := make(map[int]*storm.LocalAssignment, len(saved))
	for port, a := range saved {
		if err := localstate.CheckName("topology id", a.TopologyID); err != nil {
			s.log.Error("ignoring a saved assignment", zap.Int32("port", port), zap.Error(err))
			continue
		}
		assignments[int(port)] = a
	}
	return assignments, approved
}

// adopt takes a worker over, if its process runs and its topology's files are here. Callers hold mu.
func (s *Supervisor) adopt(ctx context.Context, id string, number int, a *storm.LocalAssignment) bool {
	logger := s.log.With(zap.String("worker_id", id), zap.Int("port", number), zap.String("topology_id", a.TopologyID))
	w, err := s.workers.Adopt(id)
	if err != nil {
		logger.Warn("worker cannot be adopted", zap.Error(err))
		return false
	}
	if closed(w.Done()) {
		logger.Info("worker has ended while there was no supervisor")
		return false
	}
	if w.User() != s.cfg.Users[a.GetOwner()] {
		logger.Warn("worker does not run as a listed user who owns its topology, it will be ended", zap.String("owner", a.GetOwner()))
		return false
	}
	if socket := w.Getenv(server.SocketVariable); socket != "" && s.cfg.State.Dir != "" && socket != s.cfg.State.SocketPath() {
		logger.Warn(config.GustStateDir+" has changed, so the worker can no longer reach keyed state; it will be restarted", zap.String("its_socket", socket))
		return false
	}
	p := s.ports[number]
	if p == nil {
		p = newPort(number, s)
	}
	// This only reads the disk. A cancellation would look like damage, and a healthy worker would be killed.
	topology, err := s.blobs.Adopt(context.WithoutCancel(ctx), p.request(a))
	if err != nil {
		logger.Warn("files of a running worker's topology are damaged; the worker will be restarted", zap.Error(err))
		return false
	}
	s.ports[number] = p
	s.given[number] = slot.Assigned{Assignment: a}
	p.adopt(w, a, topology)
	logger.Info("worker adopted", zap.Int("pid", w.Pid()))
	return true
}

// adopt makes the port begin with a running worker. It is called before run.
func (p *port) adopt(w *container.Worker, a *storm.LocalAssignment, topology *localizer.Topology) {
	beat, err := w.Heartbeat()
	if err != nil {
		p.log.Warn("worker heartbeat cannot be read", zap.String("worker_id", w.ID()), zap.Error(err))
	}
	r := &running{id: w.ID(), topologyID: a.TopologyID, process: w}
	if beat != nil && beat.TopologyID == a.TopologyID {
		r.version = beat.Version
		p.board.setBeat(p.number, &beat.LSWorkerHeartbeat)
	}
	p.files[a.TopologyID] = &files{topology: topology}
	p.notePeering(topology)
	p.step(slot.Adopted{Assignment: a, Limits: p.cfg.limits(topology, a), Beating: beat != nil})
	r.seq = p.machine.Worker()
	p.alive[r.seq] = r
}

// killOrphans kills orphaned workers and removes their files, so that their ports are free. It gives up on one that does
// not exit in time; the next worker on that port then reports that the port is taken.
func (s *Supervisor) killOrphans(ctx context.Context, ids []string) {
	var all sync.WaitGroup
	defer all.Wait()
	for _, id := range ids {
		all.Go(func() {
			limit, cancel := context.WithTimeout(ctx, s.cfg.Slot.KillGrace+s.cfg.Slot.KillRetry)
			defer cancel()
			if err := s.endStray(limit, id); err != nil {
				s.log.Error("orphaned worker could not be stopped", zap.String("worker_id", id), zap.Error(err))
			}
		})
	}
}

func (s *Supervisor) endStray(ctx context.Context, id string) error {
	w, err := s.workers.Adopt(id)
	if err != nil {
		return err
	}
	if err := w.Kill(ctx, s.cfg.Slot.KillGrace); err != nil {
		return err
	}
	s.log.Info("orphaned worker stopped", zap.String("worker_id", id))
	return errors.Join(w.CleanUp(), s.store.ForgetWorker(id))
}
