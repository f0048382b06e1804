// SPDX-License-Identifier: Apache-2.0

// The calls that change the log levels of workers and request profiling.

package nimbus

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// SetLogConfig sets or removes the given log levels of a topology's workers, and keeps the others.
func (n *Nimbus) SetLogConfig(ctx context.Context, id string, change *storm.LogConfig) error {
	t, err := n.existing(ctx, id)
	if err != nil {
		return err
	}
	var next *storm.LogConfig
	write := func(*model.Topology) error {
		old, err := n.cluster.LogConfig(ctx, t.ID)
		if err != nil {
			return err
		}
		if old == nil {
			old = storm.NewLogConfig()
		}
		if next, err = mergeLogConfig(old, change, n.now()); err != nil {
			return err
		}
		return n.cluster.SetLogConfig(ctx, t.ID, next)
	}
	return n.multisite.Order(ctx, t, func() error { return n.model.Change(t.ID, write) }, func(o *multisite.Order) { o.Levels = next })
}

// mergeLogConfig returns the log levels after a change. It does not modify its arguments.
func mergeLogConfig(old, change *storm.LogConfig, now time.Time) (*storm.LogConfig, error) {
	next := storm.NewLogConfig()
	levels := map[string]*storm.LogLevel{}
	for name, level := range old.GetNamedLoggerLevel() {
		kept := *level
		kept.Action = storm.LogLevelAction_UNCHANGED
		levels[name] = &kept
	}
	for name, level := range change.GetNamedLoggerLevel() {
		if name == "" {
			return nil, apierr.Refuse("named loggers need a valid name, use ROOT for the root logger")
		}
		if level == nil {
			continue
		}
		switch level.Action {
		case storm.LogLevelAction_UPDATE:
			set := *level
			set.ResetLogLevelTimeoutEpoch = nil
			if secs := int64(level.GetResetLogLevelTimeoutSecs()); secs > 0 {
				set.ResetLogLevelTimeoutEpoch = new(now.UnixMilli() + secs*1000)
			}
			levels[name] = &set
		case storm.LogLevelAction_REMOVE:
			delete(levels, name)
		case storm.LogLevelAction_UNCHANGED:
		}
	}
	next.NamedLoggerLevel = levels
	return next, nil
}

// GetLogConfig returns the log levels of a topology's workers.
func (n *Nimbus) GetLogConfig(ctx context.Context, id string) (*storm.LogConfig, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	levels, err := n.cluster.LogConfig(ctx, t.ID)
	if err != nil {
		return nil, err
	}
	if levels == nil {
		levels = storm.NewLogConfig()
	}
	return levels, nil
}

// SetWorkerProfiler asks the supervisor of a worker for a profiling action.
func (n *Nimbus) SetWorkerProfiler(ctx context.Context, id string, request *storm.ProfileRequest) error {
	t, err := n.existing(ctx, id)
	if err != nil {
		return err
	}
	if request == nil || request.NodeInfo == nil || len(request.NodeInfo.Port) == 0 {
		return apierr.Refuse("a profiling request needs a host and a port")
	}
	return n.cluster.SetProfileRequest(ctx, t.ID, request)
}

// GetComponentPendingProfileActions returns the newest pending request of one kind for each worker of a component.
func (n *Nimbus) GetComponentPendingProfileActions(ctx context.Context, id, component string, action storm.ProfileAction) ([]*storm.ProfileRequest, error) {
	t, err := n.existing(ctx, id)
	if err != nil {
		return nil, err
	}
	requests, err := n.cluster.ProfileRequests(ctx, t.ID)
	if err != nil {
		return nil, err
	}
	newest := map[model.Slot]*storm.ProfileRequest{}
	for _, r := range requests {
		if r.NodeInfo == nil || r.Action != action {
			continue
		}
		at := model.SlotOf(r.NodeInfo)
		if old := newest[at]; old == nil || r.GetTimeStamp() > old.GetTimeStamp() {
			newest[at] = r
		}
	}
	out := []*storm.ProfileRequest{}
	for at := range hostPorts(t, component) {
		if r := newest[at]; r != nil {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b *storm.ProfileRequest) int {
		return int(model.SlotOf(a.NodeInfo).Port - model.SlotOf(b.NodeInfo).Port)
	})
	return out, nil
}

// hostPorts is where a component runs, by host name and port.
func hostPorts(t *model.Topology, component string) map[model.Slot]bool {
	out := map[model.Slot]bool{}
	for id, info := range t.LocalSlots() {
		if t.Components[id] == component {
			at := model.SlotOf(info)
			at.Node = t.Assignment.NodeHost[at.Node]
			out[at] = true
		}
	}
	return out
}

// existing finds a topology by id. It fails if the model is not loaded.
func (n *Nimbus) existing(ctx context.Context, id string) (*model.Topology, error) {
	if err := n.election.CheckLoaded(); err != nil {
		return nil, err
	}
	if t := admitted(ctx, n.model.ByID(id)); t != nil {
		return t, nil
	}
	return nil, apierr.UnknownID(id)
}
