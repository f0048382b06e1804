// SPDX-License-Identifier: Apache-2.0

// This file is "gust dev": all daemons of one machine in one process.

package daemoncmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/rungroup"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/logviewer"
	"github.com/gust-stream/gust/monitor"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/supervisor"
	"github.com/gust-stream/gust/ui"
)

// NewDev returns the command "dev".
func NewDev() *cobra.Command {
	var d DaemonSettings
	var dir string
	var sites int
	cmd := &cobra.Command{
		Use:   "dev",
		Short: "Run a whole one-machine cluster in one process",
		Long: `Runs the ZooKeeper server, Nimbus, a supervisor, the web UI, the logviewer and a DRPC server in the
foreground, on the ports that Storm's usual keys name. It prints a line that starts with "gust ready"
when you can submit topologies.

All files are written below --dir, and the next start continues from them. Ctrl-C stops the cluster
and its workers. After a kill -9 the workers keep running, and the next start adopts them.`,
		Example: "  gust dev --dir /tmp/gust\n  gust dev --dir /tmp/gust -c supervisor.slots.ports='[6700, 6701]' -c nimbus.thrift.port=16627\n  gust dev --dir /tmp/sites --sites 3",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			log, err := NewLogger(d.Level)
			if err != nil {
				return err
			}
			if most := MaxDevSites(); sites < 0 || sites > most {
				return command.Usagef("--sites takes a number up to %d", most)
			}
			held, err := lockDir(dir)
			if err != nil {
				return err
			}
			defer func() { _ = held.Release() }() // the process ends, and the lock with it
			conf, sources, err := PrepareDev(cmd.Context(), &d, dir)
			if err != nil {
				return err
			}
			warn(log, sources)
			site := DevSite{Conf: conf, Sources: sources, Bind: d.Bind, Log: log, ConfDir: sources.ConfDir}
			if sites > 0 {
				return runDevSites(cmd.Context(), cmd.OutOrStdout(), site, sites)
			}
			if err := site.openAudit(); err != nil {
				return err
			}
			site.openDRPC(cmd.Context())
			if err := cmp.Or(site.openLogviewer(cmd.Context()), site.openUI(cmd.Context()), site.openMonitor(cmd.Context())); err != nil {
				return explainPort(err, conf)
			}
			return RunDev(cmd.Context(), site, func(context.Context) error { return announce(cmd.OutOrStdout(), site) })
		},
	}
	d.Register(cmd, "127.0.0.1")
	cmd.Flags().StringVar(&dir, "dir", "", "directory for all files of the cluster (required)")
	cmd.Flags().IntVar(&sites, "sites", 0, "number of sites to run, named eu, us, asia and so on; each site's ports are 1000 above the previous site's")
	return cmd
}

func announce(out io.Writer, site DevSite) error {
	conf, rest := site.Conf, ""
	if site.ui != nil {
		rest = fmt.Sprintf(" page %s, REST %[1]s/api/v1,", site.ui.Listeners.URL())
	}
	if site.logviewer != nil {
		rest += " logs " + site.logviewer.Listeners.URL() + ","
	}
	if site.drpc != nil {
		rest += " DRPC " + site.drpc.listeners.String() + ","
	}
	if url := site.monitor.listeners.URL(); url != "" {
		rest += " metrics " + url + "/metrics,"
	}
	if name := conf.String(config.GustSiteName, ""); name != "" {
		rest += " site " + name + ","
	}
	port := conf.Int(config.NimbusThriftPort, 0)
	if conf.Bool(config.NimbusThriftTlsServerOnly, false) {
		port = conf.Int(config.NimbusThriftTlsPort, 0)
	}
	_, err := fmt.Fprintf(out, "gust ready: nimbus %s:%d, cluster state port %d, slots %v,%s conf %s\n", conf.String(config.StormLocalHostname, ""),
		port, conf.Int(config.StormZookeeperPort, 0), conf.Ints(config.SupervisorSlotsPorts), rest, site.ConfDir)
	return err
}

// DevSite is what the parts of a "gust dev" are made from.
type DevSite struct {
	Conf    config.Conf
	Sources config.Sources
	Bind    string
	Log     *zap.Logger
	ConfDir string // where the conf is written, "" for nowhere
	shifted bool   // its ports are above those that the conf named, as in all but the first of several sites

	ui       *ui.Deps // its ports and the way to Nimbus; nil is no REST API
	uiConfig ui.Config

	logviewer       *logviewer.Deps // its ports; nil is none
	logviewerConfig logviewer.Config

	drpc *devDRPC // nil is none

	audit *audit.Log // of all parts; nil is none

	monitor monitored // the zero value is no metrics
}

// logOf is the logger of a part. It has the file that it would have as a daemon, if there is a logviewer to show that.
func (s *DevSite) logOf(daemon string) *zap.Logger {
	if s.logviewer == nil {
		return s.Log
	}
	return withFile(s.Log, daemon, s.Conf, s.Sources)
}

