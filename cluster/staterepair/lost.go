// SPDX-License-Identifier: Apache-2.0

// This file gives up states whose supervisors are unreachable.

package staterepair

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// abandonTimeout limits the wait for Nimbus in Abandon.
const abandonTimeout = 20 * time.Second

// RemoveLost abandons the states that picks accepts and whose holders are all unreachable, so that their tasks start with empty state. It
// returns their number. With force, it also abandons states that are being recovered: a recovery never ends if its sources are up but have
// lost the data.
func RemoveLost(ctx context.Context, state *cluster.State, picks func(stateapi.Name) bool, force bool) (int, error) {
	records, _, err := statestore.New(state).Records(ctx)
	if err != nil {
		return 0, err
	}
	var lost []*replica.SetRecord
	for i := range records {
		if w := &records[i].Word; picks(w.Def.Name) && (len(w.Missing) > 0 || force && !w.Config.Opened) {
			lost = append(lost, w)
		}
	}
	unrecorded, err := stateview.Conflicts(ctx, state, picks)
	if err != nil {
		return 0, err
	}
	unrecorded = slices.DeleteFunc(unrecorded, stateview.Conflict.Recorded)
	if err := settle(ctx, state, unrecorded, replica.KeepNone); err != nil {
		return 0, err
	}
	return len(lost) + len(unrecorded), Abandon(ctx, state, lost)
}

// Abandon asks Nimbus to discard the histories of some records, and waits until it has.
func Abandon(ctx context.Context, state *cluster.State, records []*replica.SetRecord) error {
	store, from := statestore.New(state), replica.Peer("gust-state-rm-"+rand.Text())
	for _, w := range records {
		if err := store.SendReport(ctx, replica.Report{Def: w.Def, From: from, Epoch: w.Config.Epoch, Gone: true}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, abandonTimeout)
	defer cancel()
	for _, w := range records {
		for {
			now, err := store.Record(ctx, w.Def.Name)
			if err == nil && now.Config.Epoch != w.Config.Epoch {
				break
			}
			if err == nil {
				err = clock.Wait(ctx, 50*time.Millisecond)
			}
			if err != nil {
				return errors.Join(fmt.Errorf("nimbus has not yet given up the state of task %d of %s; it will when it runs", w.Def.Task, w.Def.Component), err)
			}
		}
	}
	return nil
}

// Unreport takes removed states out of the inventory of a supervisor that is down, because Nimbus would still check submits against them.
// If the supervisor returns, it writes its inventory again.
func Unreport(ctx context.Context, state *cluster.State, node string, removed func(stateapi.Name) bool) error {
	store := statestore.New(state)
	inventory, err := store.Inventory(ctx, node)
	if err != nil {
		return err
	}
	var kept []statestore.StateComponent
	for _, c := range inventory.Components {
		if c = c.Without(removed); len(c.Here) > 0 {
			kept = append(kept, c)
		}
	}
	inventory.Components = kept
	return store.SetInventory(ctx, node, inventory)
}
