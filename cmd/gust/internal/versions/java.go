// SPDX-License-Identifier: Apache-2.0

// This file accompanies a Java main class that submits updates.

package versions

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
)

// Expect has Nimbus accept the names of running topologies from this user's Java clients until stop is called.
func Expect(ctx context.Context, dial Dialer) (stop func(), _ error) {
	ask := func(ctx context.Context) error {
		nimbus, err := dial(ctx)
		if err != nil {
			return err
		}
		defer nimbus.Close() //nolint:errcheck // the answer has been read
		_, err = update.ExpectCall().Ask(ctx, nimbus.NimbusClient, struct{}{})
		return err
	}
	if err := ask(ctx); err != nil {
		return func() {}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	renewing.Go(func() {
		for clock.Wait(ctx, update.Lease/4) == nil {
			_ = ask(ctx) // The client reports a Nimbus that it cannot reach itself.
		}
	})
	return func() {
		cancel()
		renewing.Wait()
	}, nil
}

// FollowClient follows the updates that were submitted since a time with a value of gust.update.client, and returns their failures.
func FollowClient(ctx context.Context, dial Dialer, client string, since time.Time, progress io.Writer) error {
	plans, err := plansOf(ctx, dial, client, since)
	if err != nil {
		return fmt.Errorf("find out whether the new version is healthy, which gust history shows: %w", err)
	}
	var failures []error
	for _, p := range plans {
		_ = termtext.PrintLines(progress, PlanLines(p, false)) // the outcome matters more
		o, err := Follow(ctx, dial, p.Topology, p.Next.ID, progress)
		if err == nil {
			err = o.Err()
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("topology %s: %w", p.Topology, err))
		} else {
			fmt.Fprintln(progress, o.Success(p.Topology))
		}
	}
	return errors.Join(failures...)
}

func plansOf(ctx context.Context, dial Dialer, client string, since time.Time) (plans []update.Plan, _ error) {
	nimbus, err := dial(ctx)
	if err != nil {
		return nil, err
	}
	defer nimbus.Close() //nolint:errcheck // the answers have been read
	summary, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return nil, err
	}
	for _, t := range summary.Topologies {
		if time.Duration(t.UptimeSecs-1)*time.Second > time.Since(since) {
			continue
		}
		h, err := update.HistoryCall().Ask(ctx, nimbus.NimbusClient, update.Query{Topology: t.Name})
		if code := extension.CodeOf(err); err != nil && code != extension.Denied && code != extension.NotFound {
			return nil, err
		}
		for _, x := range slices.Backward(h.Versions) {
			if x.Client == client && x.Kind != update.Submitted {
				plans = append(plans, update.Plan{Topology: h.Topology, Running: x.Number - 1, Next: x})
				break
			}
		}
	}
	return plans, nil
}
