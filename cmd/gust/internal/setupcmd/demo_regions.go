// SPDX-License-Identifier: Apache-2.0

// This file is "gust demo --regions": the demo's JAR in two regions, with its counts in a third site.

package setupcmd

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/demoview"
	"github.com/gust-stream/gust/cmd/gust/internal/sitesdemo"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// The indexes of the sites, and their number.
const (
	connectedRegion = iota
	isolatedRegion
	centralSite
	regionsDemoSites
)

// regionsDemo is one run of the demo of regions.
type regionsDemo struct {
	demo

	out      io.Writer
	settings *daemoncmd.DaemonSettings
	// endsItself ends the demo soon after the counts have caught up.
	endsItself bool
}

// runRegionsDemo runs the demo for length if the user has given that time, and otherwise until the counts have caught up.
func runRegionsDemo(cmd *cobra.Command, d *daemoncmd.DaemonSettings, run demo, length time.Duration) error {
	timed := cmd.Flags().Changed("for") || cmd.Flags().Changed("seconds")
	r := regionsDemo{demo: run, out: cmd.OutOrStdout(), settings: d, endsItself: !timed}
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	if timed {
		timer := time.AfterFunc(length, stop)
		defer timer.Stop()
	}
	return demoSites{
		count:    regionsDemoSites,
		cuttable: []route{{from: connectedRegion, to: isolatedRegion}, {from: isolatedRegion, to: centralSite}},
		show: func(ctx context.Context, all []daemoncmd.DevSite, link *sitesdemo.Link) error {
			if err := r.show(ctx, all, link); err != nil {
				return err
			}
			stop()
			return nil
		},
	}.run(ctx, r.out, r.settings, r.dir)
}

// show submits the word count in the central site, and draws it.
func (r regionsDemo) show(ctx context.Context, all []daemoncmd.DevSite, link *sitesdemo.Link) error {
	names := siteNames(all)
	view := sitesdemo.RegionsView{
		Connected: names[connectedRegion], Isolated: names[isolatedRegion], Center: names[centralSite],
		Link: link, Page: all[centralSite].PageURL(), EndsItself: r.endsItself,
		Counted: func() (int64, error) { return demoview.Total(filepath.Join(r.dir, "out")) },
	}
	r.options = []string{
		fmt.Sprintf(`%s={"*": [%q, %q], "count": %q}`, config.GustTopologySites, view.Connected, view.Isolated, view.Center),
		config.GustTopologyRegional + `=["sentences", "split"]`,
	}
	fmt.Fprintf(r.out, "Ready. Submitting %s once, in %s, with -c '%s' -c '%s' ...\n", r.class, view.Center, r.options[0], r.options[1])
	if err := r.submit(ctx, r.settings, all[centralSite].Sources); err != nil {
		return err
	}
	nimbuses := map[string]*leader.Nimbus{}
	defer func() {
		for _, nimbus := range nimbuses {
			command.HangUp(nimbus)
		}
	}()
	for i, name := range names {
		nimbus, err := command.DialNimbus(ctx, all[i].Conf)
		if err != nil {
			return fmt.Errorf("site %s: %w", name, err)
		}
		nimbuses[name] = nimbus
	}
	view.Flow = func(ctx context.Context, site string) (monitor.Flow, error) {
		return monitor.GetFlow.Ask(ctx, nimbuses[site].NimbusClient, monitor.Query{Name: demoName})
	}
	return view.Run(ctx, r.out)
}
