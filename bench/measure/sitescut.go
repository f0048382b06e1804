// SPDX-License-Identifier: Apache-2.0

// This file measures a site's own work while its peer is cut off, beside a cluster that is no site.

package measure

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func measureCutOff(ctx context.Context, r *Run) error {
	inside := r.wantsAny("sites-cut-submit", "sites-cut-kill", "sites-cut-rebalance")
	across := r.wantsAny("sites-span-submit", "sites-span-kill", "sites-span-rebalance")
	if !inside && !across {
		return nil
	}
	ports, err := testbed.Ports(1)
	if err := errors.Join(err, r.recordTopology(ctx)); err != nil {
		return err
	}
	silent, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0") // calls to it wait, as over a cut line
	if err != nil {
		return err
	}
	defer func() { _ = silent.Close() }()
	site, err := r.Site.SiteConf("near", ports[0], "far", silent.Addr().String())
	if err != nil {
		return err
	}
	type way struct {
		series string // with a %s for the step
		conf   []string
	}
	ways := []way{{"sites-cut-%s beside", nil}}
	if inside {
		ways = append(ways, way{"sites-cut-%s", site})
	}
	for id := range r.topology.Spouts { // there is one
		if across {
			ways = append(ways, way{"sites-span-%s", append(slices.Clone(site), fmt.Sprintf(`gust.topology.sites: {%q: near, "*": far}`, id))})
		}
	}
	for range r.Reps {
		for _, w := range ways {
			// Making the archive would compete with what is measured.
			shape := rig.Shape{Slots: 2, Conf: append([]string{"gust.worker.cds.enabled: false"}, w.conf...)}
			if err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error { return r.ownWork(ctx, c, w.series, w.conf != nil) }); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *Run) ownWork(ctx context.Context, c *rig.Cluster, series string, isSite bool) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	_, err := c.Start(ctx)
	if err == nil && isSite {
		_, err = c.StartGateway(ctx)
	}
	if err != nil {
		return err
	}
	nimbus, err := c.Client(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = nimbus.Close() }() // the cluster ends next
	var stamp rig.Stamp
	for _, step := range []struct {
		id string
		do func() error
	}{
		{"submit", func() error { return r.submit(ctx, c, nimbus, "own") }},
		{"kill", func() error { return testbed.Kill(stamp.PID) }},
		{"rebalance", func() error {
			// The only worker is split, so the spout restarts. Nimbus would refuse conf overrides for a multi-site topology.
			return nimbus.Rebalance(ctx, "own", &storm.RebalanceOptions{WaitSecs: new(int32), NumWorkers: new(int32(2))})
		}},
	} {
		began := time.Now()
		if err := step.do(); err != nil {
			return err
		}
		if stamp, err = c.AwaitAck(ctx, "own", began); err != nil {
			return err
		}
		r.Samples.AddTime(fmt.Sprintf(series, step.id), stamp.First.Sub(began))
		r.Say("%s: %.2f s", fmt.Sprintf(series, step.id), stamp.First.Sub(began).Seconds())
	}
	return nil
}
