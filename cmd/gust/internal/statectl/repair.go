// SPDX-License-Identifier: Apache-2.0

// This file verifies, restores and removes the states of one machine.

package statectl

import (
	"fmt"
	"io"
	"slices"

	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

// Verify has the server check every state, prints the result, and reports whether any state is damaged.
func (c *Client) Verify(out io.Writer, asJSON bool) (damaged bool, err error) {
	f, err := c.Ask(wire.Verify, nil)
	if err != nil {
		return false, err
	}
	damage := f.String()
	if err := f.End(); err != nil {
		return false, err
	}
	var outcome inspect.Outcome
	if damage != "" {
		outcome.Damage = []string{damage}
	}
	return damage != "", PrintVerified(out, outcome, asJSON)
}

// listSome is like List, but fails if no state matches.
func (c *Client) listSome(filter Filter) ([]wire.Info, error) {
	infos, err := c.List(filter)
	if err == nil && len(infos) == 0 {
		err = fmt.Errorf("no such state of topology %s on this machine", filter.Topology)
	}
	return infos, err
}

// Remove deletes the matching states. Without force, it deletes nothing if a task has one of them open.
func (c *Client) Remove(filter Filter, force bool) (removed []stateapi.Name, _ error) {
	infos, err := c.listSome(filter)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(infos, func(i wire.Info) bool { return i.Connected }); i >= 0 && !force {
		return nil, fmt.Errorf("task %d of %s has its state open; kill the topology first, or use --force. Nothing was removed", infos[i].Task, infos[i].Component)
	}
	for i := range infos {
		name := infos[i].Name
		if _, err := c.Ask(wire.Remove, func(b *wire.Builder) { wire.AppendName(b, name) }); err != nil {
			return removed, fmt.Errorf("remove state of task %d of %s (%d of %d were removed): %w", name.Task, name.Component, i, len(infos), err)
		}
		removed = append(removed, name)
	}
	return removed, nil
}

// Restore rebuilds the matching states from disk or from their replicas. It continues after a state that cannot be restored.
func (c *Client) Restore(out io.Writer, filter Filter, asJSON bool) error {
	infos, err := c.listSome(filter)
	if err != nil {
		return err
	}
	var outcome inspect.Outcome
	for i := range infos {
		if _, err := c.Ask(wire.Restore, func(b *wire.Builder) { wire.AppendName(b, infos[i].Name) }); err != nil {
			outcome.Damage = append(outcome.Damage, err.Error())
			continue
		}
		outcome.Done++
	}
	return PrintRestored(out, outcome, asJSON)
}