// RunDev starts the parts, calls ready once topologies can be submitted, and stops them when ctx ends or ready fails. The
// supervisor goes first, so that its workers end while Nimbus and the cluster state still answer them; the cluster state
// goes last, since all stand on it.
func RunDev(ctx context.Context, site DevSite, ready func(context.Context) error) error {
	defer closeAudit(site.audit, site.Log)
	stack := rungroup.New(ctx)
	starting, cancel := stack.Guard(ctx)
	n, err := startDev(starting, site, stack)
	if err == nil {
		err = awaitReady(starting, site.Conf, n)
	}
	if err == nil {
		err = ready(starting)
	}
	if err != nil && starting.Err() != nil && ctx.Err() == nil {
		err = context.Cause(starting) // a part ended, and the rest could not go on
	}
	cancel()
	if err != nil {
		if ctx.Err() != nil {
			err = nil // told to stop while starting
		}
		return errors.Join(explainPort(err, site.Conf), stack.Stop())
	}
	stack.Start("settle", func(ctx context.Context) error {
		settle(ctx, site.Log)
		return nil
	})
	return explainPort(stack.Wait(ctx), site.Conf)
}

// startDev starts the parts.
func startDev(ctx context.Context, site DevSite, stack *rungroup.Stack) (*nimbus.Nimbus, error) {
	local := config.LocalDir(site.Conf, site.Sources.StormHome)
	files, err := fdlimit.OfProcess()
	if err != nil {
		return nil, err
	}
	site.monitor.start(stack, files)
	watched := cmp.Or(site.monitor.Server, monitor.New(monitor.Config{}, site.Log))
	zk, err := newZookeeperServer(site.Conf, site.Bind, filepath.Join(local, "zookeeper"), files, site.logOf("zookeeper"))
	if err != nil {
		return nil, err
	}
	if _, err := listenZookeeper(zk); err != nil {
		return nil, err
	}
	stack.Start("cluster state", zk.Run)
	watched.Zookeeper(zk, filepath.Join(local, "zookeeper"))
	state, err := connectCluster(ctx, site.Conf, site.Log)
	if err != nil {
		return nil, err
	}
	stack.Start("cluster session", func(ctx context.Context) error {
		<-ctx.Done()
		state.Close()
		return nil
	})
	n, err := buildNimbus(site.Conf, site.Sources, site.Bind, nimbus.Deps{Cluster: state, Files: files, Audit: site.audit, Log: site.logOf("nimbus")})
	if err != nil {
		return nil, err
	}
	if _, err := n.Listen(); err != nil {
		return nil, err
	}
	// Not before the ports are ours: a command must not find the address of nobody, or of another gust dev.
	if site.ConfDir != "" {
		if err := writeConf(site.ConfDir, site.Conf, site.Sources); err != nil {
			return nil, err
		}
	}
	stack.Start("nimbus", n.Run)
	watched.Nimbus(n, state, local)
	if site.Conf.Has(config.GustSiteName) { // before workers, which wait for it
		build, err := PrepareGateway(site.Conf, site.Sources, site.Bind, site.Bind, site.logOf("gateway"))
		if err != nil {
			return nil, err
		}
		g := build(state, roster.Files{}, site.audit)
		stack.Start("gateway", g.Run)
		watched.Gateway(g, local)
	}
	s, err := buildSupervisor(site.Conf, site.Sources, site.Bind, supervisor.Deps{
		Cluster: state, Files: files.Share(), StateFiles: files.Share(), Audit: site.audit, Log: site.logOf("supervisor"),
	}, true)
	if err != nil {
		return nil, err
	}
	stack.Start("supervisor", s.Run)
	watched.Supervisor(s, state, local)
	if site.ui != nil {
		site.ui.Cluster, site.ui.Files, site.ui.Log = state, files.ShareUpTo(httpd.DefaultMaxConns), site.logOf("ui").Named("ui")
		site.uiConfig.HTTP.Load, site.uiConfig.HTTP.Audit = watched.UI(site.ui.Nimbus), site.audit
		stack.Start("ui", ui.New(site.uiConfig, *site.ui).Run)
	}
	if site.logviewer != nil {
		site.logviewer.Files, site.logviewer.Log = files.ShareUpTo(httpd.DefaultMaxConns), site.logOf("logviewer").Named("logviewer")
		site.logviewerConfig.HTTP.Load, site.logviewerConfig.HTTP.Audit = watched.Logviewer(config.LogDir(site.Conf, site.Sources.StormHome)), site.audit
		stack.Start("logviewer", logviewer.New(site.logviewerConfig, *site.logviewer).Run)
	}
	site.startDRPC(stack, files, watched)
	watched.Started()
	return n, nil
}

// awaitReady waits until Nimbus leads and knows a supervisor.
func awaitReady(ctx context.Context, conf config.Conf, n *nimbus.Nimbus) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for {
		if n.Ready() {
			summary, err := n.GetClusterInfo(ctx)
			if err == nil && len(summary.Supervisors) > 0 {
				return nil
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			addr := net.JoinHostPort("localhost", strconv.FormatInt(conf.Int(config.NimbusThriftPort, 0), 10))
			return fmt.Errorf("nimbus at %s was not ready: %w", addr, ctx.Err())
		}
	}
}
