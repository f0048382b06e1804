// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file taps topologies on each kind of worker.

package goworker

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// sample runs gust tap until it gives a full sample of a component from some tasks, with no warning.
func (r *rig) sample(component string, tasks int, more ...string) (s tap.Sample) {
	r.t.Helper()
	var text string
	testbed.Poll{Limit: patience, Explain: func() string { return text + r.logs() }}.Until(r.t, "a sample of "+component, func() bool {
		s = tap.Sample{}
		text, _ = r.gust(append([]string{"tap", name, component, "-n", "40", "--json"}, more...)...)
		_ = json.Unmarshal([]byte(text), &s) // a refusal has no tuples
		seen := map[int32]bool{}
		for _, t := range s.Tuples {
			seen[t.Task] = true
		}
		return len(s.Tuples) == 40 && len(seen) == tasks && len(s.Warnings) == 0
	})
	return s
}

func (r *rig) expectWordCounts() {
	r.t.Helper()
	for _, t := range r.sample("count", 2).Tuples {
		if got := fmt.Sprintf("%s %s %s", t.Stream, t.Fields, t.Values); !regexp.MustCompile(`^default \[word count\] \["\w+" \d+\]$`).MatchString(got) {
			r.t.Fatalf("a tuple of count is %s", got)
		}
	}
	r.sample("sentences", 1)
	r.expect(true, `default  word="`, "tap", name, "split")
}

func TestTapOnJavaWorkers(t *testing.T) {
	for _, key := range []string{"", config.GustWorkerJavaTap, config.GustWorkerJavaFast} {
		t.Run(key, func(t *testing.T) {
			r, _ := newRig(t)
			conf := map[string]any{config.GustTopologyWorkerEngine: "java", config.TopologyMaxSpoutPending: 20}
			conf[config.GustWorkerJavaFast] = false
			if key != "" {
				conf[key] = true
			}
			r.submit(conf)
			r.goesOn()
			if key == "" {
				r.await("the reason", func() bool {
					text, err := r.gust("tap", name, "count")
					return err != nil && strings.Contains(text, "without gust's extensions")
				})
				return
			}
			r.expectWordCounts()
			r.goesOn()
		})
	}
}

// TestTapOnASecureCluster has Python components on Go workers of two hosts, whose supervisors serve everybody who can log in.
func TestTapOnASecureCluster(t *testing.T) {
	testbed.NeedPython(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	conf := config.Merge(digesttest.Conf(t, "storm", "ann", "reader", "bob"), config.Conf{
		config.NimbusAuthorizer: authz.AuthorizerPackage + "SimpleACLAuthorizer", config.SupervisorAuthorizer: authz.AuthorizerPackage + "NoopAuthorizer",
		config.NimbusAdmins: []any{"storm"}, config.NimbusSupervisorUsers: []any{"storm"}, config.NimbusUsers: []any{"ann", "reader", "bob"},
		config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: "daemons:sesame",
	})
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Plain: true, Supervisors: map[string]string{"one": "127.0.0.2", "two": "127.0.0.3"}, Slots: 1, More: append(quick(), pkitest.Lines(conf)...),
	})
	r := &rig{t: t, dir: dir, port: site.NimbusPort, out: t.TempDir()}
	t.Cleanup(func() { r.end(site.Stop) })
	testbed.Must(t, site.Start(t.Context()))
	as := func(user string, args ...string) []string {
		const login = "java.security.auth.login.config"
		return append(args, "-c", fmt.Sprintf("%s=%s", login, digesttest.Conf(t, user)[login]))
	}
	file := pythonProject(t)
	// A shuffle that follows the load would give all tuples to the task beside the spout.
	r.expect(true, "", as("ann", r.submitArgs(file, "-c", `topology.readonly.users=["reader"]`, "-c", "topology.disable.loadaware.messaging=true")...)...)
	r.goesOn()
	r.sample("split", 2, as("ann")...)
	r.expect(true, `default  sentence="`, as("ann", "tap", name, "sentences")...)
	r.expect(false, `it has ["sentences" "split"]`, as("ann", "tap", name, "splat")...)
	r.expect(false, `it has ["default"]`, as("ann", "tap", name, "split", "--stream", "errors")...)
	r.expect(false, "not authorized", as("reader", "tap", name, "split")...)
	r.expect(false, "not authorized", as("bob", "tap", name, "split")...)

	conn, err := rpc.Dial(t.Context(), fmt.Sprint("127.0.0.2:", site.SupervisorPort("one")), digesttest.Login(t, "bob"))
	testbed.Must(t, err)
	order := tap.Order{Component: "split", Count: 1, WaitMillis: 1000, Port: site.SlotPorts("one")[0]}
	if _, err := tap.WorkerCall().Ask(t.Context(), storm.NewNimbusClient(conn), order); extension.CodeOf(err) != extension.Denied {
		t.Errorf("an order that Nimbus has not signed: %v", err)
	}
	testbed.Must(t, conn.Close())

	r.await("the audit log", func() bool {
		var audit []byte
		testbed.Must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) (err error) {
			if strings.HasSuffix(path, "audit/nimbus.log") {
				audit, err = os.ReadFile(path)
			}
			return err
		}))
		return regexp.MustCompile(`"user":"ann".*"operation":"tap","subject":"words","allowed":true(?s:.*)"user":"bob".*"operation":"tap".*"allowed":false`).Match(audit)
	})
	testbed.Must(t, site.Kill("two"))
	r.expect(true, "warning: worker 127.0.0.3:", as("ann", "tap", name, "split")...)
}

// pythonProject writes a topology of Python components, and returns its file.
func pythonProject(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	jar, err := resourceJar(map[string]string{"sentences.py": "testdata/sentences.py", "split.py": "testdata/split.py"})
	testbed.Must(t, err)
	files, err := zip.NewReader(bytes.NewReader(jar), int64(len(jar)))
	testbed.Must(t, err)
	testbed.Must(t, os.CopyFS(dir, files))
	path := filepath.Join(dir, "words.yaml")
	testbed.Must(t, os.WriteFile(path, fmt.Appendf(nil, pythonWords, "split.py, parallelism: 2"), 0o600))
	return path
}
