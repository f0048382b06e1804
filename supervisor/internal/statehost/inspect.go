// SPDX-License-Identifier: Apache-2.0

// This file reads, checks, restores and removes states at Nimbus's request. internal/stateops declares the operations.

package statehost

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/statecall"
	"github.com/gust-stream/gust/internal/stateops"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/wire"
	"github.com/gust-stream/gust/thrift/extension"
)

// maxDamage limits the length of one description of damage.
const maxDamage = 16 << 10

func (h *Host) inspectOperations(m *statecall.Mux) {
	stateops.Lookup().Handle(m, h.lookup)
	stateops.Browse().Handle(m, h.browse)
	stateops.Describe().Handle(m, h.describe)
	stateops.VerifyHere().Handle(m, h.verifyStates)
	stateops.RestoreHere().Handle(m, h.restoreStates)
	stateops.RemoveHere().Handle(m, h.removeStates)
}

func (h *Host) lookup(ctx context.Context, scope statecall.Scope, q stateops.LookupRequest) (found stateops.Found, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return found, err
	}
	budget := stateops.NewBudget()
	for _, task := range q.Tasks {
		part := stateops.Part{Task: task}
		for _, key := range q.Keys {
			sample, there, err := store.Peek(ctx, scope.Name(task.Component, task.Index), key, min(stateops.GetValueBytes, int(budget)))
			if err != nil {
				found.Unread = append(found.Unread, err.Error())
				break
			}
			switch entry := stateops.Raw(sample); {
			case !there:
			case budget.Fit(&entry):
				part.Entries = append(part.Entries, entry)
			default:
				found.Unread = append(found.Unread, task.String()+" has the key too, but the answer is full")
			}
		}
		if len(part.Entries) > 0 {
			found.Parts = append(found.Parts, part)
		}
	}
	return found, nil
}

func (h *Host) browse(ctx context.Context, scope statecall.Scope, q stateops.BrowseRequest) (page stateops.Browsed, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return page, err
	}
	limits := shard.PageLimits{Entries: min(q.Entries, stateops.MaxEntries), Bytes: min(q.Bytes, stateops.PageBytes), Value: stateops.ScanValueBytes}
	samples, next, err := store.Browse(ctx, scope.Name(q.Task.Component, q.Task.Index), q.Cursor, limits)
	page.Next = next
	for _, sample := range samples {
		page.Entries = append(page.Entries, stateops.Raw(sample))
	}
	return page, err
}

func (h *Host) describe(_ context.Context, scope statecall.Scope, q stateops.Selection) ([]wire.Info, error) {
	m := h.Machine()
	if _, err := h.readyStore(); err != nil || m == nil {
		return nil, statecall.Errorf(extension.Unavailable, "its state server is not ready")
	}
	return slices.DeleteFunc(m.States(), func(i wire.Info) bool { return !scope.Has(i.Name) || !q.Has(i.Name) }), nil
}

func (h *Host) verifyStates(ctx context.Context, scope statecall.Scope, q stateops.Selection) (outcome stateops.Outcome, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return outcome, err
	}
	var damage error
	if scope == (statecall.Scope{}) {
		damage = store.Verify(ctx)
	} else {
		damage = store.VerifySome(ctx, func(n stateapi.Name) bool { return scope.Has(n) && q.Has(n) })
	}
	if damage != nil {
		outcome.Damage = []string{fmt.Sprintf("%.*s", maxDamage, damage)}
	}
	return outcome, ctx.Err()
}

func (h *Host) restoreStates(ctx context.Context, scope statecall.Scope, q stateops.Selection) (outcome stateops.Outcome, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return outcome, err
	}
	infos, err := h.describe(ctx, scope, q)
	for i := range infos {
		if err := store.Restore(ctx, infos[i].Name); err != nil {
			outcome.Damage = append(outcome.Damage, fmt.Sprintf("%.*s", maxDamage, err))
		} else {
			outcome.Done++
		}
	}
	return outcome, err
}

func (h *Host) removeStates(ctx context.Context, scope statecall.Scope, q stateops.RemoveRequest) (outcome stateops.Outcome, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return outcome, err
	}
	infos, err := h.describe(ctx, scope, q.Selection)
	if i := slices.IndexFunc(infos, func(i wire.Info) bool { return i.Connected }); i >= 0 && !q.Force {
		return outcome, statecall.Errorf(extension.Conflict, "%s has opened its state meanwhile", statecall.TaskOf(infos[i].Name))
	}
	for i := range infos {
		n := infos[i].Name
		h.log.Info("remove state", zap.String("topology", n.Topology), zap.String("owner", n.Owner), zap.String("component_id", n.Component),
			zap.Int32("task", n.Task))
		if err := store.Remove(ctx, n); err != nil {
			outcome.Failures = []string{fmt.Sprintf("remove the state of %s: %v", statecall.TaskOf(n), err)}
			break
		}
		outcome.Done++
	}
	return outcome, err
}
