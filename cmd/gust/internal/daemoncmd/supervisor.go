// SPDX-License-Identifier: Apache-2.0

// This file is "gust supervisor".

package daemoncmd

import (
	"context"
	"errors"
	"os"
	"runtime"
	"sync"

	"github.com/spf13/cobra"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/workerlogs"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/supervisor"
)

// NewSupervisor returns the command "supervisor".
func NewSupervisor() *cobra.Command {
	var d DaemonSettings
	var viewLogs bool
	cmd := &cobra.Command{
		Use:   "supervisor",
		Short: "Run a supervisor, which starts workers and keeps them running",
		Long: `Runs a supervisor with the slots in supervisor.slots.ports. Its workers keep running when it stops,
and the next supervisor with the same storm.local.dir adopts them.

In a container, the workers end with the supervisor. On SIGTERM it therefore first moves them and
its keyed state to other supervisors.`,
		Example: "  gust supervisor --config /etc/storm/storm.yaml --logviewer",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsSupervisorPort, func(ctx context.Context, p Process) error {
			keepThreadsSpare()
			obstacle, err := command.CheckJava(p.Conf, p.sources)
			if err != nil {
				return err
			}
			if obstacle != "" {
				p.log.Warn("conf", zap.String("warning", obstacle))
			}
			if d.Older != "" {
				p.log.Info("this machine's default Java runs only the older Storm of its home", zap.String("why", d.Older))
			}
			state, err := connectClusterAs(ctx, p.Conf, config.SupervisorChildopts, p.log)
			if err != nil {
				return Told(ctx, err)
			}
			defer state.Close()
			s, err := buildSupervisor(p.Conf, p.sources, p.bind, supervisor.Deps{
				Cluster: state, Files: p.files.Share(), StateFiles: p.files.Share(), Audit: p.audit, Log: p.log,
			}, false)
			if err != nil {
				return err
			}
			p.monitor.Supervisor(s, state, p.local())
			group, ctx := errgroup.WithContext(ctx)
			if viewLogs {
				viewer, err := openLogviewer(ctx, p)
				if err != nil {
					return err
				}
				group.Go(func() error { return command.Quiet(viewer.Run(ctx)) })
			}
			group.Go(func() error {
				if os.Getenv(containerVariable) != "" {
					defer printWorkerLogs(ctx, p)()
				}
				return p.serve(ctx, s.Run)
			})
			return group.Wait()
		}),
	}
	d.Register(cmd, "")
	cmd.Flags().BoolVar(&viewLogs, "logviewer", false, "also run the logviewer in this process")
	return cmd
}

// keepThreadsSpare lets Go run more threads than a small machine has processors. While all of its threads are busy with transfers of
// keyed state, Go notices a request on the network only every 10 ms, whereas the kernel prefers a thread that has just woken up. A limit
// from the environment or from a control group stays as it is.
func keepThreadsSpare() {
	const fewest = 6
	limited := os.Getenv("GOMAXPROCS") != "" || runtime.GOMAXPROCS(0) != runtime.NumCPU()
	if !limited && runtime.NumCPU() < fewest {
		runtime.GOMAXPROCS(fewest)
	}
}

// printWorkerLogs copies the workers' logs to the standard output until stop is called. It outlasts ctx, as a hand-over does.
func printWorkerLogs(ctx context.Context, p Process) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var copying sync.WaitGroup
	copying.Go(func() { workerlogs.New(config.ArtifactsDir(p.Conf, p.sources.StormHome), os.Stdout).Run(ctx) })
	return func() {
		cancel()
		copying.Wait()
	}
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
	cfg.BindHost = bind
	cfg.NoJava = lacksJava(conf, sources)
	cfg.Obstacles = command.Obstacles(conf, sources)
	cfg.JavaVersions, cfg.GustVersion = command.JavaVersions(conf), command.ThisBuild().Version
	cfg.InContainer = !dev && os.Getenv(containerVariable) != ""
	if dev { // its workers end with it, and read the completed storm.yaml that it writes
		cfg.KillWorkersOnStop, cfg.ConfFile = true, ""
	}
	return supervisor.New(cfg, deps)
}

// lacksJava reports whether Java workers cannot start on this machine.
func lacksJava(conf config.Conf, sources config.Sources) bool {
	obstacle, err := command.CheckJava(conf, sources)
	return err != nil || obstacle != ""
}
