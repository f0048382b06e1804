// SPDX-License-Identifier: Apache-2.0

// This file decides how a "gust state" command reaches states: through this machine's state server, through Nimbus or through ZooKeeper.

package statecmd

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/statectl"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/leader"
)

// nimbusPatience is how long a command that can also use ZooKeeper looks for the leading Nimbus.
const nimbusPatience = 5 * time.Second

// machinesHelp ends the help of the commands that register machineFlags.
const machinesHelp = `

On a supervisor's machine, as the supervisor's user or as root, the command covers only that machine
unless you pass --all-machines or --host. Anywhere else it asks Nimbus and covers all machines. You
then need the right to change the topology, or must own the states if it is not running.`

// machineFlags say which machines a command covers.
type machineFlags struct {
	all  bool
	host string
}

func (m *machineFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&m.all, "all-machines", false, "cover all machines through Nimbus, even on a supervisor's machine")
	cmd.Flags().StringVar(&m.host, "host", "", "cover one machine through Nimbus, by its host name or its supervisor's id")
}

// local reports whether the command is for this machine's state server. It is also for a supervisor that is stopped, so that what a
// command covers does not grow by accident.
func (s *StateSettings) local(ctx context.Context, m machineFlags) (bool, error) {
	named, remote := s.Dir != "" || s.socket != "", m.all || m.host != ""
	if named && remote || m.all && m.host != "" {
		return false, command.Usagef("--all-machines, --host and --dir or --socket exclude each other")
	}
	if named || remote {
		return named, nil
	}
	conf, sources, err := s.Load()
	if err != nil {
		return false, err
	}
	own := unix.Access(filepath.Join(config.LocalDir(conf, sources.StormHome), "state"), unix.W_OK) == nil
	return own || s.With(ctx, func(c *statectl.Client) error {
		_, err := c.List(statectl.Filter{})
		return err
	}) == nil, nil
}

func (f *stateFilter) scope() relay.Scope {
	return relay.Scope{Topology: f.Topology, Owner: f.Owner}
}

// viaNimbusOrZooKeeper is for the commands that can work on the cluster state itself. They do so with the daemons' password for it, and
// in a cluster without logins if the conf points at ZooKeeper only, or if Nimbus is down, is Apache Storm's or is of an older release.
func (s *StateSettings) viaNimbusOrZooKeeper(ctx context.Context, ask func(*leader.Nimbus) error, direct func(*cluster.State) error) error {
	conf, sources, err := s.Load()
	if err != nil {
		return err
	}
	if conf.Has(config.StormZookeeperAuthPayload) || !command.IsUserConf(conf) && pointsAtZooKeeper(sources) {
		return command.WithCluster(ctx, &s.Settings, direct)
	}
	dialing, cancel := context.WithTimeout(ctx, nimbusPatience)
	defer cancel()
	if command.IsUserConf(conf) {
		dialing = ctx
	}
	nimbus, err := command.DialNimbusFor(dialing, conf, stateCallTimeout)
	if err != nil && command.IsUserConf(conf) {
		return err
	}
	if err == nil {
		defer command.HangUp(nimbus)
		err = ask(nimbus)
		if e, ok := errors.AsType[thrift.TApplicationException](err); !ok || e.TypeId() != thrift.UNKNOWN_METHOD {
			return printable(err)
		}
	}
	connected := false
	failure := command.WithCluster(ctx, &s.Settings, func(state *cluster.State) error {
		connected = true
		return direct(state)
	})
	if !connected {
		return fmt.Errorf("%w\nZooKeeper was tried instead of Nimbus: %w", err, failure)
	}
	return failure
}

// pointsAtZooKeeper reports whether ZooKeeper's address is set with a higher precedence than that of Nimbus. The Nimbus in such a conf may
// belong to another cluster, and must not be asked.
func pointsAtZooKeeper(sources config.Sources) bool {
	precedence := func(keys ...string) (highest int) {
		for _, key := range keys {
			switch sources.Of[key] {
			case "override":
				return 2
			case "", "defaults":
			default:
				highest = 1
			}
		}
		return highest
	}
	return precedence(config.StormZookeeperServers, config.StormZookeeperPort, config.StormZookeeperRoot) >
		precedence(config.NimbusSeeds, config.NimbusThriftPort)
}

// printable keeps the names in an error, which other users may have chosen, from controlling the terminal.
func printable(err error) error {
	if err = stormcli.Explain(err); err == nil {
		return nil
	}
	if text := termtext.HarmlessLines(err.Error()); text != err.Error() {
		return errors.New(text)
	}
	return err
}

// sayOneMachine tells that a command has left out the other machines, unless its flags have asked for that.
func (s *StateSettings) sayOneMachine(cmd *cobra.Command) {
	if s.Dir == "" && s.socket == "" && !s.JSON {
		fmt.Fprintln(cmd.ErrOrStderr(), "note: this covers only this machine; --all-machines covers the whole site")
	}
}

func warnOfUnread(cmd *cobra.Command, reasons []string) {
	for _, why := range reasons {
		fmt.Fprintln(cmd.ErrOrStderr(), termtext.Linef("warning: %s", why))
	}
}
