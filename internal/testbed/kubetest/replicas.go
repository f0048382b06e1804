// SPDX-License-Identifier: Apache-2.0

// This file finds out whether gust has made a keyed state less safe than it was and is configured to be. Nimbus logs each such decision.

package kubetest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// WatchReplicaSafety follows the logs of the container "nimbus" in pods, also through their restarts. The function that it returns ends that, and
// reports the first breach in each log.
func (c *Cluster) WatchReplicaSafety(ctx context.Context, pods ...string) (check func() error) {
	ctx, cancel := context.WithCancel(ctx)
	breaches := make([]error, len(pods))
	var followers sync.WaitGroup
	for i, pod := range pods {
		followers.Go(func() { breaches[i] = c.followLog(ctx, pod) })
	}
	return func() error {
		cancel()
		followers.Wait()
		return errors.Join(breaches...)
	}
}

func (c *Cluster) followLog(ctx context.Context, pod string) error {
	unread := fmt.Errorf("the log of %s could never be read", pod)
	for clock.Wait(ctx, time.Second) == nil {
		log, _ := c.command(ctx, "exec kubectl logs --follow -c nimbus "+pod).Output() // The pod is often absent.
		for line := range strings.Lines(string(log)) {
			unread = nil
			if strings.Contains(line, replica.SafetyBreach) {
				return fmt.Errorf("%s: %s", pod, line)
			}
		}
	}
	return unread
}
