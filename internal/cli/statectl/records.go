// SPDX-License-Identifier: Apache-2.0

// This file reads replica-set records, and asks Nimbus to change them.

package statectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/internal/termtext"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Records returns the replica-set records of the states that match a filter.
func Records(ctx context.Context, state *cluster.State, filter Filter) (map[stateapi.Name]*replica.Word, error) {
	all, _, err := statestore.New(state).Records(ctx)
	if err != nil {
		return nil, err
	}
	records := map[stateapi.Name]*replica.Word{}
	for i := range all {
		if filter.Matches(all[i].Def.Name) {
			records[all[i].Def.Name] = &all[i].Word
		}
	}
	return records, nil
}

// resolveTimeout limits the wait for Nimbus, which may itself be waiting for unreachable supervisors.
const resolveTimeout = time.Minute

// Resolve asks Nimbus to keep one history of each conflict, and waits until it has settled them all. It sends no request unless
// keep applies to every conflict. After a failure it withdraws the requests that Nimbus has not yet acted on.
func Resolve(ctx context.Context, state *cluster.State, all []stateview.Conflict, keep string) error {
	from := replica.Peer(fmt.Sprintf("gust-state-resolve-%d", os.Getpid()))
	var reports []replica.Report
	for _, c := range all {
		report, err := c.Choice(keep)
		if err != nil {
			return fmt.Errorf("%w. Nothing was changed", err)
		}
		report.From = from
		reports = append(reports, report)
	}
	waiting, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	for _, report := range reports {
		if err := statestore.New(state).SendReport(waiting, report); err != nil {
			return errors.Join(err, statestore.New(state).WithdrawReports(ctx, string(from)))
		}
	}
	for _, report := range reports {
		if err := awaitChoice(waiting, state, report); err != nil {
			return errors.Join(err, statestore.New(state).WithdrawReports(ctx, string(from)))
		}
	}
	return nil
}

// awaitChoice returns when Nimbus has answered a choice, with an error if a conflict is left.
func awaitChoice(ctx context.Context, state *cluster.State, report replica.Report) error {
	for {
		pending, err := statestore.New(state).Reports(ctx)
		if err == nil && !slices.ContainsFunc(pending, func(r statestore.Report) bool { return r.From == report.From && r.Def == report.Def }) {
			break
		}
		if err = cmp.Or(err, clock.Wait(ctx, 50*time.Millisecond)); err != nil {
			return fmt.Errorf("nimbus has not resolved the conflict of task %d of %s; is it running? %w", report.Def.Task, report.Def.Component, err)
		}
	}
	if w, err := statestore.New(state).Record(ctx, report.Def.Name); err == nil && report.Keep == replica.KeepNone && w.Exists() && len(w.Discarded) == 0 {
		return fmt.Errorf("the state of task %d of %s was rebuilt meanwhile and is kept; look at gust state ls again", report.Def.Task, report.Def.Component)
	}
	left, err := stateview.Conflicts(ctx, state, func(n stateapi.Name) bool { return n == report.Def.Name })
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("the state of task %d of %s changed meanwhile and still has a conflict; look at gust state conflicts again", report.Def.Task, report.Def.Component)
	}
	return err
}

// removeLostTimeout limits the wait for Nimbus in RemoveLost.
const removeLostTimeout = 20 * time.Second

// RemoveLost asks Nimbus to abandon the states whose holders are all unreachable, so that their tasks start with empty state.
// With force, it also abandons states that are being recovered: a recovery never ends if its sources are up but have lost the data.
func RemoveLost(ctx context.Context, state *cluster.State, out io.Writer, filter Filter, force, asJSON bool) error {
	records, err := Records(ctx, state, filter)
	if err != nil {
		return err
	}
	maps.DeleteFunc(records, func(_ stateapi.Name, w *replica.Word) bool { return len(w.Missing) == 0 && (w.Config.Opened || !force) })
	unrecorded, err := stateview.Conflicts(ctx, state, filter.Matches)
	if err != nil {
		return err
	}
	unrecorded = slices.DeleteFunc(unrecorded, stateview.Conflict.Recorded)
	count := len(records) + len(unrecorded)
	if count == 0 {
		return fmt.Errorf("no task of topology %s is waiting for a lost state", filter.Topology)
	}
	if err := Resolve(ctx, state, unrecorded, replica.KeepNone); err != nil {
		return err
	}
	from := replica.Peer(fmt.Sprintf("gust-state-rm-%d", os.Getpid()))
	for _, w := range records {
		if err := statestore.New(state).SendReport(ctx, replica.Report{Def: w.Def, From: from, Epoch: w.Config.Epoch, Gone: true}); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, removeLostTimeout)
	defer cancel()
	for name, w := range records {
		for {
			now, err := statestore.New(state).Record(ctx, name)
			if err == nil && now.Config.Epoch != w.Config.Epoch {
				break
			}
			if err == nil {
				err = clock.Wait(ctx, 50*time.Millisecond)
			}
			if err != nil {
				return errors.Join(fmt.Errorf("nimbus has not yet given up the state of task %d of %s; it will when it runs", name.Task, name.Component), err)
			}
		}
	}
	if asJSON {
		return termtext.PrintJSON(out, map[string]int{"given_up": count})
	}
	_, err = fmt.Fprintf(out, "gave up the states of %d tasks, which now start with empty state\n", count)
	return err
}
