// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){
		"gust":  func() { os.Exit(execute(append([]string{"gust"}, os.Args[1:]...))) },
		"storm": func() { os.Exit(execute(append([]string{"storm"}, os.Args[1:]...))) },
	})
}

// TestScripts runs the command lines in testdata/script, each against a gust of its own where it starts one.
func TestScripts(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	testbed.Need(t, testbed.Home)
	testbed.JVMs(t, 1)
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", "script"),
		RequireExplicitExec: true,
		Setup:               setupScript,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"await":    await,
			"nothere":  nothere,
			"pidsgone": pidsgone,
			"idle":     idle,
			"uploads":  uploads,
		},
	})
}

// TestEveryCommandHasAnExample is for those who read --help.
func TestEveryCommandHasAnExample(t *testing.T) {
	t.Parallel()
	var look func(*cobra.Command)
	look = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			if !sub.HasSubCommands() && (sub.Example == "" || sub.Short == "") {
				t.Errorf("%s has no example, or does not say what it does", sub.CommandPath())
			}
			look(sub)
		}
	}
	look(newGust())
}

// setupScript gives a script a Storm home, the JAR of topologies and free ports: $P0 to $P4.
func setupScript(env *testscript.Env) error {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		return err
	}
	t, ok := env.T().(testing.TB)
	if !ok {
		return fmt.Errorf("a script is run by a %T", env.T())
	}
	testbed.Long(t)
	testbed.NeedJava(t)
	env.Setenv("STORM_HOME", testbed.Need(t, testbed.Home))
	env.Setenv("STORM", testbed.Version)
	env.Setenv("JAR", testbed.NeedPart(t, "build/topologies.jar", "make topologies"))
	env.Setenv("MULTILANG", testbed.NeedMultilang(t))
	env.Setenv("STATE_PYTHON", filepath.Join(root, "stateapi", "python"))
	env.Setenv("HOME", env.WorkDir)
	if cache, err := os.UserCacheDir(); err == nil {
		env.Setenv("XDG_CACHE_HOME", cache) // or each script would make a class-data archive of its own
	}
	env.Setenv("JAVA_HOME", os.Getenv("JAVA_HOME"))
	env.Setenv("STORM_JAR_JVM_OPTS", "-Xmx128m")
	ports, err := testbed.Ports(5)
	if err != nil {
		return err
	}
	for i, port := range ports {
		env.Setenv(fmt.Sprintf("P%d", i), strconv.Itoa(port))
	}
	env.Setenv("PORTS", fmt.Sprintf("-c nimbus.thrift.port=%s -c supervisor.thrift.port=%s -c storm.zookeeper.port=%s -c supervisor.slots.ports=[%s,%s]",
		env.Getenv("P0"), env.Getenv("P1"), env.Getenv("P2"), env.Getenv("P3"), env.Getenv("P4")))
	return nil
}

// await FILE PATTERN waits until a file has a match.
func await(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: await FILE PATTERN")
	}
	pattern, err := regexp.Compile(args[1])
	ts.Check(err)
	poll := testbed.Poll{Limit: 2 * time.Minute, Every: 20 * time.Millisecond, Explain: func() string { return testbed.Tail(ts.MkAbs(args[0])) }}
	ts.Check(poll.Wait(context.Background(), fmt.Sprintf("%q in %s", args[1], args[0]), func() (bool, error) {
		files, err := filepath.Glob(ts.MkAbs(args[0]))
		for _, name := range files {
			if text, err := os.ReadFile(name); err == nil && pattern.Match(text) {
				return true, nil
			}
		}
		return false, err
	}))
}

// nothere PATTERN fails when a file below the script's folder has a match: for secrets that must not lie about.
func nothere(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: nothere DIR TEXT")
	}
	ts.Check(filepath.WalkDir(ts.MkAbs(args[0]), func(path string, d os.DirEntry, err error) error {
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		if err == nil && bytes.Contains(text, []byte(args[1])) {
			return fmt.Errorf("%s holds %q", path, args[1])
		}
		return err
	}))
}

// pidsgone waits until no process is left whose command line names the script's folder.
func pidsgone(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: pidsgone TEXT")
	}
	poll := testbed.Poll{Explain: func() string { return fmt.Sprint("left: ", processes(args[0])) }}
	ts.Check(poll.Wait(context.Background(), "the end of the processes", func() (bool, error) { return len(processes(args[0])) == 0, nil }))
}

func processes(text string) []string {
	var found []string
	lines, err := filepath.Glob("/proc/[0-9]*/cmdline")
	if err != nil {
		return nil
	}
	for _, name := range lines {
		line, err := os.ReadFile(name)
		if err == nil && strings.Contains(string(line), text) && !strings.HasPrefix(name, fmt.Sprintf("/proc/%d/", os.Getpid())) {
			found = append(found, strings.ReplaceAll(string(line), "\x00", " "))
		}
	}
	return found
}
