// SPDX-License-Identifier: Apache-2.0

// Tests of the decisions about a cluster's default and a submit's release.

package defaultstorm

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// supervisor has a Storm home of the first version. obstacles has each further release, and why it cannot run, or "".
func supervisor(home string, obstacles map[string]string) *storm.SupervisorInfo {
	info := &storm.SupervisorInfo{Hostname: "node", Version: &home}
	installed := map[string]bool{}
	for version := range obstacles {
		installed[version] = true
	}
	cluster.SetStormReleases(info, installed)
	cluster.SetStormObstacles(info, obstacles)
	return info
}

func TestANewClusterHasTheNewestStormThatItCanRun(t *testing.T) {
	t.Parallel()
	both := []string{"3.2.0", "2.8.3"}
	java25 := supervisor("3.2.0", map[string]string{"2.8.3": ""})
	java17 := supervisor("2.8.3", map[string]string{"3.2.0": "java is Java 17"})
	noJava := &storm.SupervisorInfo{Version: new("3.2.0")}
	cluster.SetNoJava(noJava)
	for name, c := range map[string]struct {
		nimbus      Config
		supervisors map[string]*storm.SupervisorInfo
		want, why   string
	}{
		"Java25":           {Config{Releases: both, Version: "2.8.3"}, map[string]*storm.SupervisorInfo{"a": java25}, "3.2.0", ""},
		"OnlyJava17":       {Config{Releases: both, Version: "3.2.0"}, map[string]*storm.SupervisorInfo{"a": java17, "b": noJava}, "2.8.3", "on node, java is Java 17"},
		"OneHasJava25":     {Config{Releases: both, Version: "2.8.3"}, map[string]*storm.SupervisorInfo{"a": java17, "b": java25}, "3.2.0", ""},
		"Java25BesideIt":   {Config{Releases: both}, map[string]*storm.SupervisorInfo{"a": supervisor("2.8.3", map[string]string{"3.2.0": ""})}, "3.2.0", ""},
		"OwnHomes":         {Config{Releases: both}, map[string]*storm.SupervisorInfo{"a": supervisor("2.6.4", nil)}, "2.6.4", "which is of 2.6.4"},
		"NimbusAloneOn17":  {Config{Releases: both, Version: "2.8.3"}, nil, "2.8.3", "needs Java 25"},
		"NoJavaAnywhere":   {Config{Releases: both, Version: "3.2.0"}, map[string]*storm.SupervisorInfo{"a": noJava}, "3.2.0", ""},
		"NoMachineHasHome": {Config{Version: "3.2.0"}, nil, "", ""},
	} {
		version, why := c.nimbus.forNewCluster(c.supervisors)
		if version != c.want {
			t.Errorf("%s: the default is %q, want %q", name, version, c.want)
		}
		if !strings.Contains(why, c.why) || (why == "") != (c.why == "") {
			t.Errorf("%s: the reason is %q, want %q", name, why, c.why)
		}
	}
}

func TestAnUpgradedClusterKeepsItsStorm(t *testing.T) {
	t.Parallel()
	for versions, want := range map[string]string{"": "2.8.3", "2.4.0": "2.8.3", "3.1.0,2.8.3": "2.8.3", "3.0.0,,3.1.0": "3.1.0"} {
		if got := inherited(strings.Split(versions, ",")); got != want {
			t.Errorf("with topologies of %q, the default is %s, want %s", versions, got, want)
		}
	}
}

func TestASubmitChangesItsStormOnlyIfItAsks(t *testing.T) {
	t.Parallel()
	const (
		two     = "2.8.3"
		three   = "3.2.0"
		routine = topology.DefaultStorm
	)
	for name, c := range map[string]struct {
		submit        submit
		want, refusal string
	}{
		"Routine":               {submit{client: two, asked: routine, running: "2.6.4", cluster: two}, two, ""},
		"RoutineAfterAMove":     {submit{client: two, asked: routine, running: three, cluster: two}, "", "add -c gust.storm.version=3.2.0 to keep it there"},
		"RoutineOnANewDefault":  {submit{client: three, asked: routine, running: two, cluster: three}, "", "-c gust.storm.version=3.2.0 to move it"},
		"Move":                  {submit{client: three, asked: three, running: two, cluster: two}, three, ""},
		"NamedHome":             {submit{client: three, cluster: two}, three, ""},
		"UpdateByAnOldClient":   {submit{client: two, running: three, cluster: three}, "", "would move it to Storm 2.8.3"},
		"NewerPatch":            {submit{client: two, asked: "2.8.6", cluster: two}, "", "the client is of Storm 2.8.3"},
		"DefaultMissed":         {submit{client: three, asked: routine, cluster: two}, "", "the default of this cluster is Storm 2.8.3"},
		"OlderClient":           {submit{client: two, asked: routine, cluster: three}, two, ""},
		"AnotherThanTheClients": {submit{client: two, asked: three, cluster: two}, "", "the client is of Storm 2.8.3"},
		"NoVersion":             {submit{cluster: three}, three, ""},
		"NoVersionUpdate":       {submit{running: two, cluster: three}, two, ""},
		"NoVersionMove":         {submit{asked: three, running: two, cluster: two}, three, ""},
	} {
		got, err := c.submit.release()
		if got != c.want {
			t.Errorf("%s: the release is %q (%v), want %q", name, got, err, c.want)
		}
		if err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: the refusal is %q, want %q", name, err, c.refusal)
		}
	}
}

func TestADefaultThatNimbusLacksIsRefused(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{"2.8.1": "", "2.8.6": "has only", "2.4.0": "", "3.1.0": "has only 2.4.0 and 2.8.3 and 3.2.0", "three": "not a Storm version"} {
		err := Config{Releases: []string{"3.2.0", "2.8.3"}, Conf: config.Conf{
			config.GustStormVersion: version, config.SupervisorWorkerVersionClasspathMap: map[string]any{"2.4.0": "/opt/*"},
		}}.Check()
		if (err == nil) != (want == "") {
			t.Errorf("%s: got %v, want %q", version, err, want)
		} else if err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", version, err, want)
		}
	}
}
