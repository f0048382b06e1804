// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has a Java worker subscribe to another site's stream and publish on its own, while processes die.

package federation

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
)

func streamsOf(t *testing.T, s *gustcluster.Site) *stream.Client {
	t.Helper()
	conf, _, err := config.Load(config.Options{ConfFile: filepath.Join(s.Dir, "confs", gustcluster.Gateway, "storm.yaml")})
	testbed.Must(t, err)
	c := stream.NewClient(conf)
	poll().Check(t, "named streams", func() (bool, error) {
		_, err := c.List(t.Context(), "")
		return err == nil, nil
	})
	return c
}

func submitDoubler(t *testing.T, s *gustcluster.Site) {
	t.Helper()
	home, err := testbed.Home()
	gust, err2 := testbed.Binary()
	testbed.Must(t, err, err2)
	const sources = "../../../federation/stream/java/src/main/java"
	testbed.Input(sources)
	classes, jar := t.TempDir(), filepath.Join(t.TempDir(), "doubler.jar")
	for _, argv := range [][]string{
		{"javac", "-proc:none", "-cp", home + "/lib-worker/*", "-sourcepath", sources, "-d", classes, "testdata/Doubler.java"},
		{"jar", "cf", jar, "-C", classes, "."},
		{gust, "storm", "jar", jar, "Doubler"},
	} {
		cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		cmd.Env = append(os.Environ(), "STORM_HOME="+home, "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", argv, err, out)
		}
	}
}

func TestNamedStreamsUnderAJavaWorker(t *testing.T) {
	const rows = 20000
	all := start(t, "gust.topology.worker.engine: java", "eu", "us")
	eu, us, ctx := streamsOf(t, all[0]), streamsOf(t, all[1]), t.Context()
	schema := query.Schema{{Name: "n", Type: query.Int}, {Name: "price", Type: query.Float}, {Name: "buyer", Type: query.String}}
	testbed.Must(t, eu.Create(ctx, "trades", query.Definition{Schema: schema, RetainMB: 8}),
		us.Create(ctx, "doubled", query.Definition{Schema: schema[:2], RetainMB: 8}),
		eu.Grant(ctx, "trades", query.Grant{Site: "us", Fields: []string{"n", "price"}, Rate: 1000})) // so that faults meet rows under way
	p, err := eu.Publish(ctx, "trades")
	testbed.Must(t, err)
	defer p.Close()
	for n := -100; n < rows; n++ {
		full, err := p.Add(n, float64(n)/2, "somebody")
		testbed.Must(t, err)
		if full || n == rows-1 {
			testbed.Must(t, p.Flush(ctx))
		}
	}
	submitDoubler(t, all[1])

	results, seen, came := us.Subscribe("doubled", stream.Subscription{}), map[int64]bool{}, 0
	defer results.Close()
	reach := func(count int) {
		poll().Check(t, "more results", func() (bool, error) {
			d, _ := results.Next(ctx, rows) // its gateway dies too
			for _, row := range d.Rows {
				n, ok := row[0].(int64)
				if seen[n], came = true, came+1; !ok || n < 0 || n >= rows || row[1] != float64(n) {
					t.Fatalf("row %v", row)
				}
			}
			return len(seen) >= count, nil
		})
	}
	for i, s := range all {
		reach((i + 1) * rows / 5)
		s.Daemon(gustcluster.Gateway).Kill()
		testbed.Must(t, s.StartDaemon(ctx, gustcluster.Gateway))
	}
	reach(3 * rows / 5)
	workers, err := all[1].Workers()
	testbed.Must(t, err)
	if len(workers) != 1 {
		t.Fatalf("workers: %v", workers)
	}
	testbed.Must(t, workers[0].Kill())
	reach(rows)
	poll().Check(t, "the owner to know that both tasks are done", func() (bool, error) {
		s, err := us.List(ctx, "eu")
		return len(s) == 1 && len(s[0].Subscribers) == 2 && min(s[0].Subscribers[0].Done, s[0].Subscribers[1].Done) == s[0].Published, err
	})
	t.Logf("%d rows came, %d twice", len(seen), came-len(seen))
}
