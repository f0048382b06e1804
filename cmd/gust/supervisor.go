// SPDX-License-Identifier: Apache-2.0

// This file is "gust supervisor".

package main

import (
	"context"
	"errors"
	"runtime"

	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/supervisor"
)

func newSupervisor() *cobra.Command {
	var d daemonSettings
	var viewLogs bool
	cmd := &cobra.Command{
		Use:   "supervisor",
		Short: "Run a supervisor, which starts workers and keeps them running",
		Long: `Runs a supervisor with the slots in supervisor.slots.ports. Its workers keep running when it stops,
and the next supervisor with the same storm.local.dir adopts them.`,
		Example: "  gust supervisor --config /etc/storm/storm.yaml --logviewer",
		Args:    usage(cobra.NoArgs),
		RunE: d.runE(config.GustMetricsSupervisorPort, func(ctx context.Context, p process) error {
			obstacle, err := lookForJava(p.sources)
			if err != nil {
				return err
			}
			if obstacle != "" {
				p.log.Warn("conf", zap.String("warning", obstacle))
			}
			state, err := connectClusterAs(ctx, p.conf, config.SupervisorChildopts, p.log)
			if err != nil {
				return told(ctx, err)
			}
			defer state.Close()
			s, err := buildSupervisor(p.conf, p.sources, d.bind, supervisor.Deps{
				Cluster: state, Files: p.files.Share(), StateFiles: p.files.Share(), Audit: p.audit, Log: p.log,
			}, false)
			if err != nil {
				return err
			}
			p.monitor.Supervisor(s, state, p.local())
			group, ctx := errgroup.WithContext(ctx)
			if viewLogs {
				viewer, err := openLogviewer(ctx, p, d.bind)
				if err != nil {
					return err
				}
				group.Go(func() error { return quiet(viewer.Run(ctx)) })
			}
			group.Go(func() error { return p.serve(ctx, s.Run) })
			return group.Wait()
		}),
	}
	d.register(cmd, "")
	cmd.Flags().BoolVar(&viewLogs, "logviewer", false, "also run the logviewer in this process")
	return cmd
}

// buildSupervisor makes a supervisor from the conf; it does not start it.
func buildSupervisor(conf config.Conf, sources config.Sources, bind string, deps supervisor.Deps, dev bool,
) (*supervisor.Supervisor, error) {
	if runtime.GOOS != "linux" {
		return nil, errors.New("a supervisor runs only on Linux; on this machine use gust run or storm local, or submit to a cluster")
	}
	cfg, err := supervisor.FromConf(conf, sources)
	if err != nil {
		return nil, err
	}
	cfg.BindHost, cfg.NoJava = bind, lacksJava(sources)
	cfg.JavaVersions = javaVersions(conf)
	if dev { // its workers end with it, and read the completed storm.yaml that it writes
		cfg.KillWorkersOnStop, cfg.ConfFile = true, ""
	}
	return supervisor.New(cfg, deps)
}

// lacksJava reports whether Java workers cannot start on this machine.
func lacksJava(sources config.Sources) bool {
	obstacle, err := lookForJava(sources)
	return err != nil || obstacle != ""
}
