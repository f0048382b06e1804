// SPDX-License-Identifier: Apache-2.0

// This file grows a federation of real sites by joins, and measures what an idle site and an idle link cost.

package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	fewSites    = 4
	manySites   = 16
	idleSample  = 30 * time.Second
	growthLimit = 10 * time.Minute
)

func growingFederation() Group {
	idle := func(id, title string, unit report.Unit, factor float64) report.Row {
		return report.Row{
			ID: id, Title: title + " among 16 sites", Gust: among(manySites, id), Stock: among(fewSites, id), Beside: "4 sites",
			Unit: unit, Factor: factor, Target: fmt.Sprint("at most ", factor, " times"),
		}
	}
	return Group{ID: "federation", Name: "a growing federation", Measure: measureFederation, Rows: []report.Row{
		idle("federation-cpu", "processor time of an idle site", report.Cores, 1.5),
		idle("federation-link", "bytes a minute on an idle link", report.Bytes, 1.1),
		{ID: "federation-join", Title: "from gust site join until 16 sites list a new one as up", Gust: "federation-join", Unit: report.Seconds, Factor: 5, Target: "at most 5 s"},
	}}
}

// joiningSite has a ZooKeeper server, a Nimbus, a supervisor and a gateway.
type joiningSite struct {
	gust, conf string
	daemons    []*testbed.Process
	state      *cluster.State
}

func measureFederation(ctx context.Context, r *Run) error {
	if r.Side == "stock" {
		return nil
	}
	return r.Lock.Hold(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, growthLimit)
		defer cancel()
		var all []*joiningSite
		for len(all) <= manySites {
			s := &joiningSite{gust: r.Site.Gust}
			defer s.stop()
			all = append(all, s)
			if err := s.start(ctx, r.Site.Dir, fmt.Sprint("site", len(all))); err != nil {
				return err
			}
			if err := r.grow(ctx, all); err != nil {
				return err
			}
		}
		return nil
	})
}

// grow lets the last site join through the one before it, and takes the samples for the federation's new size.
func (r *Run) grow(ctx context.Context, all []*joiningSite) error {
	if len(all) == 1 {
		return nil
	}
	token, err := all[len(all)-2].run(ctx, "site", "invite")
	if err != nil {
		return err
	}
	began := time.Now()
	if _, err := all[len(all)-1].run(ctx, "site", "join", token); err != nil {
		return err
	}
	if err := awaitFullMesh(ctx, all); err != nil {
		return err
	}
	r.Say("%d sites are connected %.1f s after the join", len(all), time.Since(began).Seconds())
	switch len(all) {
	case fewSites, manySites:
		return r.measureIdle(ctx, all)
	case manySites + 1:
		r.Samples.AddTime("federation-join", time.Since(began))
	}
	return nil
}

func awaitFullMesh(ctx context.Context, all []*joiningSite) error {
	for _, s := range all {
		err := testbed.Await(ctx, "all peers of "+s.conf, 50*time.Millisecond, func() (bool, error) {
			last, err := sitestore.New(s.state).Report(ctx)
			return len(last.Peers) == len(all)-1 && !slices.ContainsFunc(last.Peers, func(p sites.Status) bool { return !p.Up }), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// idleReading has the counters of all sites. Each site's traffic is of the time of its report.
type idleReading struct {
	at      time.Time
	cpu     time.Duration
	reports []sitestore.Report
}

func readIdle(ctx context.Context, all []*joiningSite) (now idleReading, err error) {
	var pids []int
	for _, s := range all {
		last, err := sitestore.New(s.state).Report(ctx)
		if err != nil {
			return now, err
		}
		now.reports = append(now.reports, last)
		for _, p := range s.daemons {
			pids = append(pids, p.PID())
		}
	}
	now.at = time.Now()
	now.cpu, err = rig.CPU(pids...)
	return now, err
}

func (r *Run) measureIdle(ctx context.Context, all []*joiningSite) error {
	if err := pause(ctx, sites.Patience); err != nil {
		return err
	}
	before, err := readIdle(ctx, all)
	if err := errors.Join(err, pause(ctx, idleSample)); err != nil {
		return err
	}
	after, err := readIdle(ctx, all)
	if err != nil {
		return err
	}
	var rate float64
	for i, first := range before.reports {
		for j, p := range after.reports[i].Peers {
			rate += float64(p.Sent+p.Received-first.Peers[j].Sent-first.Peers[j].Received) * 60_000 / float64(after.reports[i].Time-first.Time)
		}
	}
	r.Samples.Add(among(len(all), "federation-link"), rate/float64(len(all)*(len(all)-1)))
	r.Samples.Add(among(len(all), "federation-cpu"), (after.cpu-before.cpu).Seconds()/after.at.Sub(before.at).Seconds()/float64(len(all)))
	return nil
}

func (s *joiningSite) run(ctx context.Context, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, s.gust, append(args, "--config", s.conf)...).Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("gust %s %s: %s", args[0], args[1], failed.Stderr)
	}
	return string(out), err
}

func (s *joiningSite) start(ctx context.Context, parent, name string) error {
	dir, err := os.MkdirTemp(parent, name+"-")
	if err != nil {
		return err
	}
	s.conf = filepath.Join(dir, "storm.yaml")
	if err := writeSiteConf(s.conf, name); err != nil {
		return err
	}
	for _, daemon := range []string{"zookeeper", "nimbus", "supervisor", "gateway"} {
		argv := []string{s.gust, daemon, "--config", s.conf, "--bind", "127.0.0.1"}
		p, err := testbed.Start(testbed.Command{Name: daemon, Log: filepath.Join(dir, daemon+".out"), Argv: argv})
		if err != nil {
			return err
		}
		s.daemons = append(s.daemons, p)
	}
	conf, _, err := config.Load(config.Options{ConfFile: s.conf})
	if err != nil {
		return err
	}
	if s.state, err = cluster.Connect(ctx, cluster.ConfigFrom(conf), zap.NewNop()); err != nil {
		return err
	}
	return testbed.Await(ctx, "the daemons of "+name, 100*time.Millisecond, func() (bool, error) {
		_, notYet := s.run(ctx, "site", "ls")
		return notYet == nil, s.daemons[len(s.daemons)-1].Ended()
	})
}

func writeSiteConf(path, name string) error {
	dir := filepath.Dir(path)
	ports, err := testbed.Ports(5)
	if err := errors.Join(err, sites.NewIdentity(dir, name)); err != nil {
		return err
	}
	certificate, key := sites.Files(dir, name)
	text, err := json.Marshal(config.Conf{
		config.GustSiteName: name, config.GustSiteCertificate: certificate, config.GustSiteKey: key, config.GustFederationPort: ports[0],
		config.StormZookeeperPort: ports[1], config.NimbusThriftPort: ports[2], config.SupervisorThriftPort: ports[3],
		config.SupervisorSlotsPorts: ports[4:], config.StormLocalHostname: "127.0.0.1", config.GustWorkerCdsEnabled: false,
		config.StormZookeeperServers: []string{"127.0.0.1"}, config.NimbusSeeds: []string{"127.0.0.1"},
		config.StormLocalDir: filepath.Join(dir, "local"), config.StormLogDir: filepath.Join(dir, "logs"), config.GustStateDir: filepath.Join(dir, "tables"),
	})
	return errors.Join(err, os.WriteFile(path, text, 0o600))
}

func (s *joiningSite) stop() {
	if s.state != nil {
		s.state.Close()
	}
	for _, p := range s.daemons {
		p.Kill()
	}
}
