// SPDX-License-Identifier: Apache-2.0

// Beginning a cut on all primaries of a topology. internal/statecall/cut.go describes the protocol.

package states

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology"
)

const (
	// cutTries is how often a cut is attempted while states are moving or holds expire. cutPause lets the topology catch up in between.
	cutTries = 10
	cutPause = 2 * time.Second
)

func (s *Service) beginCut(ctx context.Context, scope statecall.Scope, _ struct{}) (statecall.CutInfo, error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return statecall.CutInfo{}, extension.WithCode(extension.Unavailable, err)
	}
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return statecall.CutInfo{}, err
	}
	defer unlock()
	for try := 1; ; try++ {
		info, err := s.tryCut(ctx, scope)
		if extension.CodeOf(err) != extension.Unavailable || try == cutTries || clock.Wait(ctx, cutPause) != nil {
			return info, err
		}
	}
}

// primaries returns the states that a cut includes, by their primary.
func (s *Service) primaries(ctx context.Context, scope statecall.Scope) (byNode map[string][]statecall.Task, checkpointed bool, _ error) {
	listing, err := s.list(ctx, scope, struct{}{})
	if err != nil {
		return nil, false, err
	}
	byNode = map[string][]statecall.Task{}
	for _, state := range listing.States {
		task := statecall.TaskOf(state.Name)
		switch {
		case state.Left != "":
			continue
		case !state.Ready:
			return nil, false, statecall.Errorf(extension.Unavailable, "the state of %s is being recovered, or its supervisor %s is not running",
				task, cmp.Or(s.Model.HostOf(state.Node), state.Node))
		}
		byNode[state.Node] = append(byNode[state.Node], task)
		checkpointed = checkpointed || state.Component == topology.CheckpointID || state.Encoder == stateapi.DataflowEncoder
	}
	if len(byNode) == 0 {
		return nil, false, statecall.Errorf(extension.NotFound, "topology %s of the owner %s has no keyed state in this site; gust state ls lists the states",
			scope.Topology, scope.Owner)
	}
	return byNode, checkpointed, nil
}

func (s *Service) tryCut(ctx context.Context, scope statecall.Scope) (info statecall.CutInfo, err error) {
	byNode, checkpointed, err := s.primaries(ctx, scope)
	if err != nil {
		return info, err
	}
	info = statecall.CutInfo{ID: rand.Text(), Scope: scope, Site: s.cfg.Site, Checkpointed: checkpointed}
	nodes := slices.Sorted(maps.Keys(byNode))
	if err := s.callEach(ctx, statecall.Keep(), scope, nodes, info.ID); err != nil { // This connects before any change is delayed.
		return info, err
	}
	defer func() {
		if err != nil {
			_ = s.callEach(context.WithoutCancel(ctx), statecall.End(), scope, nodes, info.ID) // otherwise the cut expires
		}
	}()
	held := make([][]statecall.CutState, len(nodes))
	err = onEach(ctx, nodes, func(ctx context.Context, i int, node string) (err error) {
		held[i], err = statecall.Hold().Ask(ctx, s, scope, node, statecall.HoldRequest{ID: info.ID, Tasks: byNode[node], Delay: checkpointed})
		for j := range held[i] {
			held[i][j].Node = node
		}
		return err
	})
	if err != nil {
		return info, err
	}
	if err := s.callEach(ctx, statecall.Release(), scope, nodes, info.ID); err != nil {
		return info, err
	}
	after, _, err := s.primaries(ctx, scope)
	if err != nil {
		return info, err
	}
	if !maps.EqualFunc(byNode, after, slices.Equal) {
		return info, extension.WithCode(extension.Unavailable, errors.New("states of the topology are being created or moved"))
	}
	info.States = slices.SortedFunc(slices.Values(slices.Concat(held...)), func(a, b statecall.CutState) int {
		return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task))
	})
	return info, nil
}
