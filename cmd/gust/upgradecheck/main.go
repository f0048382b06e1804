// SPDX-License-Identifier: Apache-2.0

// This file applies the rule for ports without a login to each daemon of the machine.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/leader"
)

// askTimeout bounds the questions to Nimbus, which only add machines to the line.
const askTimeout = 10 * time.Second

func main() {
	ctx := context.Background()
	if err := checkAll(ctx, findDaemons(ctx), readEnvironmentFile("/etc/default/gust")); err != nil {
		fmt.Fprintln(os.Stderr, "gust:", err)
		os.Exit(1)
	}
}

// daemon is the command line of a daemon, and its environment.
type daemon struct {
	// kinds is 0 for a machine on which systemd runs none. Something else may run them there, or it is a client.
	kinds config.Daemon
	args  []string
	env   map[string]string
}

// checkAll returns the first refusal. defaults is what the daemons' next start adds to their environment.
func checkAll(ctx context.Context, daemons []daemon, defaults map[string]string) error {
	if len(daemons) == 0 {
		daemons = []daemon{{}}
	}
	for _, d := range daemons {
		if err := d.check(ctx, defaults); err != nil {
			return err
		}
	}
	return nil
}

func (d daemon) check(ctx context.Context, defaults map[string]string) error {
	var settings command.Settings
	cmd := &cobra.Command{FParseErrWhitelist: cobra.FParseErrWhitelist{UnknownFlags: true}}
	settings.Register(cmd)
	bind := cmd.Flags().String("bind", "", "")
	logviewer := cmd.Flags().Bool("logviewer", false, "")
	if err := cmd.ParseFlags(d.args); err != nil {
		return fmt.Errorf("read a daemon's command line: %w", err)
	}
	overrides, err := config.ParseOverrides(settings.Options)
	if err != nil {
		return fmt.Errorf("read a daemon's command line: %w", err)
	}
	in := doctor.Input{Daemons: d.kinds, Timeout: askTimeout}
	env := func(name string) string { return d.variable(name, defaults) }
	if in.Conf, in.Sources, err = config.Load(config.Options{ConfFile: settings.ConfFile, Overrides: overrides, Env: env}); err != nil {
		return fmt.Errorf("read the conf: %w", err)
	}
	switch {
	case *logviewer:
		in.Daemons |= config.DaemonLogviewer
	case d.kinds != 0:
	case in.Conf.Bool(config.NimbusThriftClientUseTls, false):
		return nil // The conf of a secured cluster's client says nothing about its ports.
	default:
		in.Daemons = config.DaemonNimbus | config.DaemonSupervisor
	}
	return examine(ctx, in, *bind)
}

func examine(ctx context.Context, in doctor.Input, bind string) error {
	if bind != "" {
		if access := doctor.DecideAccess(in.Conf, in.Sources, in.Daemons, bind); access.IsRefused() {
			return access.Refusal(doctor.TrustedLine(ctx, config.NamedHosts(in.Conf)))
		}
		return nil
	}
	in.Dial = func(ctx context.Context) (*leader.Nimbus, error) {
		way, err := command.NimbusAccess(in.Conf, askTimeout)
		if err != nil {
			return nil, err
		}
		way.RPC.ConnectTimeout = askTimeout
		return leader.Dial(ctx, way)
	}
	for _, f := range doctor.ExamineAccess(ctx, in).Findings {
		if f.Verdict == doctor.Blocks {
			return errors.New("with the new release, " + f.Detail + "\n" + f.Action)
		}
	}
	return nil
}
