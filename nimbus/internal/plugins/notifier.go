// SPDX-License-Identifier: Apache-2.0

// The action notifier (nimbus.topology.action.notifier.plugin.class).

package plugins

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// maxQueuedActions limits the actions that wait for the notifier.
	maxQueuedActions = 4096
	// resendPause is the wait before an action that could not be sent is tried again.
	resendPause = time.Second
)

type action struct {
	Name   string `json:"name"`
	Action string `json:"action"`
}

// Notify queues actions on a topology for the notifier, and returns at once. Actions have Storm's names, such as "killTopology".
func (r *Runner) Notify(topologyName string, actions ...string) {
	if r.actions == nil {
		return
	}
	for _, name := range actions {
		select {
		case r.actions <- action{Name: topologyName, Action: name}:
		default:
			r.fail(notifierService, fmt.Errorf("%s of topology %s was dropped, because %d actions are waiting", name, topologyName, maxQueuedActions))
		}
	}
}

// deliverActions passes the queued actions to the notifier until ctx ends. It repeats only calls that were not sent.
func (r *Runner) deliverActions(ctx context.Context) error {
	defer func() {
		if waiting := len(r.actions); waiting > 0 {
			r.Log.Warn("the notifier will not receive the actions that are still waiting", zap.Int("actions", waiting))
		}
	}()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case next := <-r.actions:
			for errors.Is(r.call(ctx, notifierService, "notify", next, nil), pluginhost.ErrUnavailable) {
				if err := clock.Wait(ctx, resendPause); err != nil {
					return err
				}
			}
		}
	}
}
