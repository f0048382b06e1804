// SPDX-License-Identifier: Apache-2.0

// This file downloads a topology's JARs and runs the analysis on them.

package discovery

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	mainClass = "io.github.guststream.internal.analysis.Survey"
	// timeLimit ends a JVM that hangs. The analysis limits its own steps, and takes seconds.
	timeLimit = 5 * time.Minute
)

// Input is a running topology, and what is needed to analyse it.
type Input struct {
	// OnStorm says that Nimbus is Apache Storm's, whose workers ignore gust's keys.
	OnStorm  bool
	ID       string
	Conf     config.Conf
	Topology *storm.StormTopology
	// Sources has this machine's Storm home.
	Sources config.Sources
	// Jars are the topology's JARs on this machine. Without them, Download stores each one's blob in a file.
	Jars     []string
	Download func(ctx context.Context, key, path string) error
	// Settings has the settings of each bolt about which Component.Shaping is to tell.
	Settings map[string][]string
	// Downloaded, if not nil, is called with the paths of the JARs while they exist.
	Downloaded func(paths []string)
}

// Discover reports on a topology's Java components. If the analysis cannot run, each component has the reason as its Error.
func Discover(ctx context.Context, in Input) Report {
	components := javaComponents(in.Conf, in.Topology)
	pending := slices.DeleteFunc(slices.Collect(maps.Values(components)), func(c *Component) bool { return c.Trident != nil })
	if !in.OnStorm {
		settings, _ := fieldstate.Parse(in.Conf[config.GustStateFields]) // Nimbus has checked it.
		for id, c := range components {
			c.named = settings.Components[id]
			c.settings = in.Settings[id]
		}
	}
	var failure error
	if len(pending) > 0 {
		failure = analyse(ctx, in, pending)
	}
	if failure != nil {
		for _, c := range pending {
			c.Error = failure.Error()
		}
	}
	judgeEmittedValues(components, in.Topology)
	report := newReport(components, in.Conf, in.Topology, in.OnStorm)
	report.Failure = failure
	return report
}

func analyse(ctx context.Context, in Input, components []*Component) error {
	if _, err := config.ClientJar(in.Sources.StormHome); in.Sources.StormHome == "" || err != nil {
		return errors.New("this machine lacks Storm's libraries; set STORM_HOME, or lay out a home as docs/start/storm-home.md says")
	}
	java, err := stormhome.JavaFor(ctx, "the analysis", fieldstate.OldestJava)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "gust-fields-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir) //nolint:errcheck // the result does not depend on it
	classpath := []string{filepath.Join(dir, "gust-state.jar")}
	if err := os.WriteFile(classpath[0], jars.State(), 0o600); err != nil {
		return err
	}
	for _, libraries := range config.WorkerLibs(stormhome.Libraries(in.Sources.StormHome, in.Sources.StormVersion)) {
		classpath = append(classpath, stormhome.Jars(libraries)...)
	}
	args := append([]string{
		"-Xmx512m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", strings.Join(classpath, string(os.PathListSeparator)), mainClass,
	}, stormhome.Jars(filepath.Join(in.Sources.StormHome, "extlib"))...)
	topologyJars, err := fetchJars(ctx, in, dir)
	if err != nil {
		return err
	}
	if in.Downloaded != nil {
		in.Downloaded(topologyJars)
	}
	return runAnalysis(ctx, java.Path, append(args, topologyJars...), components)
}

// JarKeys returns the keys of the blobs that hold a topology's code.
func JarKeys(id string, t *storm.StormTopology) []string {
	return slices.Concat([]string{id + "-stormjar.jar"}, t.DependencyJars, t.DependencyArtifacts)
}

// fetchJars returns the paths of the topology's JARs, which it downloads into a directory if necessary.
func fetchJars(ctx context.Context, in Input, dir string) (paths []string, _ error) {
	if in.Jars != nil {
		return in.Jars, nil
	}
	for i, key := range JarKeys(in.ID, in.Topology) {
		path := filepath.Join(dir, fmt.Sprint(i, ".jar"))
		if err := in.Download(ctx, key, path); err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}
	return paths, nil
}

// runAnalysis sends one line for each component, and reads one line of JSON into each.
func runAnalysis(ctx context.Context, java string, args []string, components []*Component) error {
	ctx, cancel := context.WithTimeoutCause(ctx, timeLimit, fmt.Errorf("no result after %v", timeLimit))
	defer cancel()
	var questions, stderr bytes.Buffer
	for _, c := range components {
		fmt.Fprintf(&questions, "%s\t%s\t%s\n", strings.Join(c.classes, " "), strings.Join(c.named, " "), strings.Join(c.settings, " "))
	}
	cmd := exec.CommandContext(ctx, java, args...)
	cmd.Stdin, cmd.Stderr, cmd.WaitDelay = &questions, &stderr, time.Minute
	out, err := cmd.Output()
	if err != nil {
		message, _, _ := strings.Cut(cmp.Or(stderr.String(), string(out)), "\n\tat ")
		return fmt.Errorf("run %s: %w: %.500s", java, cmp.Or(context.Cause(ctx), err), strings.Join(strings.Fields(message), " "))
	}
	// The JVM prints its own warnings to the same stream.
	answers := slices.DeleteFunc(slices.Collect(bytes.Lines(out)), func(line []byte) bool { return line[0] != '{' })
	if len(answers) != len(components) {
		return fmt.Errorf("%s answered for %d of %d components", java, len(answers), len(components))
	}
	for i, answer := range answers {
		if err := json.Unmarshal(answer, components[i]); err != nil {
			return fmt.Errorf("read the result of the analysis: %w", err)
		}
	}
	return nil
}
