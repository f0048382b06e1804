// SPDX-License-Identifier: Apache-2.0

// This file holds what all daemons share: the flags, the connection to the cluster state.

package daemoncmd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/idlemem"
)

// DaemonSettings are the flags of a daemon.
type DaemonSettings struct {
	command.Settings
	Bind  string
	Level string
	name  string // of the command, and of its log
	// viewLogs tells whether the daemon also runs a logviewer.
	viewLogs func() bool
}

// Register adds a daemon's flags, with a default for --bind.
func (d *DaemonSettings) Register(cmd *cobra.Command, bind string) {
	d.Settings.Register(cmd)
	d.name = cmd.Name()
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { slim(cmd) }
	d.viewLogs = func() bool { on, err := cmd.Flags().GetBool("logviewer"); return err == nil && on }
	cmd.Flags().StringVar(&d.Bind, "bind", bind, "address that listeners bind to; empty is every address of this machine, or loopback if the configuration names no other host")
	cmd.Flags().StringVar(&d.Level, "log-level", "info", "debug, info, warn or error")
}

// Load reads the conf. A file of --config that the working directory has is that one: Storm's own commands look into the conf directory
// first, where nearly always there is a storm.yaml too, and a daemon would run on other ports and in another directory than its user wrote.
func (d *DaemonSettings) Load() (config.Conf, config.Sources, error) {
	if _, err := os.Stat(d.ConfFile); d.ConfFile != "" && err == nil {
		if d.ConfFile, err = filepath.Abs(d.ConfFile); err != nil {
			return nil, config.Sources{}, fmt.Errorf("read the conf: %w", err)
		}
	}
	return d.Settings.Load()
}

// start reads and checks the conf, makes the logger, and decides where the daemon listens.
func (d *DaemonSettings) start(ctx context.Context) (Process, error) {
	log, err := NewLogger(d.Level)
	if err != nil {
		return Process{}, err
	}
	conf, sources, err := d.Load()
	if err != nil {
		return Process{}, err
	}
	if err := validate(conf, &sources, d.daemons()); err != nil {
		return Process{}, err
	}
	log = withFile(log, d.name, conf, sources)
	bind, err := chooseAddress(ctx, conf, sources, d.daemons(), d.Bind, log)
	if err != nil {
		return Process{}, err
	}
	warn(log, sources)
	return Process{Conf: conf, sources: sources, log: log, bind: bind}, nil
}

// warn tells of what is odd in a conf, once.
func warn(log *zap.Logger, sources config.Sources) {
	for _, warning := range sources.Warnings {
		log.Warn("conf", zap.String("warning", warning))
	}
}

// daemons returns the daemons that the command runs.
func (d *DaemonSettings) daemons() config.Daemon {
	daemons := doctor.DaemonNamed(strings.TrimPrefix(d.name, "dev-")) // dev-zookeeper is a ZooKeeper server too
	if d.viewLogs() {
		daemons |= config.DaemonLogviewer
	}
	return daemons
}

// validate names every fault that keeps these daemons from starting, and adds their warnings to sources.
func validate(conf config.Conf, sources *config.Sources, daemons config.Daemon) error {
	warnings, err := config.CheckDaemon(conf, daemons)
	if err != nil {
		return fmt.Errorf("the conf has faults:\n%w", err)
	}
	sources.Warnings = append(sources.Warnings, warnings...)
	return nil
}

// connectCluster opens a session with the ZooKeeper servers that the conf names, and does not give up while they do not answer or
// their names are not known: daemons may be started in any order.
func connectCluster(ctx context.Context, conf config.Conf, log *zap.Logger) (*cluster.State, error) {
	return connectClusterAs(ctx, conf, config.NimbusChildopts, log)
}

// connectClusterAs is connectCluster with the login of the daemon whose JVM options are under the given key.
func connectClusterAs(ctx context.Context, conf config.Conf, childopts string, log *zap.Logger) (*cluster.State, error) {
	if err := config.Unsupported(conf, config.DaemonClient); err != nil {
		return nil, err
	}
	cfg := cluster.ConfigFor(conf, childopts)
	for try := 0; ; try++ {
		state, err := cluster.Connect(ctx, cfg, log.Named("cluster"))
		if _, unknown := errors.AsType[*net.DNSError](err); err == nil || ctx.Err() != nil || !unknown && !errors.Is(err, context.DeadlineExceeded) {
			return state, err
		}
		log.Warn("cluster state not reached, trying again", zap.Error(err))
		if err := clock.Wait(ctx, backoff.Delay(firstPause, lastPause, try)); err != nil {
			return nil, err
		}
	}
}

// firstPause and lastPause frame the growing wait between two tries to reach the cluster state.
const (
	firstPause = time.Second
	lastPause  = 15 * time.Second
)

// Told gives what a start that went wrong ends with: nothing where the daemon was told to stop meanwhile.
func Told(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil //nolint:nilerr // it was told to stop, which is no fault
	}
	return err
}

const (
	// settleAfter is when a daemon has long started, in a normal start.
	settleAfter = 5 * time.Second
	// settleEvery keeps the garbage of heartbeats from filling the heap up to Go's goal.
	settleEvery = 30 * time.Second
)

// slim drops what a daemon would hold for its whole life and never use: the other commands with their flags, and the heap profile,
// which only workers can be asked for.
func slim(daemon *cobra.Command) {
	runtime.MemProfileRate = 0
	for group := daemon.Parent(); group != nil; daemon, group = group, group.Parent() {
		group.Args = nil // it refers to other commands
		group.RemoveCommand(slices.DeleteFunc(slices.Clone(group.Commands()), func(c *cobra.Command) bool { return c == daemon })...)
	}
}

// settled runs a daemon, and beside it gives back the memory that it does not use.
func settled(ctx context.Context, log *zap.Logger, daemon func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var beside sync.WaitGroup
	beside.Go(func() { settle(ctx, log) })
	err := daemon(ctx)
	cancel()
	beside.Wait()
	return err
}

// settle gives memory back once after the start, and from then on whenever the daemon has been idle, until ctx ends.
func settle(ctx context.Context, log *zap.Logger) {
	var watch idlemem.Watch
	for pause := settleAfter; clock.Wait(ctx, pause) == nil; pause = settleEvery {
		if !watch.Idle() && pause == settleEvery {
			continue
		}
		if err := idlemem.Shrink(); err != nil {
			log.Debug("unused memory is kept", zap.Error(err))
		}
	}
}
