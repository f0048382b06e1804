// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file has the Java plug-ins of TestLeaders. They misbehave at topologies with certain names, and gust schedules all others itself.

package soak

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
)

const strategy = "example.Plugins$Strategy"

// compilePlugins returns the conf for an action notifier and a scheduling strategy.
func compilePlugins(t *testing.T) []string {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	home := testbed.Need(t, testbed.Stock)
	classes := t.TempDir()
	out, err := exec.CommandContext(t.Context(), "javac", "-proc:none", "-cp", filepath.Join(home, "lib", "*"), "-d", classes,
		filepath.Join(root, "nimbus", "testdata", "plugins", "Plugins.java")).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Setenv("GUST_STORM_HOME", home) // plug-ins need the server's libraries
	t.Setenv("STORM_EXT_CLASSPATH_DAEMON", classes)
	const resource = "org.apache.storm.scheduler.resource."
	return []string{
		"storm.scheduler: " + resource + "ResourceAwareScheduler",
		"nimbus.scheduler.strategy.class.whitelist: [" + strategy + ", " + resource + "strategies.scheduling.DefaultResourceAwareStrategy]",
		"nimbus.topology.action.notifier.plugin.class: example.Plugins$Notifier", "gust.plugins.timeout.secs: 10",
		"gust.plugins.childopts: -Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dexample.calls=" + filepath.Join(classes, "calls"),
	}
}

// abuseScheduler submits topologies whose strategy returns an impossible assignment, throws and loops. Each must get no worker, and a
// status that explains why.
func (f *fleet) abuseScheduler(ctx context.Context) error {
	for _, c := range []struct{ kind, status string }{
		{"impossible", "assignment is impossible"}, {"throws", "Exception|gives up"}, {"loops", "did not answer"},
	} {
		name := fmt.Sprint("strategy-", c.kind, f.serial)
		if err := f.submit(ctx, name, "-c", "topology.scheduler.strategy="+strategy); err != nil {
			return err
		}
		err := eventually(ctx, "the status of "+name, func(ctx context.Context) error {
			return f.Ask(ctx, func(ctx context.Context, nimbus *leader.Nimbus) error {
				t, err := nimbus.GetTopologySummaryByName(ctx, name)
				if err == nil && (t.NumWorkers > 0 || !regexp.MustCompile(c.status).MatchString(t.GetSchedStatus())) {
					err = fmt.Errorf("it has %d workers and the status %q", t.NumWorkers, t.GetSchedStatus())
				}
				return err
			})
		})
		if err := errors.Join(err, f.end(ctx, name)); err != nil {
			return err
		}
	}
	return nil
}
