// SPDX-License-Identifier: Apache-2.0

// This file measures what more sites cost a Nimbus that does its own work. Ten topologies are rebalanced 1,000 times in all, at 100 a
// second. The 100 supervisors are only registered. The peers are stubs with real connections, of which every tenth keeps disconnecting.
// No topology spans sites, so that cost is not included.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/bench/standin"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	hubSupervisors = 100
	hubTopologies  = 10
	hubEvents      = 1000
	// hubPace makes runs equally long, since what peers cost goes by the time.
	hubPace = 10 * time.Millisecond
)

// among names the series of something with so many sites.
func among(sites int, what string) string { return fmt.Sprintf("%s, %d sites", what, sites) }

func manySitesRow() report.Row {
	return report.Row{
		ID: "sites-many-cpu", Title: "a Nimbus among 100 sites, 1,000 rebalances of its own: processor time",
		Gust: among(100, "nimbus cpu"), Stock: among(1, "nimbus cpu"), Beside: "1 site",
		Unit: report.Seconds, Factor: 1.1, Target: "the same, within 10 %",
	}
}

func measureManySites(ctx context.Context, r *Run) error {
	if !r.Wanted["sites-many-cpu"] {
		return nil
	}
	for range min(r.Reps, sitesReps) {
		for _, sites := range []int{1, 10, 100} {
			dir, err := os.MkdirTemp(r.Site.Dir, "peers")
			if err != nil {
				return err
			}
			h := hub{Run: r, sites: sites}
			if h.peers, err = standin.NewPeers(dir, sites-1); err != nil {
				return err
			}
			// With a threshold the gateway asks Nimbus for its load.
			shape := rig.Shape{Hosts: []string{}, Conf: append([]string{"gust.balance.cores: 100"}, h.peers.Conf...)}
			if err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error { return h.run(ctx, c) }); err != nil {
				return err
			}
		}
	}
	three := func(what string, unit float64) string {
		of := func(sites int) float64 { return report.Median(r.Samples[among(sites, what)]) / unit }
		return fmt.Sprintf("%.4g / %.4g / %.4g", of(1), of(10), of(100))
	}
	r.note("sites-many-cpu", "with 1 / 10 / 100 sites, Nimbus took %s s and %s MB for %s calls; the gateway took %s s",
		three("nimbus cpu", 1), three("nimbus bytes", 1e6), three("calls", 1), three("gateway cpu", 1))
	return nil
}

// hub is one run of the real site.
type hub struct {
	*Run
	sites  int
	peers  *standin.Peers
	meter  *rig.Meter
	nimbus *leader.Nimbus
	parts  *errgroup.Group
	// assigned has, for each topology, the number of workers of each new assignment.
	assigned [hubTopologies]chan int
}

func (h *hub) run(ctx context.Context, c *rig.Cluster) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	h.parts, ctx = errgroup.WithContext(ctx)
	defer func() {
		cancel()
		err = errors.Join(err, h.parts.Wait())
	}()
	if _, err := c.Start(ctx); err != nil {
		return err
	}
	if h.meter, err = c.NewMeter(ctx); err != nil {
		return err
	}
	h.parts.Go(func() error { h.meter.Run(ctx); return nil })
	if _, err := c.StartGateway(ctx); err != nil {
		return err
	}
	h.parts.Go(func() error { return h.peers.Run(ctx) })
	if err := testbed.Await(ctx, "all peers, and the gateway's calls at the meter", hubPace, func() (bool, error) {
		return h.peers.Met.Load() == int64(h.sites-1) && h.meter.Calls.Load() >= 2, nil
	}); err != nil {
		return err
	}
	state, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	if h.nimbus, err = c.Client(ctx); err != nil {
		return err
	}
	defer func() { _ = h.nimbus.Close() }() // the cluster ends next
	if err := h.fill(ctx, state); err != nil {
		return err
	}
	pids := c.Daemons()
	return h.measure(ctx, map[string]int{"zookeeper": pids[0], "nimbus": pids[1], "gateway": pids[2]})
}

