// SPDX-License-Identifier: Apache-2.0

// This file holds the flags that the "gust state" commands share.

package statecmd

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/statectl"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/thrift/leader"
)

// StateSettings say which state server is meant.
type StateSettings struct {
	command.Settings
	Dir, socket string
}

func (s *StateSettings) register(cmd *cobra.Command) {
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVar(&s.Dir, "dir", "", "directory of a standalone state server (gust state serve)")
	cmd.Flags().StringVar(&s.socket, "socket", "", "path of the state server's socket (default that of this machine's supervisor)")
}

// path is where the socket is.
func (s *StateSettings) path() (string, error) {
	switch {
	case s.socket != "":
		return s.socket, nil
	case s.Dir != "":
		return filepath.Join(s.Dir, server.SocketName), nil
	}
	conf, sources, err := s.Load()
	if err != nil {
		return "", err
	}
	dir, err := filepath.Abs(filepath.Join(config.LocalDir(conf, sources.StormHome), "state"))
	if err != nil {
		return "", fmt.Errorf("find the state server: %w", err)
	}
	return server.MachineConfig{Dir: dir, Memory: conf.String(config.GustStateDir, "")}.SocketPath(), nil
}

// With connects to the state server for the duration of do.
func (s *StateSettings) With(ctx context.Context, do func(*statectl.Client) error) error {
	path, err := s.path()
	if err != nil {
		return err
	}
	return statectl.With(ctx, path, do)
}

// stateFilter holds the arguments that select states.
type stateFilter struct{ statectl.Filter }

func (f *stateFilter) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Owner, "owner", "", "select by the user who submitted the topology, as SITE/USER for another site's user (default any)")
	cmd.Flags().StringVar(&f.Component, "component", "", "select one component, with its kept fields and Trident states (default all)")
	cmd.Flags().Int32Var(&f.Task, "task", -1, "select one task by its index in the component, from 0, and not by Storm's task id; -1 selects all")
}

// name picks the states of a topology. They go by its plain name, so Nimbus has to vouch for SITE/NAME.
func (f *stateFilter) name(ctx context.Context, s *command.Settings, text string) error {
	f.Topology = text
	if !strings.Contains(text, "/") {
		return nil
	}
	return s.Ask(ctx, func(n *leader.Nimbus) error {
		summary, err := n.GetTopologySummaryByName(ctx, text)
		if err == nil {
			f.Topology = summary.Name
		}
		return err
	})
}
