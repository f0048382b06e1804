// SPDX-License-Identifier: Apache-2.0

// This file is "gust demo": gust dev in a directory of its own, with a topology submitted and shown while it runs.

package setupcmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/demoview"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/thrift/leader"
)

// demoName is the name under which the demo's topology is submitted.
const demoName = "demo"

const demoHelp = `Starts a one-machine cluster in a temporary directory and submits a word count with Storm's Java
client. It then shows the words, tasks and workers until you press Ctrl-C or the time is up. It also
serves the web UI, and prints its address. Ports that are in use are replaced by free ones.

The word count keeps its counts in a plain HashMap. On Java 17 or later, the demo kills its worker
once, to show that they go on.

The demo needs Java. If it finds no Storm home, it first downloads one with Maven, as "gust
storm-home" does.

With --jar and --main, the demo runs your topology instead. The main class receives the topology's
name and a directory. To have counts shown, the tasks write files named COMPONENT/TASK.now into that
directory, with a word, a tab and a count on each line.

With --regions, the demo starts three sites. The word count's JAR reads and splits sentences in the
regions eu and us, and counts the words in asia. The demo cuts us off, and shows that us keeps
working and that the totals catch up. Without --for, it then ends, after about a minute in all.

With --sites, the demo starts that many clusters and runs one dataflow over all of them. It cuts the
link between two sites and restores it, and shows that the counts stay exact. That needs no Java.`

// NewDemo returns the command "demo".
func NewDemo() *cobra.Command {
	var d daemoncmd.DaemonSettings
	var jar, class, save string
	var seconds, sites int
	var regions bool
	var length time.Duration
	cmd := &cobra.Command{
		Use:     "demo [--jar JAR --main CLASS | --regions | --sites N]",
		Short:   "Run a word count on a temporary cluster and watch it",
		Long:    demoHelp,
		Example: "  gust demo\n  gust demo --for 30s\n  gust demo --regions\n  gust demo --regions --for 10m\n  gust demo --sites 3\n  gust demo --save-jar words.jar",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("save-jar") {
				return saveDemoJar(cmd, save)
			}
			if (jar == "") != (class == "") {
				return command.Usagef("--jar and --main go together; without both, gust demo runs its own word count")
			}
			otherTopology := jar != "" || cmd.Flags().Changed("sites")
			if regions && otherTopology {
				return command.Usagef("--regions runs the built-in word count in three sites, so it takes neither --jar nor --sites")
			}
			if most := daemoncmd.MaxDevSites(); cmd.Flags().Changed("sites") && (sites < 2 || sites > most || jar != "") {
				return command.Usagef("--sites takes a number from 2 to %d, and no --jar", most)
			}
			if cmd.Flags().Changed("seconds") {
				length = time.Duration(seconds) * time.Second
			}
			if length <= 0 {
				return command.Usagef("--for must be above 0")
			}
			dir, err := os.MkdirTemp("", "gust-demo-")
			if err != nil {
				return fmt.Errorf("make a directory for the demo: %w; set TMPDIR to a writable one", err)
			}
			defer func() { _ = os.RemoveAll(dir) }() // a directory in the system's own place for temporary files
			if err := isolateDemo(&d, dir); err != nil {
				return err
			}
			if sites > 0 {
				ctx, cancel := context.WithTimeout(cmd.Context(), length)
				defer cancel()
				return runSitesDemo(ctx, cmd.OutOrStdout(), &d, dir, sites)
			}
			if err := provideHome(cmd, &d, jar == ""); err != nil {
				return err
			}
			if jar == "" {
				jar, class = filepath.Join(dir, "gust-demo.jar"), jars.DemoClass
				if err := os.WriteFile(jar, jars.Demo(), 0o600); err != nil {
					return fmt.Errorf("write the demo's JAR: %w; set TMPDIR to a directory with free space", err)
				}
			}
			run := demo{jar: jar, class: class, dir: dir}
			if regions {
				return runRegionsDemo(cmd, &d, run, length)
			}
			if d.Options, err = demoPorts(cmd.Context(), d.Options); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), length)
			defer cancel()
			return runDemo(ctx, cmd, &d, run)
		},
	}
	d.Register(cmd, "127.0.0.1")
	flags := cmd.Flags()
	flags.StringVar(&jar, "jar", "", "a topology JAR to run instead of the built-in word count")
	flags.StringVar(&class, "main", "", "main class of the JAR")
	flags.StringVar(&save, "save-jar", "", "only write the word count's JAR to this file")
	flags.BoolVar(&regions, "regions", false, "run the word count in two regions with central counts, and cut one region off")
	flags.IntVar(&sites, "sites", 0, "number of sites over which to run a dataflow, in place of the word count")
	flags.DurationVar(&length, "for", 2*time.Minute, "time after which the demo ends by itself")
	flags.IntVar(&seconds, "seconds", 0, "the released spelling of --for")
	flags.Lookup("seconds").Hidden = true
	flags.Lookup("log-level").DefValue = "error"
	d.Level = "error"
	return cmd
}

