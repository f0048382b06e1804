// SPDX-License-Identifier: Apache-2.0

// Tests of the cluster's default Storm, and of submits that no supervisor can run.

package nimbus_test

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// packaged gives Nimbus the home of gust's packages, of which its machine's Java runs the given release.
func packaged(runs, setting string) func(*nimbus.Config) {
	return func(cfg *nimbus.Config) {
		cfg.Releases = []string{"3.2.0", "2.8.3"}
		cfg.Version = runs
		cfg.Conf = config.Merge(cfg.Conf, config.Conf{
			config.SupervisorWorkerVersionClasspathMap: map[string]any{"3.2.0": "/three/*", "2.8.3": "/two/*"},
		})
		if setting != "" {
			cfg.Conf[config.GustStormVersion] = setting
		}
	}
}

func expectDefaultStorm(t *testing.T, site *nimbustest.Site, when, want string) {
	t.Helper()
	text, err := site.Client(t).GetNimbusConf(t.Context())
	testbed.Must(t, err)
	conf, err := config.ParseJSON([]byte(text))
	testbed.Must(t, err)
	if got := conf.String(config.GustStormVersion, ""); got != want {
		t.Errorf("%s, the default is %q, want %s", when, got, want)
	}
}

func TestAClusterRemembersItsDefaultStorm(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: packaged("3.2.0", "")})
	restart := func(tune func(*nimbus.Config)) {
		site.StopNimbus()
		site.StartNimbus(t, tune)
	}
	expectDefaultStorm(t, site, "on Java 25", "3.2.0")
	restart(packaged("2.8.3", ""))
	expectDefaultStorm(t, site, "on Java 17, before a submit", "2.8.3")

	unversioned := nimbustest.WordCount(1, 1, 1)
	unversioned.StormVersion = nil
	id := nimbustest.Submit(t, site.Client(t), "first", nil, unversioned)
	restart(packaged("3.2.0", ""))
	expectDefaultStorm(t, site, "on a new Java", "2.8.3")
	restart(packaged("3.2.0", "3.2.0"))
	restart(packaged("3.2.0", ""))
	expectDefaultStorm(t, site, "after a setting", "3.2.0")

	text, err := site.Client(t).GetTopologyConf(t.Context(), id)
	testbed.Must(t, err)
	conf, err := config.ParseJSON([]byte(text))
	testbed.Must(t, err)
	if got := conf[config.GustStormVersion]; got != "2.8.3" {
		t.Errorf("the topology without a version is noted for %v, want 2.8.3", got)
	}
}

func TestAClusterOfAnEarlierReleaseKeepsStorm2(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.StopNimbus()
	testbed.Must(t, site.State.Nodes().Remove(t.Context(), "/gust-default-storm"))
	site.StartNimbus(t, packaged("3.2.0", ""))
	expectDefaultStorm(t, site, "without any topology", "2.8.3")
	c := site.Client(t)
	err := c.SubmitTopology(t.Context(), "missed", nimbustest.Upload(t, c), `{"gust.storm.version": "default"}`, nimbustest.WordCount(1, 1, 1))
	expectError(t, err, "the default of this cluster is Storm 2.8.3")
}

func TestAnUnreadableDefaultStormIsDerivedAgain(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: packaged("3.2.0", "")})
	nimbustest.Submit(t, site.Client(t), "words", nil, nimbustest.WordCount(1, 1, 1))
	nodes := site.State.Nodes()
	good, err := nodes.Get(t.Context(), "/gust-default-storm")
	testbed.Must(t, err)
	flipped := slices.Clone(good)
	flipped[len(flipped)/2] ^= 4
	for when, data := range map[string][]byte{"after a truncation": good[:len(good)/2], "after a flipped bit": flipped} {
		site.StopNimbus()
		testbed.Must(t, nodes.Set(t.Context(), "/gust-default-storm", data))
		site.StartNimbus(t, packaged("2.8.3", ""))
		expectDefaultStorm(t, site, when, "3.2.0")
	}
}

func TestASubmitThatNoSupervisorCanRunIsRefused(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	var unable storm.SupervisorInfo
	cluster.SetStormReleases(&unable, nil)
	cluster.SetStormObstacles(&unable, map[string]string{config.TableVersion: "java is Java 17, which is too old"})
	old := site.SupervisorOn(t, "old", nimbustest.Host, unable.SchedulerMeta, 1, 2, 3)
	c := site.Client(t)
	err := c.SubmitTopology(t.Context(), "words", nimbustest.Upload(t, c), "{}", nimbustest.WordCount(1, 1, 1))
	expectError(t, err, "On 127.0.0.1, java is Java 17, which is too old")

	able := site.SupervisorOn(t, "able", nimbustest.Host, nil, 4)
	id := nimbustest.Submit(t, c, "words", config.Conf{config.TopologyWorkers: 2}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it runs on the able supervisor", func() bool { return able.Executors(id) > 0 })
	if n := old.Executors(id); n > 0 {
		t.Errorf("the supervisor with the old Java has %d executors", n)
	}
}
