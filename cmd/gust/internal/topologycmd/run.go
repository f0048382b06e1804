// SPDX-License-Identifier: Apache-2.0

// This file is "gust run": a whole topology in one process, without a cluster.

package topologycmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/worker/local"
)

// runLine is the command line of "gust run".
type runLine struct {
	source

	options []string
	length  time.Duration
	level   string
	json    bool
	state   string
}

// NewRun returns the command "run".
func NewRun() *cobra.Command {
	var r runLine
	cmd := &cobra.Command{
		Use:   "run FILE",
		Short: "Run a topology from a YAML file or a Go program in one process, without a cluster",
		Long: `Runs the topology that "gust submit" would submit, with the same groupings, acks, timeouts, tick
tuples and limit on pending tuples. Child processes run directly in the resources directory. The run
ends after --for or when you press Ctrl-C, and then prints each component's counts.

Keyed state starts empty and is discarded at the end, unless you give --state-dir.

The exit status is 0 on success, 1 if the topology could not run, and 3 if it ran but components
reported errors.`,
		Example: "  gust run words.yaml --for 30s\n" +
			"  gust run words.yaml --for 5s --json --log-level error\n" +
			"  gust run ./wordcount --for 10s --state-dir counts",
		Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.File = args[0]
			if r.length < 0 {
				return command.Usagef("--for must not be negative, but is %v", r.length)
			}
			if !submit.IsYAML(r.File) {
				return r.program(cmd)
			}
			return r.run(cmd)
		},
	}
	r.register(cmd)
	flags := cmd.Flags()
	flags.StringArrayVarP(&r.options, "conf", "c", nil, "override a configuration value of the topology, as key=value; may be repeated")
	flags.DurationVar(&r.length, "for", 0, "how long the topology runs once all its spouts are open (default until Ctrl-C)")
	flags.StringVar(&r.level, "log-level", "info", "lowest level to log on standard error, also for components: debug, info, warn or error")
	flags.StringVar(&r.state, "state-dir", "", "directory that keeps keyed state for the next run (default a temporary one)")
	flags.BoolVar(&r.json, "json", false, "print JSON")
	return cmd
}

func (r *runLine) run(cmd *cobra.Command) error {
	overrides, err := config.ParseOverrides(r.options)
	if err != nil {
		return command.UsageError{Err: err}
	}
	log, err := daemoncmd.NewLogger(r.level)
	if err != nil {
		return command.UsageError{Err: err}
	}
	d, err := r.read(cmd.Context(), overrides)
	if err != nil {
		return err
	}
	termtext.PrintWarnings(cmd.ErrOrStderr(), d.Warnings)
	if err := activatePython(cmd, d); err != nil {
		return err
	}
	dir, err := filepath.Abs(cmp.Or(d.Dir, "."))
	if err != nil {
		return fmt.Errorf("resources: %w", err)
	}
	sum, err := local.Run(cmd.Context(), d.Name, d.Storm, d.Conf, local.Options{For: r.length, Resources: dir, StateDir: r.state, Log: log})
	if sum.Components != nil {
		if err := r.summarize(cmd.OutOrStdout(), sum); err != nil {
			return err
		}
	}
	if err == nil && len(sum.Errors) > 0 {
		return command.ExitError(componentErrors) // the summary has them
	}
	return stormcli.Explain(err)
}

// componentErrors is the exit status of a topology that ran, but not without errors.
const componentErrors = 3

// program lets a program run itself, with its components linked.
func (r *runLine) program(cmd *cobra.Command) error {
	for _, flag := range []string{"conf", "json", "name", "resources", "filter", "env-filter", "log-level"} {
		if cmd.Flags().Changed(flag) {
			return command.Usagef("--%s is for YAML files; %s is a program and runs itself", flag, r.File)
		}
	}
	path, err := filepath.Abs(r.File)
	if err != nil {
		return err
	}
	if system := platform.SystemOf(path); system != "" && system != platform.ThisSystem() {
		return fmt.Errorf("%s was built for %s and cannot run on this machine, which is %s; build it without GOOS and GOARCH", r.File, system, platform.ThisSystem())
	}
	d, err := r.ReadPython(cmd.Context())
	if err != nil {
		return err
	}
	if err := activatePython(cmd, d); err != nil {
		return err
	}
	child := exec.CommandContext(cmd.Context(), path, "--run", "--for", r.length.String())
	if r.state != "" {
		child.Args = append(child.Args, "--state-dir", r.state)
	}
	child.Stdin, child.Stdout, child.Stderr = os.Stdin, os.Stdout, os.Stderr
	child.Cancel = func() error { return child.Process.Signal(syscall.SIGTERM) }
	err = child.Run()
	if _, exited := errors.AsType[*exec.ExitError](err); err == nil || exited {
		return err // it has said why
	}
	return fmt.Errorf("run %s: %w", r.File, err)
}

// ran is what a topology did, as JSON.
type ran struct {
	Seconds    float64         `json:"seconds"`
	Components []ranComponent  `json:"components"`
	Errors     []ranWithErrors `json:"errors"`
}

type ranComponent struct {
	ID       string `json:"component"`
	Executed int64  `json:"executed"`
	Emitted  int64  `json:"emitted"`
	Acked    int64  `json:"acked"`
	Failed   int64  `json:"failed"`
	Errors   int64  `json:"errors"`
}

type ranWithErrors struct {
	Component string `json:"component"`
	Task      int32  `json:"task"`
	Count     int    `json:"count"`
	Error     string `json:"error"`
}

// summarize prints what the components did, and their errors.
func (r *runLine) summarize(out io.Writer, sum local.Summary) error {
	done := ran{Seconds: sum.Ran.Seconds(), Errors: []ranWithErrors{}}
	for _, id := range slices.Sorted(maps.Keys(sum.Components)) {
		if c := sum.Components[id]; !strings.HasPrefix(id, "__") {
			done.Components = append(done.Components, ranComponent{id, c.Executed, c.Emitted, c.Acked, c.Failed, c.Errors})
		}
	}
	for _, e := range sum.Errors {
		done.Errors = append(done.Errors, ranWithErrors{e.Component, e.Task, e.Count, e.Text})
	}
	if r.json {
		return termtext.PrintJSON(out, done)
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(table, "after %.1f s\texecuted\temitted\tacked\tfailed\terrors\t\n", done.Seconds)
	for _, c := range done.Components {
		fmt.Fprintf(table, "%s\t%d\t%d\t%d\t%d\t%d\t\n", c.ID, c.Executed, c.Emitted, c.Acked, c.Failed, c.Errors)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for _, e := range done.Errors {
		fmt.Fprintf(out, "%s, task %d, %d times: %s\n", e.Component, e.Task, e.Count, e.Error)
	}
	return nil
}