// saveDemoJar writes the built-in JAR. It replaces no other file.
func saveDemoJar(cmd *cobra.Command, path string) error {
	if cmd.Flags().NFlag() > 1 {
		return command.Usagef("--save-jar runs nothing, so it takes no other flag")
	}
	if old, err := os.ReadFile(path); !errors.Is(err, fs.ErrNotExist) && !bytes.Equal(old, jars.Demo()) {
		return cmp.Or(err, fmt.Errorf("%s exists; choose another name", path))
	}
	if err := os.WriteFile(path, jars.Demo(), 0o644); err != nil {
		return fmt.Errorf("save the demo's JAR: %w", err)
	}
	fmt.Fprintf(cmd.OutOrStdout(), "Wrote %s. Its main class, %s, takes a topology's name and a directory.\n", path, jars.DemoClass)
	return nil
}

// isolateDemo keeps every conf but that of --config from the demo, since the others describe a real cluster.
func isolateDemo(d *daemoncmd.DaemonSettings, dir string) error {
	if err := os.Unsetenv("STORM_CONF_FILE"); err != nil || d.ConfFile != "" {
		return err
	}
	d.ReadDir = dir
	return os.Unsetenv("STORM_CONF_DIR")
}

// provideHome lays out the user's Storm home if there is none, and checks it and Java before anything is started.
func provideHome(cmd *cobra.Command, d *daemoncmd.DaemonSettings, builtIn bool) error {
	_, sources, err := d.Load()
	if err != nil {
		return err
	}
	if sources.StormHome != "" {
		java, err := stormhome.FindJava(cmd.Context(), sources.StormVersion)
		if err == nil && builtIn && java.Major != 0 && java.Major < 11 {
			err = fmt.Errorf("%s is Java %d, which is too old for the demo; install Java 11 or newer, or set JAVA_HOME to one", java.Path, java.Major)
		}
		return cmp.Or(stormhome.CheckFully(command.Libraries(sources)), err)
	}
	home, err := installHome(cmd, stormhome.Request{})
	if err != nil {
		return err
	}
	d.StormHome = home.Dir
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Laid out Storm %s in %s, where it stays for your own topologies.\n", home.Version, home.Dir)
	return err
}

// demo is one run of the demo.
type demo struct {
	jar, class, dir string
	options         []string // for the submit
}

// keepsFields reports whether the built-in word count runs where field state works.
func (r demo) keepsFields(ctx context.Context, conf config.Conf, sources config.Sources) bool {
	java, _ := stormhome.FindJava(ctx, sources.StormVersion) // The submit reports a missing Java.
	return r.class == jars.DemoClass && conf.Bool(config.GustStateEnabled, true) &&
		java.Major >= fieldstate.OldestJava && fieldstate.WorksOn(sources.StormVersion)
}

// killWorker kills the worker whose pid the built-in spout has written.
func (r demo) killWorker() error {
	text, err := os.ReadFile(filepath.Join(r.dir, "out", "pid"))
	if err != nil {
		return err
	}
	pid, err := strconv.Atoi(string(text))
	if err != nil {
		return err
	}
	if err := syscall.Kill(pid, syscall.SIGKILL); !errors.Is(err, syscall.ESRCH) {
		return err
	}
	return nil
}

func runDemo(ctx context.Context, cmd *cobra.Command, d *daemoncmd.DaemonSettings, run demo) error {
	log, err := daemoncmd.NewLogger(d.Level)
	if err != nil {
		return err
	}
	began := time.Now()
	conf, sources, err := daemoncmd.PrepareDev(ctx, d, run.dir)
	if err != nil {
		return err
	}
	var kill func() error
	if run.keepsFields(ctx, conf, sources) {
		run.options, kill = append(run.options, config.GustStateFields+`={"count": ["counts"]}`), run.killWorker
	}
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "Starting the cluster state, Nimbus and a supervisor in one process ...\n")
	site := daemoncmd.DevSite{Conf: conf, Sources: sources, Bind: d.Bind, Log: log, ConfDir: sources.ConfDir}
	page, err := site.OpenPages(ctx)
	if err != nil {
		return err
	}
	err = daemoncmd.RunDev(ctx, site, func(ctx context.Context) error {
		fmt.Fprintf(out, "Ready. Submitting %s from %s with Storm's Java client ...\n", run.class, filepath.Base(run.jar))
		if err := run.submit(ctx, d, sources); err != nil {
			return err
		}
		view := demoview.New(out, demoview.Demo{
			Name: demoName, Counts: filepath.Join(run.dir, "out"), NimbusPort: conf.Int(config.NimbusThriftPort, 0),
			Dial: func(ctx context.Context) (*leader.Nimbus, error) { return command.DialNimbus(ctx, conf) }, KillWorker: kill, Page: page,
		})
		return view.Run(ctx, began)
	})
	if ctx.Err() != nil {
		err = command.Quiet(err)
		fmt.Fprintln(out, "\nThe demo has ended; its workers and its files are gone.")
	}
	return err
}

// submit runs "storm jar" against the demo's own conf.
func (r demo) submit(ctx context.Context, d *daemoncmd.DaemonSettings, sources config.Sources) error {
	line := stormcmd.JarLine{
		StormHome: sources.StormHome, ReadDir: sources.ConfDir, Options: r.options, ConfDir: sources.ConfDir,
		Jar: r.jar, Class: r.class, Args: []string{demoName, filepath.Join(r.dir, "out")},
		JvmOptions: []string{"-XX:TieredStopAtLevel=1"}, // the client ends before the optimizing compiler would pay off
		Quiet:      d.Level != "debug",
	}
	if err := line.Run(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("submit the demo's topology: %w", err)
	}
	return nil
}
