// SPDX-License-Identifier: Apache-2.0

// This file finds out how systemd starts the package's daemons.

package main

import (
	"cmp"
	"context"
	"os"
	"os/exec"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
)

// findDaemons returns the daemons whose units run or are enabled. A running process shows what drop-ins and storm-env.sh have added.
func findDaemons(ctx context.Context) []daemon {
	var daemons []daemon
	for _, name := range doctor.DaemonNames() {
		// Without systemd, there is no output.
		out, _ := exec.CommandContext(ctx, "systemctl", "show", "--property=MainPID,UnitFileState", "gust-"+name).Output()
		unit := parseAssignments(string(out), "\n")
		d := daemon{kinds: doctor.DaemonNamed(name)}
		pid := cmp.Or(unit["MainPID"], "0")
		if pid != "0" {
			args, _ := os.ReadFile("/proc/" + pid + "/cmdline") // If it has just ended, the packaged unit is the best guess.
			env, _ := os.ReadFile("/proc/" + pid + "/environ")
			d.args = strings.Split(string(args), "\x00")
			d.env = parseAssignments(string(env), "\x00")
		}
		if pid != "0" || unit["UnitFileState"] == "enabled" {
			daemons = append(daemons, d)
		}
	}
	return daemons
}

// variable returns a part of the environment with which the daemon would start again.
func (d daemon) variable(name string, defaults map[string]string) string {
	value := cmp.Or(defaults[name], d.env[name])
	if name == "STORM_CONF_DIR" {
		return cmp.Or(value, "/etc/storm")
	}
	return value
}

// readEnvironmentFile reads the single-line settings of systemd's EnvironmentFile.
func readEnvironmentFile(path string) map[string]string {
	text, _ := os.ReadFile(path) // The units also do without it.
	settings := parseAssignments(string(text), "\n")
	for name, value := range settings {
		settings[name] = strings.Trim(value, `"'`)
	}
	return settings
}

func parseAssignments(text, separator string) map[string]string {
	values := map[string]string{}
	for assignment := range strings.SplitSeq(text, separator) {
		if name, value, found := strings.Cut(assignment, "="); found {
			values[strings.TrimSpace(name)] = strings.TrimSpace(value)
		}
	}
	return values
}
