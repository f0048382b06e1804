// SPDX-License-Identifier: Apache-2.0

// This file has the storm commands that act on a supervisor's machine: kill_workers and node-health-check.

package stormcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/supervisor"
)

func newKillWorkers() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "kill_workers",
		Short: "Kill the workers of this machine",
		Long: "Ends the workers of storm.local.dir and their child processes. Run it as the supervisor's user, with the supervisor's conf.\n" +
			"A supervisor that is running starts them again, so stop it first to keep them down.",
		Example: "  storm kill_workers",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, sources, err := s.Load()
			if err != nil {
				return err
			}
			cfg, err := supervisor.FromConf(conf, sources)
			if err != nil {
				return err
			}
			killed, err := supervisor.KillWorkers(cmd.Context(), cfg)
			var lines []string
			for _, w := range killed {
				lines = append(lines, fmt.Sprintf("Killed worker %s (pid %d)", w.ID, w.Pid))
			}
			if len(killed) == 0 {
				if err != nil {
					return err
				}
				lines = []string{"No worker is running in " + cfg.Layout.Local + "."}
			}
			return errors.Join(err, s.Report(cmd, strings.Join(lines, "\n"), killed))
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func newNodeHealthCheck() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "node-health-check",
		Short: "Run the health check scripts of this machine",
		Long: "Runs each executable file in storm.health.check.dir, as the supervisor does. The exit status is 1 if a script exits with another\n" +
			"status than 0, or exceeds storm.health.check.timeout.ms while storm.health.check.fail.on.timeouts is not false.",
		Example: "  storm node-health-check || echo unhealthy",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, sources, err := s.Load()
			if err != nil {
				return err
			}
			cfg, _ := supervisor.FromConf(conf, sources) // its errors are about other keys, and about not being root
			results, err := cfg.Health.Report(cmd.Context())
			if err != nil {
				return err
			}
			lines := []string{}
			for _, r := range results {
				line := r.Script + ": " + r.Status
				if r.Error != "" {
					line = strings.TrimSpace(line + " (" + r.Error + ")\n" + r.Output)
				}
				lines = append(lines, line)
			}
			if len(results) == 0 {
				lines = append(lines, "There are no health check scripts in "+cfg.Health.Dir+".")
			}
			if err := s.Report(cmd, strings.Join(lines, "\n"), results); err != nil {
				return err
			}
			if slices.ContainsFunc(results, func(r supervisor.HealthResult) bool { return !r.Healthy }) {
				return supervisor.ErrUnhealthy
			}
			return nil
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}
