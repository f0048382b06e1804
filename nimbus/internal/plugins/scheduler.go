// SPDX-License-Identifier: Apache-2.0

// The calls of a Java scheduler (storm.scheduler). SchedulerService.java is their other end.

package plugins

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// maxAttempts limits how often one round is sent. The second attempt follows the definitions, and a third one a restart between the two.
	maxAttempts = 3
	// maxStatus limits the status text of a topology, in characters.
	maxStatus = 1000
)

// definitions gives each version of a topology's code a key, under which the host caches it. Only Propose uses it.
type definitions struct {
	keys map[*model.Code]string
	last int
}

type defineCall struct {
	Key      string `json:"key"`
	Conf     string `json:"conf"`
	Strategy string `json:"strategy"`
	Topology []byte `json:"topology"`
}

type roundCall struct {
	Supervisors []model.RoundSupervisor `json:"supervisors"`
	Topologies  []roundTopology         `json:"topologies"`
}

type roundTopology struct {
	ID       string `json:"id"`
	Key      string `json:"key"`
	Owner    string `json:"owner"`
	Workers  int32  `json:"workers"`
	Launched int32  `json:"launched"`
	// Executors holds the first and the last task of each executor, by component.
	Executors map[string][][2]int64 `json:"executors"`
	Running   []worker              `json:"running"`
}

type worker struct {
	Node      string     `json:"node"`
	Port      int32      `json:"port"`
	Executors [][2]int32 `json:"executors"`
}

type roundReply struct {
	// Missing lists the keys that the host does not know. If there are any, the scheduler has not run.
	Missing       []string            `json:"missing"`
	Workers       map[string][]worker `json:"workers"`
	Statuses      map[string]string   `json:"statuses"`
	IsolatedNodes map[string]float64  `json:"isolated_nodes"`
}

// Schedules reports whether a Java scheduler is configured, for all topologies or for those with certain strategies.
func (r *Runner) Schedules() bool { return r.has(schedulerService) }

// ReportIdle ends the scheduler's problems, because no topology needs it any more.
func (r *Runner) ReportIdle() {
	r.resolve(schedulerService)
	r.ReportRefused(nil)
}

// Propose runs one round of the Java scheduler, and returns its proposals by topology id. It must not be called concurrently.
func (r *Runner) Propose(ctx context.Context, round *model.Round) (map[string]model.Proposal, error) {
	// Storm's schedulers do not expect a topology without executors, such as one whose tasks all run in other sites.
	round = &model.Round{
		Supervisors: round.Supervisors,
		Topologies:  slices.DeleteFunc(slices.Clone(round.Topologies), func(t model.RoundTopology) bool { return len(t.Executors) == 0 }),
	}
	call := r.definitions.encode(round)
	for range maxAttempts {
		var reply roundReply
		if err := r.host.Call(ctx, schedulerService, "schedule", call, &reply); err != nil {
			return nil, r.outcome(ctx, schedulerService, err)
		}
		if len(reply.Missing) == 0 {
			r.isolatedNodes.Store(&reply.IsolatedNodes)
			return reply.proposals(), r.outcome(ctx, schedulerService, nil)
		}
		for i, t := range round.Topologies {
			if key := call.Topologies[i].Key; slices.Contains(reply.Missing, key) {
				if err := r.define(ctx, key, t.Code); err != nil {
					return nil, r.outcome(ctx, schedulerService, fmt.Errorf("send topology %s to the scheduler: %w", t.ID, err))
				}
			}
		}
	}
	return nil, errors.New("the plug-in host was restarted repeatedly during one round")
}

func (r *Runner) define(ctx context.Context, key string, code *model.Code) error {
	conf, err := code.Conf.JSON()
	if err != nil {
		return err
	}
	encoded, err := rpc.Encode(ctx, code.User)
	if err != nil {
		return err
	}
	// A topology may have been stored by Storm, or before the conf was changed, so its strategy is checked again before Java can load it.
	strategy := config.Strategy(code.Conf)
	if !config.AllowsStrategy(r.cfg.Conf, strategy) {
		strategy = config.Strategy(r.cfg.Conf)
	}
	return r.host.Call(ctx, schedulerService, "define", defineCall{Key: key, Conf: string(conf), Strategy: strategy, Topology: encoded}, nil)
}

// IsolatedNodes returns how many machines the multitenant scheduler guarantees to a user, or nil if it guarantees none.
func (r *Runner) IsolatedNodes(user string) *int32 {
	if pools := r.isolatedNodes.Load(); pools != nil {
		if nodes, ok := (*pools)[user]; ok {
			return new(int32(nodes))
		}
	}
	return nil
}

// encode builds the call for a round, and forgets the keys of all code that is not part of it.
func (d *definitions) encode(round *model.Round) roundCall {
	call, keys := roundCall{Supervisors: round.Supervisors}, make(map[*model.Code]string, len(round.Topologies))
	for _, t := range round.Topologies {
		if keys[t.Code] = d.keys[t.Code]; keys[t.Code] == "" {
			d.last++
			keys[t.Code] = strconv.Itoa(d.last)
		}
		executors := map[string][][2]int64{}
		for _, id := range t.Executors {
			executors[t.Components[id]] = append(executors[t.Components[id]], id)
		}
		call.Topologies = append(call.Topologies, roundTopology{
			ID: t.ID, Key: keys[t.Code], Owner: t.Base.GetOwner(), Workers: t.Base.NumWorkers, Launched: t.Base.GetLaunchTimeSecs(),
			Executors: executors, Running: workersOf(t.Running),
		})
	}
	d.keys = keys
	return call
}

func workersOf(placements []scheduler.Placement) (workers []worker) {
	index := map[scheduler.Slot]int{}
	for _, p := range placements {
		i, ok := index[p.Slot]
		if !ok {
			i, index[p.Slot] = len(workers), len(workers)
			workers = append(workers, worker{Node: p.Slot.Node, Port: p.Slot.Port})
		}
		workers[i].Executors = append(workers[i].Executors, [2]int32{p.Executor.Start, p.Executor.End})
	}
	return workers
}

func (reply *roundReply) proposals() map[string]model.Proposal {
	out := make(map[string]model.Proposal, len(reply.Workers))
	for id, status := range reply.Statuses {
		out[id] = model.Proposal{Status: fmt.Sprintf("%.*s", maxStatus, status)}
	}
	for id, workers := range reply.Workers {
		proposal := out[id]
		for _, w := range workers {
			for _, e := range w.Executors {
				proposal.Placements = append(proposal.Placements, scheduler.Placement{
					Executor: scheduler.Executor{Start: e[0], End: e[1]}, Slot: scheduler.Slot{Node: w.Node, Port: w.Port},
				})
			}
		}
		out[id] = proposal
	}
	return out
}
