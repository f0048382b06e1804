// SPDX-License-Identifier: Apache-2.0

// Beginning a cut on all primaries of a topology. internal/state/relay/cut.go describes the protocol.

package states

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology"
)

const (
	// cutTries is how often a cut is attempted while states are moving or holds expire. cutPause lets the topology catch up in between.
	cutTries = 10
	cutPause = 2 * time.Second
)

func (s *Service) beginCut(ctx context.Context, scope relay.Scope, _ struct{}) (relay.CutInfo, error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return relay.CutInfo{}, extension.WithCode(extension.Unavailable, err)
	}
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return relay.CutInfo{}, err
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
func (s *Service) primaries(ctx context.Context, scope relay.Scope) (byNode map[string][]relay.Task, checkpointed bool, _ error) {
	s.Replication.Need(scope.Topology, scope.Owner)
	listing, err := s.list(ctx, scope, struct{}{})
	if err != nil {
		return nil, false, err
	}
	byNode = map[string][]relay.Task{}
	for _, state := range listing.States {
		task := relay.TaskOf(state.Name)
		switch {
		case state.Left != "":
			continue
		case len(state.Missing) > 0:
			return nil, false, extension.WithCode(extension.Unavailable, errMissing(state))
		case !state.Ready:
			return nil, false, relay.Errorf(extension.Unavailable, "the state of %s is being recovered, or its supervisor %s has no room or is not running; gust top says which",
				task, cmp.Or(s.Model.HostOf(state.Node), state.Node))
		}
		byNode[state.Node] = append(byNode[state.Node], task)
		checkpointed = checkpointed || state.Component == topology.CheckpointID || state.Encoder == stateapi.DataflowEncoder
	}
	if len(byNode) == 0 {
		return nil, false, relay.Errorf(extension.NotFound, "topology %s of the owner %s has no keyed state in this site; gust state ls lists the states",
			scope.Topology, scope.Owner)
	}
	return byNode, checkpointed, nil
}

// errMissing describes a state that cannot be recovered.
func errMissing(state relay.State) error {
	return fmt.Errorf("the state of %s is only on %s; start one of these supervisors again, or give the state up with: gust state rm %s --lost",
		relay.TaskOf(state.Name), strings.Join(state.Missing, ", "), state.Topology)
}

func (s *Service) tryCut(ctx context.Context, scope relay.Scope) (info relay.CutInfo, err error) {
	byNode, checkpointed, err := s.primaries(ctx, scope)
	if err != nil {
		return info, err
	}
	info = relay.CutInfo{ID: rand.Text(), Scope: scope, Site: s.cfg.Site, Checkpointed: checkpointed}
	nodes := slices.Sorted(maps.Keys(byNode))
	if err := s.callEach(ctx, relay.Keep(), scope, nodes, info.ID); err != nil { // This connects before any change is delayed.
		return info, err
	}
	defer func() {
		if err != nil {
			_ = s.callEach(context.WithoutCancel(ctx), relay.End(), scope, nodes, info.ID) // otherwise the cut expires
		}
	}()
	held := make([][]relay.CutState, len(nodes))
	err = onEach(ctx, nodes, func(ctx context.Context, i int, node string) (err error) {
		held[i], err = relay.Hold().Ask(ctx, s, scope, node, relay.HoldRequest{ID: info.ID, Tasks: byNode[node], Delay: checkpointed})
		for j := range held[i] {
			held[i][j].Node = node
		}
		return err
	})
	if err != nil {
		return info, err
	}
	if err := s.callEach(ctx, relay.Release(), scope, nodes, info.ID); err != nil {
		return info, err
	}
	after, _, err := s.primaries(ctx, scope)
	if err != nil {
		return info, err
	}
	if !maps.EqualFunc(byNode, after, slices.Equal) {
		return info, extension.WithCode(extension.Unavailable, errors.New("states of the topology are being created or moved"))
	}
	info.States = slices.SortedFunc(slices.Values(slices.Concat(held...)), func(a, b relay.CutState) int {
		return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task))
	})
	return info, s.addBolts(ctx, scope, info.States)
}

// addBolts fills in the bolts that the records name.
func (s *Service) addBolts(ctx context.Context, scope relay.Scope, states []relay.CutState) error {
	records, err := s.records(ctx, scope)
	bolts := map[string]string{}
	for _, w := range records {
		bolts[w.Def.Component] = max(bolts[w.Def.Component], w.Bolt)
	}
	for i := range states {
		states[i].Bolt = bolts[states[i].Component]
	}
	return err
}
