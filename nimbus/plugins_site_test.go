// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// examplePlugins compiles testdata/plugins once, and returns the JAR.
var examplePlugins = sync.OnceValues(func() ([]byte, error) {
	stock, err := testbed.Stock()
	if err != nil {
		return nil, err
	}
	classes, err := os.MkdirTemp("", "gust-plugins-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(classes) //nolint:errcheck // a temporary directory
	javac := exec.Command("javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none", "-cp", filepath.Join(stock, "lib", "*"),
		"-d", classes, "testdata/plugins/Plugins.java")
	if out, err := javac.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("javac: %w\n%s", err, out)
	}
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	err = errors.Join(w.AddFS(os.DirFS(classes)), w.Close())
	return jar.Bytes(), err
})

// pluginHome returns a Storm home with the libraries of another one, or of the reference release for "", and with the example plug-ins.
func pluginHome(t *testing.T, libraries string) string {
	t.Helper()
	testbed.NeedJava(t)
	testbed.Need(t, testbed.Stock)
	jar, err := examplePlugins()
	if err == nil && libraries == "" {
		libraries, err = testbed.Stock()
	}
	home := t.TempDir()
	if err := errors.Join(err, os.Symlink(filepath.Join(libraries, "lib"), filepath.Join(home, "lib")),
		os.Mkdir(filepath.Join(home, "conf"), 0o700), os.Mkdir(filepath.Join(home, "extlib-daemon"), 0o700),
		os.WriteFile(filepath.Join(home, "extlib-daemon", "example.jar"), jar, 0o600)); err != nil {
		t.Fatal(err)
	}
	return home
}

// pluginSite is a site with plug-ins and with three supervisors on three hosts. The first is named "small", and the second "large".
type pluginSite struct {
	*nimbustest.Site
	t     *testing.T
	c     *storm.NimbusClient
	calls string
	sups  []*nimbustest.Supervisor
}

func startPluginSite(t *testing.T, home string, conf config.Conf) *pluginSite {
	t.Helper()
	s := &pluginSite{t: t, calls: filepath.Join(t.TempDir(), "calls")}
	conf = config.Merge(config.Conf{
		config.GustPluginsChildopts:   "-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dexample.calls=" + s.calls,
		config.GustPluginsTimeoutSecs: int64(600), config.GustNimbusDetectionTimeoutSecs: int64(600),
	}, conf)
	s.Site = nimbustest.Start(t, nimbustest.Options{Conf: conf, Tune: func(c *nimbus.Config) {
		c.StormHome, c.ConfDir = home, filepath.Join(home, "conf")
	}})
	s.c = s.Client(t)
	for i, meta := range []map[string]string{{"name": "small"}, {"name": "large"}, nil} {
		s.sups = append(s.sups, s.SupervisorOn(t, fmt.Sprint("sup-", i+1), fmt.Sprint("127.0.0.", i+1), meta, 6700, 6701, 6702, 6703))
	}
	return s
}

func (s *pluginSite) submit(name string, conf config.Conf) (id string) {
	s.t.Helper()
	return nimbustest.Submit(s.t, s.c, name, conf, nimbustest.WordCount(1, 2, 1))
}

// refused submits a topology and checks that the error has the given text.
func (s *pluginSite) refused(name, conf, want string) {
	s.t.Helper()
	err := s.c.SubmitTopology(s.t.Context(), name, nimbustest.Upload(s.t, s.c), conf, nimbustest.WordCount(1, 2, 1))
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); !ok || !strings.Contains(invalid.Msg, want) {
		s.t.Errorf("the submit of %s returns %v, want %q", name, err, want)
	}
}

func (s *pluginSite) kill(name string) {
	s.t.Helper()
	if err := s.c.KillTopologyWithOpts(s.t.Context(), name, &storm.KillOptions{WaitSecs: new(int32(0))}); err != nil {
		s.t.Fatal(err)
	}
	nimbustest.Until(s.t, name+" is removed", func() bool {
		_, err := s.c.GetTopologySummaryByName(s.t.Context(), name)
		return err != nil
	})
}

// assignment waits until a topology has workers, and returns its stored assignment.
func (s *pluginSite) assignment(id string) (a *storm.Assignment) {
	s.t.Helper()
	nimbustest.Until(s.t, id+" is assigned", func() bool {
		a, _ = s.State.Assignment(s.t.Context(), id)
		return a != nil && len(a.ExecutorNodePort) > 0
	})
	return a
}

// nodes waits until a topology has workers, and returns their supervisors.
func (s *pluginSite) nodes(id string) (nodes []string) {
	s.t.Helper()
	for _, slot := range s.assignment(id).ExecutorNodePort {
		nodes = append(nodes, slot.Node)
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}

func (s *pluginSite) awaitCall(text string) {
	s.t.Helper()
	nimbustest.Until(s.t, "the plug-ins have recorded "+text, func() bool {
		calls, _ := os.ReadFile(s.calls)
		return strings.Contains(string(calls), text)
	})
}

func (s *pluginSite) awaitStatus(id, text string) {
	s.t.Helper()
	nimbustest.Until(s.t, "the status of "+id+" has "+text, func() bool {
		summary, err := s.c.GetTopologySummary(s.t.Context(), id)
		return err == nil && strings.Contains(summary.GetSchedStatus(), text)
	})
}

// hasProblem reports whether there is a problem whose key has the prefix, and whose reason has the text.
func (s *pluginSite) hasProblem(key, why string) bool {
	s.t.Helper()
	o, err := monitor.GetOverview.Ask(s.t.Context(), s.c, monitor.Query{})
	if err != nil {
		s.t.Fatal(err)
	}
	return slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool { return strings.HasPrefix(p.Key, key) && strings.Contains(p.Why, why) })
}

// awaitReport waits for a problem and for an event with the same reason.
func (s *pluginSite) awaitReport(key string, kind cluster.EventKind, why string) {
	s.t.Helper()
	nimbustest.Until(s.t, "there is a problem "+key+" with "+why, func() bool { return s.hasProblem(key, why) })
	nimbustest.Until(s.t, "there is an event with "+why, func() bool {
		events, _ := s.State.Events(s.t.Context())
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == kind && strings.Contains(e.Why, why) })
	})
}

func usersPlugins() config.Conf {
	return config.Conf{
		config.StormScheduler: "example.Plugins$Scheduler", config.NimbusTopologyValidator: "example.Plugins$Validator",
		config.NimbusTopologyActionNotifierPluginClass: "example.Plugins$Notifier",
		config.StormClusterMetricsConsumerRegister: []any{
			map[string]any{"class": "example.Plugins$Consumer", "argument": map[string]any{"port": int64(2003)}},
		},
		config.StormClusterMetricsConsumerPublishIntervalSecs: int64(1),
	}
}
