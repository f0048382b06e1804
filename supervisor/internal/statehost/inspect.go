// SPDX-License-Identifier: Apache-2.0

// This file reads, checks, restores and removes states at Nimbus's request. internal/state/inspect declares the operations.

package statehost

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/wire"
	"github.com/gust-stream/gust/thrift/extension"
)

// maxDamage limits the length of one description of damage.
const maxDamage = 16 << 10

func (h *Host) inspectOperations(m *relay.Mux) {
	inspect.Lookup().Handle(m, h.lookup)
	inspect.Browse().Handle(m, h.browse)
	inspect.Describe().Handle(m, h.describe)
	inspect.VerifyHere().Handle(m, h.verifyStates)
	inspect.RestoreHere().Handle(m, h.restoreStates)
	inspect.RemoveHere().Handle(m, h.removeStates)
}

func (h *Host) lookup(ctx context.Context, scope relay.Scope, q inspect.LookupRequest) (found inspect.Found, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return found, err
	}
	budget := inspect.NewBudget()
	for _, task := range q.Tasks {
		part := inspect.Part{Task: task}
		for _, key := range q.Keys {
			sample, there, err := store.Peek(ctx, scope.Name(task.Component, task.Index), key, min(inspect.GetValueBytes, int(budget)))
			if err != nil {
				found.Unread = append(found.Unread, err.Error())
				break
			}
			switch entry := inspect.Raw(sample); {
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

func (h *Host) browse(ctx context.Context, scope relay.Scope, q inspect.BrowseRequest) (page inspect.Browsed, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return page, err
	}
	limits := shard.PageLimits{Entries: min(q.Entries, inspect.MaxEntries), Bytes: min(q.Bytes, inspect.PageBytes), Value: inspect.ScanValueBytes}
	samples, next, err := store.Browse(ctx, scope.Name(q.Task.Component, q.Task.Index), q.Cursor, limits)
	page.Next = next
	for _, sample := range samples {
		page.Entries = append(page.Entries, inspect.Raw(sample))
	}
	return page, err
}

func (h *Host) describe(_ context.Context, scope relay.Scope, q inspect.Selection) ([]wire.Info, error) {
	m := h.Machine()
	if _, err := h.readyStore(); err != nil || m == nil {
		return nil, relay.Errorf(extension.Unavailable, "its state server is not ready")
	}
	return slices.DeleteFunc(m.States(), func(i wire.Info) bool { return !scope.Has(i.Name) || !q.Includes(i.Definition) }), nil
}

func (h *Host) verifyStates(ctx context.Context, scope relay.Scope, q inspect.Selection) (outcome inspect.Outcome, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return outcome, err
	}
	var damage error
	if scope == (relay.Scope{}) {
		damage = store.Verify(ctx)
	} else {
		damage = store.VerifySome(ctx, func(n stateapi.Name) bool { return scope.Has(n) && q.Has(n) })
	}
	if damage != nil {
		outcome.Damage = []string{fmt.Sprintf("%.*s", maxDamage, damage)}
	}
	return outcome, ctx.Err()
}

func (h *Host) restoreStates(ctx context.Context, scope relay.Scope, q inspect.Selection) (outcome inspect.Outcome, _ error) {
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

func (h *Host) removeStates(ctx context.Context, scope relay.Scope, q inspect.RemoveRequest) (outcome inspect.Outcome, _ error) {
	store, err := h.readyStore()
	if err != nil {
		return outcome, err
	}
	infos, err := h.describe(ctx, scope, q.Selection)
	if i := slices.IndexFunc(infos, func(i wire.Info) bool { return i.Connected }); i >= 0 && !q.Force {
		return outcome, relay.Errorf(extension.Conflict, "%s has opened its state meanwhile", relay.TaskOf(infos[i].Name))
	}
	for i := range infos {
		n := infos[i].Name
		h.log.Info("remove state", zap.String("topology", n.Topology), zap.String("owner", n.Owner), zap.String("component_id", n.Component),
			zap.Int32("task", n.Task))
		if err := store.Remove(ctx, n); err != nil {
			outcome.Failures = []string{fmt.Sprintf("remove the state of %s: %v", relay.TaskOf(n), err)}
			break
		}
		outcome.Done++
	}
	return outcome, err
}
