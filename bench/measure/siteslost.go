// SPDX-License-Identifier: Apache-2.0

// This file measures how long a stateful bolt stands still when its site is lost, and its standby has copies of its state.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const lostSiteID = "sites-lost"

func lostSiteRow() report.Row {
	return report.Row{
		ID: lostSiteID, Title: "from the kill of a site until its Java bolt with 1 million keys acks again in the standby site", Gust: lostSiteID,
		Unit: report.Seconds, Factor: 10, Target: "under 10 s",
	}
}

func measureLostSite(ctx context.Context, r *Run) error {
	for i := 0; i < min(r.Reps, sitesReps) && r.Wanted[lostSiteID]; i++ {
		if err := r.Lock.Hold(ctx, func() error { return r.loseSite(ctx) }); err != nil {
			return err
		}
	}
	return nil
}

func (r *Run) loseSite(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit+3*archiveLimit)
	defer cancel()
	confs, err := r.Site.PeerConfs("home", "lost", "spare")
	if err != nil {
		return err
	}
	confs["lost"] = append(confs["lost"], "gust.site.standby: spare")
	confs["home"] = append(confs["home"], "gust.topology.sites: {"+countID+": lost}")
	all := map[string]*rig.Cluster{}
	defer func() {
		for _, c := range all {
			err = errors.Join(err, c.Stop(), c.DropStateMemory())
		}
	}()
	for name, conf := range confs {
		c, err := r.Site.NewCluster(rig.Three, name, rig.Shape{Slots: 1, Conf: conf, FastPath: true})
		if err != nil {
			return err
		}
		all[name] = c
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if _, err := c.StartGateway(ctx); err != nil {
			return err
		}
	}
	for _, c := range all {
		if err := awaitArchive(ctx, c); err != nil {
			return err
		}
	}
	return r.timeTakeover(ctx, all["home"], all["lost"].Crash)
}

func (r *Run) timeTakeover(ctx context.Context, home *rig.Cluster, lose func() error) error {
	const id = lostSiteID
	const name = "lost"
	filled := filepath.Join(home.Out(), "filled") // once it is there, a bolt that finds no words fails
	err := home.SubmitByJar(ctx, rig.StateMain, name, "compat.out="+filepath.Join(home.Out(), name), fmt.Sprint("bench.words=", keyedWords), "bench.rate=200",
		"bench.filled="+filled, "topology.state.provider=io.github.guststream.state.KeyValueStateProvider", "gust.state.standby=wait")
	if err != nil {
		return err
	}
	if _, err := home.AwaitAck(ctx, name+"/spout", time.Time{}); err != nil {
		return err
	}
	if _, err := home.AwaitAck(ctx, name+"/"+countID, time.Time{}); err != nil { // a bolt's ledger has what it executed
		return err
	}
	if err := errors.Join(awaitCopy(ctx, home), os.WriteFile(filled, nil, 0o600)); err != nil {
		return err
	}
	began := time.Now()
	if err := lose(); err != nil {
		return err
	}
	bolt, err := home.AwaitAck(ctx, name+"/committed", began) // this ledger has the acks that follow a commit
	if err != nil {
		return err
	}
	launched, err := rig.StartedAt(bolt.PID)
	if err != nil {
		return err
	}
	took := bolt.First.Sub(began)
	r.Samples.AddTime(id, took)
	r.Say("%s: the bolt acks again after %.1f s, and its worker was launched after %.1f s", id, took.Seconds(), launched.Sub(began).Seconds())
	return nil
}

// awaitCopy returns when a standby has a whole copy, and the bolt has committed since it filled its state: its senders' buffer is shorter than it was.
func awaitCopy(ctx context.Context, home *rig.Cluster) error {
	state, err := home.Connect(ctx)
	if err != nil {
		return err
	}
	defer state.Close()
	most, committed := int64(0), false
	return testbed.Await(ctx, "a whole copy", 250*time.Millisecond, func() (bool, error) {
		seen, err := sitestore.New(state).Report(ctx)
		for _, f := range seen.Flows {
			if f.Site == "lost" {
				most, committed = max(most, f.Waiting), committed || f.Waiting < most
			}
		}
		for _, part := range seen.Parts {
			for _, c := range part.Copies {
				return committed && c.Whole && c.BehindMs < 1500, nil
			}
		}
		return false, err
	})
}
