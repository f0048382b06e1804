// SPDX-License-Identifier: Apache-2.0

// This file is "gust doctor".

package setupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/cmd/gust/internal/topologycmd"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/drpc"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/logviewer"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/supervisor"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/ui"
)

// doctorFlags are the flags of "gust doctor".
type doctorFlags struct {
	daemoncmd.DaemonSettings
	roles           []string
	timeout         time.Duration
	offline, strict bool
	rolesGiven      bool
	noFields        bool
	allFields       bool
	onlyNetworks    bool
}

// NewDoctor returns the command "doctor".
func NewDoctor() *cobra.Command {
	var d doctorFlags
	cmd := &cobra.Command{
		Use:   "doctor [STORM.YAML]",
		Short: "Check a storm.yaml, this machine and a running cluster for use with gust",
		Long: `Reads a storm.yaml and, if its Nimbus answers, inspects the running Storm or gust cluster. For each
key, topology and machine, it reports whether that works with gust, behaves differently, or blocks a
migration, and what to do about it. It changes nothing.

It also checks this machine's Storm home, Java, ports, directories, limits and shared memory, so run
it as the daemons' user. Like the daemons, it first runs storm-env.sh. It warns of ports without
a login and of secrets that others can read, and checks certificates, JAAS files and keytabs. If the
daemons need gust.trusted.networks, it prints that line with the addresses of the cluster's machines.

For each running Java topology, it lists the fields that a crash would erase, as gust explain does.

With --daemons none, it checks only what a client needs: the keys, the login and the way to Nimbus.
That is the default if you have a ~/.storm/storm.yaml, which it then reads.

The exit status is 0 if nothing blocks, 1 if something does, and 2 for wrong usage. With --strict,
it is 3 if something differs.`,
		Example: "  gust doctor /opt/storm/conf/storm.yaml\n  gust doctor --daemons supervisor,logviewer --json\n  gust doctor storm.yaml --offline --strict",
		Args:    command.Usage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				if d.ConfFile != "" {
					return command.Usagef("name the file once, as an argument or with --config")
				}
				file, err := filepath.Abs(args[0]) // never a file of that name in the conf directory
				if err != nil {
					return err
				}
				d.ConfFile = file
				d.takeHomeAround(file)
			}
			d.rolesGiven = cmd.Flags().Changed("daemons")
			if err := cmp.Or(d.chooseConf(), stormcmd.ApplyEnv(&d.Settings, os.Args)); err != nil {
				return err
			}
			report, err := d.examine(cmd.Context())
			if err != nil {
				return err
			}
			if d.onlyNetworks && !d.JSON {
				return blocker(report)
			}
			if d.JSON {
				err = termtext.PrintJSON(cmd.OutOrStdout(), report)
			} else {
				err = report.Print(cmd.OutOrStdout())
			}
			switch {
			case err == nil && report.Verdict == doctor.Blocks:
				return command.ExitError(1)
			case err == nil && report.Verdict == doctor.Differs && d.strict:
				return command.ExitError(3)
			}
			return err
		},
	}
	d.RegisterWithJSON(cmd)
	flags := cmd.Flags()
	flags.StringSliceVar(&d.roles, "daemons", []string{"nimbus", "supervisor", "ui", "logviewer"}, "the daemons that are to run on this machine; also zookeeper, gateway and drpc, or none")
	flags.DurationVar(&d.timeout, "timeout", 10*time.Second, "how long to wait for each connection and answer")
	flags.BoolVar(&d.offline, "offline", false, "do not contact Nimbus, ZooKeeper or the KDC")
	flags.BoolVar(&d.noFields, "no-fields", false, topologycmd.NoFieldsUsage)
	flags.BoolVar(&d.allFields, "all-fields", false, topologycmd.AllFieldsUsage)
	flags.BoolVar(&d.onlyNetworks, "trusted-networks", false, "check only whether the daemons need gust.trusted.networks, and print its line if they do")
	flags.BoolVar(&d.strict, "strict", false, "exit with status 3 if something differs")
	return cmd
}

// blocker returns the first finding that blocks as an error, or nil.
func blocker(report doctor.Report) error {
	for _, f := range report.Findings {
		if f.Verdict == doctor.Blocks {
			return fmt.Errorf("%s\n%s", f.Detail, f.Action)
		}
	}
	return nil
}

// chooseConf reads ~/.storm as other clients do, unless the command line is about daemons or names their configuration.
func (d *doctorFlags) chooseConf() error {
	isAboutDaemons := d.rolesGiven && !slices.Equal(d.roles, []string{"none"})
	if d.ConfFile != "" || d.StormHome != "" || d.onlyNetworks || isAboutDaemons {
		return nil
	}
	return stormcmd.PreferUserConf()
}