// fill registers supervisors that never call, and submits topologies that could slide, so that the gateway follows them.
func (h *hub) fill(ctx context.Context, state *cluster.State) error {
	for i := range hubSupervisors {
		id := fmt.Sprint("machine", i)
		if err := state.SetSupervisor(ctx, id, &storm.SupervisorInfo{Hostname: "127.0.0.1", AssignmentID: &id, Meta: []int64{1, 2, 3, 4}}); err != nil {
			return err
		}
	}
	jar, err := upload(ctx, h.nimbus, h.Site.Jar)
	if err != nil {
		return err
	}
	for i := range h.assigned {
		name, conf := fmt.Sprint("own", i), fmt.Sprintf(`{"gust.topology.sites": {"*": %q}}`, standin.Hub)
		if err := h.nimbus.SubmitTopology(ctx, name, jar, conf, load{spouts: 2, sinks: 16}.topology(rig.Stock, nil)); err != nil {
			return err
		}
		summary, err := h.nimbus.GetTopologySummaryByName(ctx, name)
		if err != nil {
			return err
		}
		h.assigned[i] = make(chan int, hubEvents)
		h.parts.Go(func() error {
			_ = state.WatchAssignment(ctx, summary.ID, func(a *storm.Assignment) { // it ends with the run
				if a != nil {
					h.assigned[i] <- len(a.WorkerResources)
				}
			})
			return nil
		})
		if err := h.rebalance(ctx, i, 2); err != nil {
			return err
		}
	}
	return nil
}

// rebalance returns when the assignment is stored.
func (h *hub) rebalance(ctx context.Context, topology, workers int) error {
	err := h.nimbus.Rebalance(ctx, fmt.Sprint("own", topology), &storm.RebalanceOptions{WaitSecs: new(int32), NumWorkers: new(int32(workers))})
	for has := 0; err == nil && has != workers; {
		select {
		case has = <-h.assigned[topology]:
		case <-ctx.Done():
			err = fmt.Errorf("await an assignment of %d workers: %w", workers, ctx.Err())
		}
	}
	return err
}

func (h *hub) measure(ctx context.Context, daemons map[string]int) (err error) {
	before, held := map[string]time.Duration{}, report.Samples{}
	for name, pid := range daemons {
		if before[name], err = rig.CPU(pid); err != nil {
			return err
		}
	}
	began, calls, views := time.Now(), h.meter.Calls.Load(), h.peers.Views.Load()
	for i := range hubEvents {
		if err := h.rebalance(ctx, i%hubTopologies, 4+i/hubTopologies%2); err != nil {
			return err
		}
		for name, pid := range daemons {
			size, err := rig.Anonymous(pid)
			if err != nil {
				return err
			}
			held.Add(name, float64(size))
		}
		if err := pause(ctx, time.Duration(i+1)*hubPace-time.Since(began)); err != nil {
			return err
		}
	}
	got := map[string]float64{
		"time": time.Since(began).Seconds(), "calls": float64(h.meter.Calls.Load() - calls), "views": float64(h.peers.Views.Load() - views),
	}
	for name, pid := range daemons {
		used, err := rig.CPU(pid)
		if err != nil {
			return err
		}
		got[name+" cpu"], got[name+" bytes"] = (used - before[name]).Seconds(), report.Median(held[name])
	}
	if got["calls"] < hubEvents || got["views"] < 2*got["time"]*float64(h.sites-1) {
		return fmt.Errorf("calls went round the meter, or peers exchanged less than half of their views: %v", got)
	}
	for what, value := range got {
		h.Samples.Add(among(h.sites, what), value)
	}
	h.Say("%d sites: %.0f calls, %.1f MB, %.2f s", h.sites, got["calls"], got["nimbus bytes"]/1e6, got["nimbus cpu"])
	return nil
}
