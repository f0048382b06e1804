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
	"github.com/gust-stream/gust/stateapi/replica"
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
	return fmt.Errorf("the state of %s is only on %s; start one of these supervisors again. "+
		"If none will return, lose its newest changes with gust state resolve %s --keep stale, or all of it with: gust state rm %[3]s --lost",
		relay.TaskOf(state.Name), strings.Join(state.Missing, ", "), state.Topology)
}

func (s *Service) tryCut(ctx context.Context, scope relay.Scope) (relay.CutInfo, error) {
	began := time.Now()
	info, err := s.hold(ctx, scope, 0)
	if err != nil {
		return info, err
	}
	held := info.Held()
	if _, err := s.release(ctx, scope, held); err != nil {
		return info, err
	}
	if err := s.addRecorded(ctx, scope, info.States, began); err != nil {
		s.endCut(ctx, scope, slices.Collect(maps.Keys(held.Tasks)), info.ID)
		return info, err
	}
	return info, nil
}

// hold begins a cut on all primaries, which delay changes for longer than usual if that is positive.
func (s *Service) hold(ctx context.Context, scope relay.Scope, longer time.Duration) (relay.CutInfo, error) {
	byNode, checkpointed, err := s.primaries(ctx, scope)
	if err != nil {
		return relay.CutInfo{}, err
	}
	info := relay.CutInfo{ID: rand.Text(), Scope: scope, Site: s.cfg.Site, Checkpointed: checkpointed}
	nodes := slices.Sorted(maps.Keys(byNode))
	if err := s.callEach(ctx, relay.Keep(), scope, nodes, info.ID); err != nil { // This connects before any change is delayed.
		return info, err
	}
	held := make([][]relay.CutState, len(nodes))
	err = onEach(ctx, nodes, func(ctx context.Context, i int, node string) (err error) {
		held[i], err = relay.Hold().Ask(ctx, s, scope, node, relay.HoldRequest{ID: info.ID, Tasks: byNode[node], Delay: checkpointed, Longer: longer})
		for j := range held[i] {
			held[i][j].Node = node
		}
		return err
	})
	if err != nil {
		s.endCut(ctx, scope, nodes, info.ID)
		return info, err
	}
	info.States = slices.SortedFunc(slices.Values(slices.Concat(held...)), func(a, b relay.CutState) int {
		return cmp.Or(strings.Compare(a.Component, b.Component), cmp.Compare(a.Task, b.Task))
	})
	return info, nil
}

// release lets changes continue. It ends the cut if a hold has expired, or if the cut does not have exactly the states of the scope.
func (s *Service) release(ctx context.Context, scope relay.Scope, held relay.Held) (none struct{}, err error) {
	if len(held.Tasks) > len(s.Model.Supervisors()) {
		return none, extension.WithCode(extension.Unavailable, errMoved)
	}
	nodes := slices.Sorted(maps.Keys(held.Tasks))
	defer func() {
		if err != nil {
			s.endCut(ctx, scope, nodes, held.ID)
		}
	}()
	if err := s.callEach(ctx, relay.Release(), scope, nodes, held.ID); err != nil {
		return none, err
	}
	after, _, err := s.primaries(ctx, scope)
	if err == nil && !maps.EqualFunc(held.Tasks, after, slices.Equal) {
		err = extension.WithCode(extension.Unavailable, errMoved)
	}
	return none, err
}

var errMoved = errors.New("states of the topology are being created or moved")

func (s *Service) endCut(ctx context.Context, scope relay.Scope, nodes []string, id string) {
	_ = s.callEach(context.WithoutCancel(ctx), relay.End(), scope, nodes, id) // otherwise the cut expires
}

// prepareCut returns an error unless a cut could begin now.
func (s *Service) prepareCut(ctx context.Context, scope relay.Scope, _ struct{}) (none struct{}, _ error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return none, extension.WithCode(extension.Unavailable, err)
	}
	byNode, _, err := s.primaries(ctx, scope)
	if err != nil {
		return none, err
	}
	return none, s.callEach(ctx, relay.Keep(), scope, slices.Collect(maps.Keys(byNode)), rand.Text())
}

// holdCut begins this site's part of a cut of several. The client releases it.
func (s *Service) holdCut(ctx context.Context, scope relay.Scope, longer time.Duration) (relay.CutInfo, error) {
	if err := s.Replication.AwaitSurvey(ctx); err != nil {
		return relay.CutInfo{}, extension.WithCode(extension.Unavailable, err)
	}
	unlock, err := s.lock(ctx, scope)
	if err != nil {
		return relay.CutInfo{}, err
	}
	defer unlock()
	return s.hold(ctx, scope, longer)
}

// addRecorded fills in the bolts, the routings, the bases and the gaps that the records name. The cut is no older than began.
func (s *Service) addRecorded(ctx context.Context, scope relay.Scope, states []relay.CutState, began time.Time) error {
	records, err := s.records(ctx, scope)
	bolts := map[string]string{}
	routings := map[string]string{}
	bases := map[string]string{}
	gaps := map[stateapi.Name][]replica.InputGap{}
	for _, w := range records {
		gaps[w.Def.Name] = w.WithGaps(replica.InputGap{Cause: replica.GapImported, From: began.UnixMilli()}).Gaps
		bolts[w.Def.Component] = max(bolts[w.Def.Component], w.Bolt)
		if w.Left == "" {
			routings[w.Def.Component] = max(routings[w.Def.Component], w.Routing)
			bases[w.Def.Component] = max(bases[w.Def.Component], w.Basis)
		}
	}
	for i := range states {
		states[i].Bolt = bolts[states[i].Component]
		states[i].Routing = routings[states[i].Component]
		states[i].Basis = bases[states[i].Component]
		states[i].Gaps = gaps[states[i].Name]
	}
	return err
}
