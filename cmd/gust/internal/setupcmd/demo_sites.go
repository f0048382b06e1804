// SPDX-License-Identifier: Apache-2.0

// This file runs the sites of a demo in one process. For "gust demo --sites", it runs one dataflow over all of them.

package setupcmd

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"sync"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/sitesdemo"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/monitor"
)

// route is the connection that one site opens to a later site. Both are given by their indexes.
type route struct{ from, to int }

// demoSites describes a demo with several sites.
type demoSites struct {
	count int
	// cuttable lists the routes that lead through the demo's link.
	cuttable []route
	// show is called when all sites are ready.
	show func(context.Context, []daemoncmd.DevSite, *sitesdemo.Link) error
}

// runSitesDemo runs the dataflow in n sites below dir, until ctx ends.
func runSitesDemo(ctx context.Context, out io.Writer, d *daemoncmd.DaemonSettings, dir string, n int) error {
	return demoSites{
		count:    n,
		cuttable: []route{{from: n - 2, to: n - 1}},
		show: func(ctx context.Context, all []daemoncmd.DevSite, link *sitesdemo.Link) error {
			return showSites(ctx, out, all, link, filepath.Join(dir, "results"))
		},
	}.run(ctx, out, d, dir)
}

// run runs the sites below dir, until ctx ends.
func (s demoSites) run(ctx context.Context, out io.Writer, d *daemoncmd.DaemonSettings, dir string) error {
	log, err := daemoncmd.NewLogger(d.Level)
	if err != nil {
		return err
	}
	conf, sources, err := daemoncmd.PrepareDev(ctx, d, dir)
	if err != nil {
		return err
	}
	all, err := daemoncmd.DevSites(daemoncmd.DevSite{Conf: conf, Sources: sources, Bind: d.Bind, Log: log, ConfDir: sources.ConfDir}, s.count)
	if err != nil {
		return err
	}
	var link sitesdemo.Link
	var linking sync.WaitGroup
	defer linking.Wait()
	linked, unlink := context.WithCancel(ctx)
	defer unlink()
	err = connectSites(ctx, all, s.cuttable, func(ln net.Listener, gateway string) {
		linking.Go(func() { link.Run(linked, ln, gateway) })
	})
	if err != nil {
		return err
	}

	fmt.Fprintf(out, "Starting %d sites in one process ...\n", s.count)
	err = daemoncmd.RunDevSites(ctx, all, func(ctx context.Context) error { return s.show(ctx, all, &link) })
	if ctx.Err() != nil {
		err = command.Quiet(err)
		fmt.Fprintln(out, "\nThe demo has ended; its workers and its files are gone.")
	}
	return err
}

// connectSites gives the sites free ports. Each site calls only the later sites. For a cuttable route, it calls a new listener instead,
// which forward must connect to the later site's gateway.
func connectSites(ctx context.Context, all []daemoncmd.DevSite, cuttable []route, forward func(ln net.Listener, gateway string)) error {
	var ports portFinder
	defer ports.release()
	var gateways []string
	for _, site := range all {
		conf := site.Conf
		for _, key := range []string{
			config.NimbusThriftPort, config.StormZookeeperPort, config.SupervisorThriftPort, config.GustFederationPort,
		} {
			conf[key] = ports.find(ctx, conf.Int(key, 0))
		}
		conf[config.SupervisorSlotsPorts] = []any{ports.find(ctx, append(conf.Ints(config.SupervisorSlotsPorts), 0)[0])}
		conf[config.GustGatewayPorts] = ports.findRange(ctx, conf.Ints(config.GustGatewayPorts), len(all)-1)
		gateways = append(gateways, fmt.Sprint("localhost:", conf[config.GustFederationPort]))
	}
	names := siteNames(all)
	for from, site := range all {
		peers, _ := site.Conf[config.GustFederationPeers].([]any)
		for _, entry := range peers {
			peer, _ := entry.(map[string]any)
			name, _ := peer["name"].(string)
			switch to := slices.Index(names, name); {
			case to < from:
				peer["address"] = ""
			case slices.Contains(cuttable, route{from: from, to: to}):
				ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
				if err != nil {
					return fmt.Errorf("open the demo's link: %w", err)
				}
				peer["address"] = ln.Addr().String()
				forward(ln, gateways[to])
			default:
				peer["address"] = gateways[to]
			}
		}
	}
	return ports.err
}

func siteNames(all []daemoncmd.DevSite) (names []string) {
	for _, site := range all {
		names = append(names, site.Conf.String(config.GustSiteName, ""))
	}
	return names
}

// showSites submits the dataflow in the first site, and draws it.
func showSites(ctx context.Context, out io.Writer, all []daemoncmd.DevSite, link *sitesdemo.Link, results string) error {
	names := siteNames(all)
	fmt.Fprintf(out, "Ready. Submitting the dataflow once, in %s ...\n", names[0])
	job := sitesdemo.NewJob(demoName, names, results)
	topology, err := job.Topology(ctx)
	if err != nil {
		return err
	}
	nimbus, err := command.DialNimbus(ctx, all[0].Conf)
	if err != nil {
		return err
	}
	defer command.HangUp(nimbus)
	submit.AddSecret(all[0].Conf, topology.Conf)
	if _, err := submit.Send(ctx, nimbus, topology, submit.Options{Warnings: io.Discard, Progress: io.Discard}); err != nil {
		return fmt.Errorf("submit the demo's dataflow: %w", err)
	}
	view := sitesdemo.View{Job: job, Link: link, Page: all[0].PageURL(), Flow: func(ctx context.Context) (monitor.Flow, error) {
		return monitor.GetFlow.Ask(ctx, nimbus.NimbusClient, monitor.Query{Name: demoName})
	}}
	return view.Run(ctx, out)
}
