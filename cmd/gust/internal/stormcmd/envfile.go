// SPDX-License-Identifier: Apache-2.0

// This file applies storm-env.sh and storm_env.ini of the conf directory, as Storm's own command does.

package stormcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/yamlfile"
)

// sourcedVariable tells the process that bash starts that storm-env.sh has been run for it.
const sourcedVariable = "GUST_STORM_ENV_SOURCED"

// namedVariable tells that process that the user has set STORM_CONF_DIR, which bash sets in any case.
const namedVariable = "GUST_STORM_CONF_NAMED"

// ApplyStormEnv prepares the environment of the commands that stand in for Storm's. If there is a storm-env.sh, it does not
// return: bash runs the script and then this command line again in the same process, so that ulimit and umask count too.
func ApplyStormEnv(args []string) error {
	replacesStorm := filepath.Base(args[0]) == "storm" ||
		len(args) > 1 && slices.Contains([]string{"storm", "nimbus", "supervisor", "ui", "logviewer", "drpc"}, args[1])
	if !replacesStorm || len(args) > 1 && args[1] == "worker" { // a worker has inherited its supervisor's environment
		return nil
	}
	return ApplyEnv(settingsIn(args), args)
}

// ApplyEnv is applyStormEnv for the conf directory of these settings.
func ApplyEnv(s *command.Settings, args []string) error {
	sourced := os.Getenv(sourcedVariable) != ""
	if err := os.Unsetenv(sourcedVariable); err != nil {
		return err
	}
	home, confDir := stormDirs(s)
	if confDir == "" {
		return nil
	}
	script := filepath.Join(confDir, "storm-env.sh")
	if _, err := os.Stat(script); err == nil && !sourced {
		// The command worked without the script where there is no bash, so it goes on.
		fmt.Fprintf(os.Stderr, "warning: %s is not run: %v\n", script, runScript(script, home, args))
	}
	return applyINI(filepath.Join(confDir, "storm_env.ini"))
}

// settingsIn picks the settings that choose a Storm home from a command line that is not parsed yet.
func settingsIn(args []string) *command.Settings {
	var s command.Settings
	for i, arg := range args {
		for flag, into := range map[string]*string{"--storm-home": &s.StormHome, "--config": &s.ConfFile} {
			if value, joined := strings.CutPrefix(arg, flag+"="); joined {
				*into = value
			} else if arg == flag && i+1 < len(args) {
				*into = args[i+1]
			}
		}
		if i > 0 && (args[i-1] == "-c" || args[i-1] == "--conf") && strings.HasPrefix(arg, config.StormHome+"=") {
			s.Options = append(s.Options, arg)
		}
	}
	return &s
}

// stormDirs finds the Storm home and the conf directory; "" is none.
func stormDirs(s *command.Settings) (home, confDir string) {
	// The command itself reports an option, a home or a conf that is wrong.
	overrides, _ := config.ParseOverrides(s.Options)
	found, _ := s.FindHome(overrides)
	if confDir = os.Getenv("STORM_CONF_DIR"); confDir == "" && found.Chosen() {
		confDir = filepath.Join(found.Dir, "conf")
	}
	return found.Dir, confDir
}

// runScript replaces this process by bash. It returns only if that fails.
func runScript(script, home string, args []string) error {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	// What the script prints must not mix with the output of a command such as "storm classpath".
	const program = `gust_args=("${@:4}"); export STORM_BASE_DIR=$2 STORM_CONF_DIR=${1%/*}; gust_self=$3; gust_name=$0
. "$1" >&2
` + sourcedVariable + `=1 exec -a "$gust_name" "$gust_self" "${gust_args[@]}"`
	if script, err = filepath.Abs(script); err != nil {
		return err
	}
	if err := os.Setenv(namedVariable, os.Getenv("STORM_CONF_DIR")); err != nil {
		return err
	}
	return syscall.Exec(bash, append([]string{"bash", "-c", program, args[0], script, home, self}, args[1:]...), os.Environ())
}

// applyINI sets the variables in the section [environment] of a file, if the file exists.
func applyINI(path string) error {
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "warning: %v\n", err) // Storm goes on without it too
		return nil
	}
	section := ""
	for i, line := range strings.Split(yamlfile.Text(data), "\n") {
		line = strings.TrimSpace(line)
		switch at := strings.IndexAny(line, "=:"); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[':
			section = line
		case section != "[environment]":
		case at <= 0:
			fmt.Fprintf(os.Stderr, "warning: %s: line %d is ignored: want NAME=value\n", path, i+1)
		default:
			if err := os.Setenv(strings.TrimSpace(line[:at]), strings.TrimSpace(line[at+1:])); err != nil {
				return fmt.Errorf("%s: line %d: %w", path, i+1, err)
			}
		}
	}
	return nil
}
