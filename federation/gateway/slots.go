// SPDX-License-Identifier: Apache-2.0

// This file counts the site's free slots and resources, which a home checks before it slides tasks here.

package gateway

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// pollFreeSlots keeps g.slots current while this site is a member without tasks of some other site's topology. If the site schedules
// by resources, it keeps g.room current while the site is a member at all, or has contracts.
func (g *Gateway) pollFreeSlots(ctx context.Context) {
	here := g.cfg.Site.Name
	var byResources bool
	var asked time.Time
	for pause := time.Duration(0); clock.Wait(ctx, pause) == nil; {
		idle, target := false, len(g.cfg.Balance.Contracts) > 0
		for _, s := range g.topologies() {
			if s.Home != here && !s.Ended {
				idle, target = idle || !s.Plan.Placement.Runs(here), true
			}
		}
		if target && time.Since(asked) > schedulerAge {
			if is, err := g.schedulesByResources(ctx); !errors.Is(err, errNoLeader) {
				byResources, asked = is, time.Now()
			}
		}
		var slots *int
		var room *multisite.Room
		pause = viewInterval
		if idle || target && byResources {
			pause = sitestore.ReportInterval
			slots, room = g.freeSlots(ctx)
		}
		if !byResources {
			room = nil
		}
		g.mu.Lock()
		g.slots, g.room = slots, room
		g.mu.Unlock()
	}
}

// schedulerAge is how long the gateway relies on what Nimbus has said of its scheduler.
const schedulerAge = time.Minute

func (g *Gateway) schedulesByResources(ctx context.Context) (bool, error) {
	var conf struct {
		Scheduler string `json:"storm.scheduler"`
	}
	err := g.withNimbus(ctx, func(nimbus localNimbus) error {
		text, err := nimbus.GetNimbusConf(ctx)
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(text), &conf)
	})
	return strings.HasSuffix(conf.Scheduler, ".ResourceAwareScheduler"), err
}

// freeSlots asks Nimbus for the number of free slots and for the free resources. Both are nil if Nimbus does not answer.
func (g *Gateway) freeSlots(ctx context.Context) (free *int, room *multisite.Room) {
	_ = g.withNimbus(ctx, func(nimbus localNimbus) error {
		info, err := nimbus.GetClusterInfo(ctx)
		if err != nil {
			return err
		}
		free, room = new(int), &multisite.Room{}
		for _, s := range info.Supervisors {
			*free += max(int(s.NumWorkers-s.NumUsedWorkers), 0)
			room.MemoryMB += max(cmp.Or(s.TotalResources["memory.mb"], s.TotalResources["supervisor.memory.capacity.mb"])-s.GetUsedMem(), 0)
			room.CPU += max(cmp.Or(s.TotalResources["cpu.pcore.percent"], s.TotalResources["supervisor.cpu.capacity"])-s.GetUsedCPU(), 0)
		}
		return nil
	})
	return free, room
}
