// SPDX-License-Identifier: Apache-2.0

// The update that moves the entries which Storm's hash has placed by an enum. Only the tuples show that a bolt is grouped by one, so their
// sender halts at the first such value, and names its class.

package rollout

import (
	"context"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

const (
	// scatteredPrefix begins the text of that halt, and the class follows it. Java's class ScatteredState has the same.
	scatteredPrefix = "Its stored entries may be on the wrong tasks, because each JVM has other hash codes for values of "
	scatteredPoll   = 3 * time.Second
)

// scattered returns the bolts for which a sender has halted, each with the class of its grouped values.
func (c *Controller) scattered(ctx context.Context, t *model.Topology) map[string]string {
	if !t.Readable() || t.Held || t.MultiSite != nil || t.Code.Conf[config.GustStateStableHashUnproven] == nil {
		return nil
	}
	halts, _ := c.Statistics.Halts(ctx, t) // The senders go on waiting, and the caller asks again.
	classes := map[string]string{}
	for _, h := range halts {
		if rest, found := strings.CutPrefix(h.Text, scatteredPrefix); found {
			classes[h.Component], _, _ = strings.Cut(rest, ". ")
		}
	}
	return classes
}

// followScattered runs until ctx ends. If its update has failed, the halt is left to the operator.
func (c *Controller) followScattered(ctx context.Context) {
	for clock.Wait(ctx, scatteredPoll) == nil {
		for _, listed := range c.Model.All() {
			classes := c.scattered(ctx, listed)
			t, v := c.Model.WithVersions(listed.Name())
			if len(classes) == 0 || !c.Leader.Ready() || t == nil || t.ID != listed.ID || checkRunning(t, v, update.Updated) != nil || hasFailedToRehash(v) {
				continue
			}
			if err := c.rehash(ctx, t, v, classes); err != nil && ctx.Err() == nil {
				c.Log.Warn("cannot move the keyed state that is grouped by an enum", zap.String("topology_id", t.ID), zap.String("why", reasonOf(err)))
			}
		}
	}
}

// hasFailedToRehash reports whether that update was the last one to be tried. v may be nil.
func hasFailedToRehash(v *model.Versions) bool {
	if v == nil {
		return false
	}
	wasAbandoned := v.Next != nil && len(v.Next.Rehashed) > 0
	wasUndone := v.Current().Kind == update.Reverted && len(previousOf(v).Rehashed) > 0
	return wasAbandoned || wasUndone
}

func (c *Controller) rehash(ctx context.Context, t *model.Topology, v *model.Versions, classes map[string]string) error {
	s, err := c.readmitRunning(ctx, t, v, nil)
	if err != nil {
		return err
	}
	code := s.State.Code
	code.Conf[config.GustUpdateClient] = clientMark(t.Code)
	unproven := slices.DeleteFunc(code.Conf.Strings(config.GustStateStableHashUnproven), func(bolt string) bool { return classes[bolt] != "" })
	code.SetUnproven(unproven)
	s.State.SetCode(code)
	_, err = c.accept(ctx, t, v, s, order{kind: update.Updated, by: "nimbus", sameCode: true, rehashed: classes})
	return err
}
