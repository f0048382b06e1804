// SPDX-License-Identifier: Apache-2.0

// This file is "gust demo --sites": several sites in one process, with one dataflow over all of them.

package setupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"sync"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/sitesdemo"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/monitor"
)

// runSitesDemo runs n sites below dir, until ctx ends.
func runSitesDemo(ctx context.Context, out io.Writer, d *daemoncmd.DaemonSettings, dir string, n int) error {
	log, err := daemoncmd.NewLogger(d.Level)
	if err != nil {
		return err
	}
	conf, sources, err := daemoncmd.PrepareDev(d, dir)
	if err != nil {
		return err
	}
	all, err := daemoncmd.DevSites(daemoncmd.DevSite{Conf: conf, Sources: sources, Bind: d.Bind, Log: log, ConfDir: sources.ConfDir}, n)
	if err != nil {
		return err
	}
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("open the demo's link: %w", err)
	}
	hub, err := connectSites(ctx, all, ln.Addr().String())
	if err != nil {
		return errors.Join(err, ln.Close())
	}
	var link sitesdemo.Link
	var linking sync.WaitGroup
	defer linking.Wait()
	linked, unlink := context.WithCancel(ctx)
	defer unlink()
	linking.Go(func() { link.Run(linked, ln, hub) })

	fmt.Fprintf(out, "Starting %d sites in one process ...\n", n)
	err = daemoncmd.RunDevSites(ctx, all, func(ctx context.Context) error {
		return showSites(ctx, out, all, &link, filepath.Join(dir, "results"))
	})
	if ctx.Err() != nil {
		err = command.Quiet(err)
		fmt.Fprintln(out, "\nThe demo has ended; its workers and its files are gone.")
	}
	return err
}

// connectSites gives the sites free ports, and returns the address of the last one's gateway. Each site calls only the later ones, and
// the last but one calls the last at link.
func connectSites(ctx context.Context, all []daemoncmd.DevSite, link string) (hub string, _ error) {
	var ports portFinder
	defer ports.release()
	addresses := map[string]string{}
	for _, site := range all {
		conf := site.Conf
		for _, key := range []string{
			config.NimbusThriftPort, config.StormZookeeperPort, config.SupervisorThriftPort, config.GustFederationPort,
		} {
			conf[key] = ports.find(ctx, conf.Int(key, 0))
		}
		conf[config.SupervisorSlotsPorts] = []any{ports.find(ctx, append(conf.Ints(config.SupervisorSlotsPorts), 0)[0])}
		conf[config.GustGatewayPorts] = ports.findRange(ctx, conf.Ints(config.GustGatewayPorts), len(all)-1)
		hub = fmt.Sprint("localhost:", conf[config.GustFederationPort])
		addresses[conf.String(config.GustSiteName, "")] = hub
	}
	for i, site := range all {
		delete(addresses, site.Conf.String(config.GustSiteName, ""))
		peers, _ := site.Conf[config.GustFederationPeers].([]any)
		for _, entry := range peers {
			peer, _ := entry.(map[string]any)
			name, _ := peer["name"].(string)
			if peer["address"] = addresses[name]; i == len(all)-2 && addresses[name] != "" {
				peer["address"] = link
			}
		}
	}
	return hub, ports.err
}

// showSites submits the dataflow in the first site, and draws it.
func showSites(ctx context.Context, out io.Writer, all []daemoncmd.DevSite, link *sitesdemo.Link, results string) error {
	var names []string
	for _, site := range all {
		names = append(names, site.Conf.String(config.GustSiteName, ""))
	}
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
