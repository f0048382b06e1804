// SPDX-License-Identifier: Apache-2.0

// Probing a suspect supervisor before it is declared lost. A worker whose supervisor has died sends heartbeats directly to Nimbus,
// but only after trying its supervisor for ten seconds or more, which exceeds the detection timeout. Its port answers at once.

package failure

import (
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/thrift/witness"
)

// probers is the number of probes that run at once.
const probers = 64

// worker is the address of a worker and the executors that it runs.
type worker struct {
	topology  string
	node      string
	addr      string
	executors []storm.ExecutorID
}

// offer hands supervisors to Run, unless their last probe is still in progress.
func offer(to chan<- map[string]bool, nodes map[string]bool) {
	if len(nodes) == 0 {
		return
	}
	select {
	case to <- nodes:
	default:
	}
}

// watch publishes the awaited workers and has their machines probed, because one that has rebooted answers that they have ended.
func (fd *Detector) watch(awaited map[model.WorkerID]model.Wait) {
	fd.awaited.Store(&awaited)
	nodes := map[string]bool{}
	for worker := range awaited {
		nodes[worker.Slot.Node] = true
	}
	offer(fd.watched, nodes)
}

// Run probes the supervisors that Poll finds, until ctx ends. The suspects have a goroutine of their own, because their probes must not wait.
func (fd *Detector) Run(ctx context.Context) error {
	var group sync.WaitGroup
	for _, offers := range []<-chan map[string]bool{fd.suspects, fd.watched} {
		group.Go(func() {
			for {
				select {
				case <-ctx.Done():
					return
				case nodes := <-offers:
					fd.probe(ctx, nodes)
				}
			}
		})
	}
	group.Wait()
	return ctx.Err()
}

// probe connects to the workers of the suspects and asks witnesses about them, and records every sign of life. Those come before the
// suspects' detection timeout ends. For a suspect that has never reported, it also waits for the answer that a witness cannot reach it.
func (fd *Detector) probe(ctx context.Context, suspects map[string]bool) {
	limit := probeAhead(fd.cfg.Detection) * 3 / 4
	var group errgroup.Group
	group.SetLimit(probers)
	for _, w := range workersOn(fd.Model.All(), suspects) {
		group.Go(func() error {
			conn, err := (&net.Dialer{Timeout: limit}).DialContext(ctx, "tcp", w.addr)
			if errors.Is(err, syscall.ECONNREFUSED) && fd.supervisorHasEnded(ctx, w.node, limit) {
				fd.refused(w.topology, w.executors, fd.Now())
			}
			if err != nil {
				return nil //nolint:nilerr // A failed connection only means no sign of life.
			}
			_ = conn.Close() // Nothing was sent.
			fd.answered(w.topology, w.executors, fd.cfg.TaskTimeout, fd.Now())
			fd.Log.Debug("a worker of a suspect supervisor is alive", zap.String("topology_id", w.topology), zap.String("address", w.addr))
			return nil
		})
	}
	for _, w := range witnesses(slices.Collect(maps.Keys(fd.Model.Supervisors())), suspects, fd.heartbeats, fd.Now()) {
		addr, info := fd.Model.SupervisorAddr(w)
		if info == nil {
			continue
		}
		for node := range suspects {
			group.Go(func() error {
				ctx, cancel := context.WithTimeout(ctx, fd.witnessLimit(node, limit))
				defer cancel()
				lives, err := witness.AskWith(ctx, fd.cfg.Supervisors.Config(rpc.ClientConfig{}), addr, node)
				if lives {
					fd.reachedByPeer(node, fd.Now())
				} else if err == nil {
					fd.missedByPeer(node, fd.Now())
				}
				fd.Log.Debug("asked a witness about a suspect supervisor",
					zap.String("node", node), zap.String("asked", w), zap.Bool("lives", lives), zap.Error(err))
				return nil
			})
		}
	}
	_ = group.Wait() // no goroutine of it returns an error
}

// supervisorHasEnded reports whether a silent supervisor's process is gone. Only then does a refused connection show that a worker has ended too,
// because a firewall may reject connections to the workers of a machine that is only frozen.
func (fd *Detector) supervisorHasEnded(ctx context.Context, node string, limit time.Duration) bool {
	addr := fd.lastAddr(node)
	if addr == "" { // It has left before it became a suspect.
		return true
	}
	for other := range fd.Model.Supervisors() {
		if successor, _ := fd.Model.SupervisorAddr(other); other != node && successor == addr {
			return true
		}
	}
	conn, err := (&net.Dialer{Timeout: limit}).DialContext(ctx, "tcp", addr)
	if err == nil {
		_ = conn.Close() // Nothing was sent.
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// lastAddr returns the address of a supervisor, also after the session of a frozen one has expired.
func (fd *Detector) lastAddr(node string) string {
	if addr, info := fd.Model.SupervisorAddr(node); info != nil {
		fd.addrs.Store(node, addr)
	}
	stored, _ := fd.addrs.Load(node)
	addr, _ := stored.(string)
	return addr
}

// missLimit exceeds the second for which a witness tries to reach a supervisor.
const missLimit = 1500 * time.Millisecond

// witnessLimit returns how long the answer of a witness about a suspect is of use.
func (fd *Detector) witnessLimit(node string, usual time.Duration) time.Duration {
	if _, reported := fd.SupervisorSilence(node, fd.Now()); !reported {
		return missLimit
	}
	return usual
}

// workersOn lists the workers that assignments put on the given supervisors.
func workersOn(topologies []*model.Topology, nodes map[string]bool) []worker {
	var out []worker
	for _, t := range topologies {
		if t.Assignment == nil {
			continue
		}
		for slot, executors := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
			if host := t.Assignment.NodeHost[slot.Node]; nodes[slot.Node] && host != "" {
				out = append(out, worker{topology: t.ID, node: slot.Node, addr: net.JoinHostPort(host, strconv.FormatInt(slot.Port, 10)), executors: executors})
			}
		}
	}
	return out
}