// takeHomeAround examines the storm.yaml of an installation together with that installation, unless a setting names another.
func (d *doctorFlags) takeHomeAround(file string) {
	overrides, _ := config.ParseOverrides(d.Options) // examine reports both errors
	if home, err := d.FindHome(overrides); err == nil && home.Origin != stormhome.Named {
		d.StormHome = stormhome.Around(file)
	}
}

func (d *doctorFlags) examine(ctx context.Context) (doctor.Report, error) {
	in := doctor.Input{Timeout: d.timeout, SkipFields: d.noFields, AllFields: d.allFields, Progress: os.Stderr}
	client := slices.Equal(d.roles, []string{"none"})
	for _, name := range d.roles {
		if doctor.DaemonNamed(name) == 0 && !client {
			return doctor.Report{}, command.Usagef("--daemons takes %s, or only none, not %q", strings.Join(doctor.DaemonNames(), ", "), name)
		}
		in.Daemons |= doctor.DaemonNamed(name)
	}
	if len(d.roles) == 0 || d.timeout <= 0 {
		return doctor.Report{}, command.Usagef("--daemons needs at least one daemon or none, and --timeout must be above 0")
	}
	var err error
	if in.Conf, in.Sources, err = d.Load(); err != nil {
		if _, wrong := errors.AsType[command.UsageError](err); wrong {
			return doctor.Report{}, err
		}
		return doctor.Unreadable(err), nil
	}
	if home, err := os.UserHomeDir(); err == nil && !d.rolesGiven && slices.Contains(in.Sources.Files, filepath.Join(home, ".storm", "storm.yaml")) {
		in.Daemons = 0
	}
	in.DamagedHome = command.PassedOver(in.Sources)
	in.CheckWorkerLimits = supervisor.CheckLimits
	in.Prepare = func(daemon config.Daemon, conf config.Conf) error {
		return prepareDaemon(ctx, daemon, conf, in.Sources)
	}
	if !d.offline {
		in.Dial = func(ctx context.Context) (*leader.Nimbus, error) {
			way, err := command.NimbusAccess(in.Conf, d.timeout)
			if err != nil {
				return nil, err
			}
			way.RPC.ConnectTimeout = d.timeout
			return leader.Dial(ctx, way)
		}
	}
	examine := doctor.Examine
	if d.onlyNetworks {
		examine = doctor.ExamineAccess
	}
	report := examine(ctx, in)
	return report, ctx.Err() // an interrupted examination must not pass for a good one
}

// checkSupervisorPlugins reports why a supervisor could not load its Java classes for access control.
func checkSupervisorPlugins(ctx context.Context, conf config.Conf, sources config.Sources) error {
	classes, login := javaplugin.New(conf).Locate(sources), thriftauth.Authenticates(conf, thriftauth.Supervisor)
	_, _ = authz.New(conf, authz.Options{Key: config.SupervisorAuthorizer, Authenticates: login, Anonymous: !login, Plugins: classes}) // It only has to list them.
	return classes.Check(ctx)
}

// prepareDaemon reads a daemon's settings from a conf as its start does, and opens nothing.
func prepareDaemon(ctx context.Context, daemon config.Daemon, conf config.Conf, sources config.Sources) (err error) {
	switch daemon { //nolint:exhaustive // the others have no settings that can be wrong together
	case config.DaemonNimbus:
		var cfg nimbus.Config
		if cfg, err = nimbus.ConfigFrom(conf, sources.StormHome, sources.StormVersion, ""); err == nil {
			cfg.ConfDir = sources.ConfDir
			err = cfg.CheckPlugins(ctx)
		}
	case config.DaemonSupervisor:
		var cfg supervisor.Config
		if cfg, err = supervisor.FromConf(conf, sources); err == nil {
			err = errors.Join(cfg.CheckCredentials(), cfg.CheckDirectories(), checkSupervisorPlugins(ctx, conf, sources))
		}
	case config.DaemonUI:
		var cfg ui.Config
		if cfg, _, err = daemoncmd.PrepareUI(conf, zap.NewNop()); err == nil {
			err = cfg.HTTP.Plugins.Locate(sources).Check(ctx)
		}
	case config.DaemonLogviewer:
		var cfg logviewer.Config
		if cfg, err = logviewer.ConfigFrom(conf, sources.StormHome); err == nil {
			err = cfg.HTTP.Plugins.Locate(sources).Check(ctx)
		}
	case config.DaemonDRPC:
		var cfg drpc.Config
		if cfg, err = drpc.ConfigFrom(conf); err == nil {
			err = errors.Join(cfg.Protect(conf, sources.ConfDir, nil, nil), cfg.HTTP.Plugins.Locate(sources).Check(ctx))
		}
	case config.DaemonGateway:
		_, err = daemoncmd.PrepareGateway(conf, sources, "", "", zap.NewNop())
	}
	return err
}
