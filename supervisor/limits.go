// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file keeps the resource limits of a port's worker up to date, and restarts a worker that has run out of memory.

import (
	"cmp"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/supervisor/container"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/monitor"
)

// limitedWorker returns the worker if it has resource limits and is not being stopped, and nil otherwise.
func (p *port) limitedWorker() *running {
	if state := p.machine.State(); p.groups == nil || state != slot.Running && state != slot.WaitingForWorkerStart {
		return nil
	}
	return p.alive[p.machine.Worker()]
}

// resizeGroup sets the worker's limits for the current assignment, which grows and shrinks as executors migrate.
func (p *port) resizeGroup() {
	if w := p.limitedWorker(); w != nil {
		if f := p.files[w.topologyID]; f != nil && f.topology != nil {
			w.process.Limit(container.Topology(*f.topology), p.machine.Current().Resources)
		}
	}
}

// enforceLimits restarts the worker if the kernel has killed one of its children, or if it uses more memory than the supervisor
// tolerates. It also sets the limits of an adopted worker, and retries those that the kernel has refused.
func (p *port) enforceLimits() {
	w, a := p.limitedWorker(), p.machine.Current()
	if w == nil {
		return
	}
	p.resizeGroup()
	if why := cmp.Or(w.process.OutOfMemory(), w.process.Overuse(a, time.Now())); why != "" {
		p.log.Warn("worker ran out of memory, launching another", zap.String("worker_id", w.id), zap.String("detail", why))
		p.step(slot.Restart{Seq: w.seq, Reason: monitor.OutOfMemory + why, Cause: errcode.OutOfMemory})
	}
}
