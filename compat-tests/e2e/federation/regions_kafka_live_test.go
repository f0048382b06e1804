// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the topology of docs/multi-site/regions.md on two Kafka clusters.

package federation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

func startRegionalKafka(t *testing.T, host string) *kafkatest.Broker {
	t.Helper()
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: t.TempDir(), Host: host})
	testbed.Must(t, err)
	t.Cleanup(broker.Close)
	testbed.Must(t, broker.CreateTopic(t.Context(), "clicks", 4), broker.CreateTopic(t.Context(), "orders", 1))
	return broker
}

// buildShop returns the arguments that submit the example, without its conf.
func buildShop(t *testing.T, kafka *kafkatest.Broker, results string) string {
	t.Helper()
	const source = "../../../examples/regions/Shop.java"
	testbed.Input(source)
	home, err := testbed.Home()
	libs, err2 := filepath.Glob(filepath.Join(kafka.Jars, "spout", "*.jar"))
	testbed.Must(t, err, err2)
	t.Setenv("STORM_HOME", home)
	classes := t.TempDir()
	jar := filepath.Join(t.TempDir(), "shop.jar")
	for _, argv := range [][]string{
		{"javac", "-proc:none", "-cp", home + "/lib-worker/*:" + strings.Join(libs, ":"), "-d", classes, source},
		{"jar", "cf", jar, "-C", classes, "."},
	} {
		if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", argv, err, out)
		}
	}
	return fmt.Sprintf("storm jar %s Shop %s --jars %s", jar, results, strings.Join(libs, ","))
}

func TestEachRegionReadsItsOwnKafka(t *testing.T) {
	kafkatest.Need(t)
	all := startSites(t, 4, map[string]string{"one": "localhost"}, "gust.update.healthy.secs: 1", "hq", "eu", "us")
	hq := all[0]
	us := all[2]
	brokers := map[string]*kafkatest.Broker{"eu": startRegionalKafka(t, "127.0.0.2"), "us": startRegionalKafka(t, "127.0.0.3")}
	configure(t, us, fmt.Sprintf(`gust.kafka.spouts: {"*": {sasl.mechanism: PLAIN, ssl.truststore.type: PEM, ssl.truststore.location: %s/trust.pem, `+
		`sasl.jaas.config: 'org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="%s";'}}`,
		brokers["us"].Dir, kafkatest.User, kafkatest.Password))
	results := filepath.Join(t.TempDir(), "results")
	submit := buildShop(t, brokers["eu"], results) + ` -c gust.topology.update=true` +
		` -c gust.topology.sites={"*":["eu","us"],"count":"hq","join":"hq","write":"hq"}` +
		` -c gust.topology.regional=["clicks","orders","parse-clicks","parse-orders"]` +
		` -c gust.topology.site.conf={"eu":{"gust.kafka.spouts":{"*":{"bootstrap.servers":"` + brokers["eu"].Plain + `","max.poll.records":100}}},` +
		`"us":{"gust.kafka.spouts":{"*":{"bootstrap.servers":%q,"security.protocol":%q}}}}`

	// All records are in one window, so no order among the partitions makes one late. Records of the next minute then close that window.
	begin := time.Now().Truncate(time.Minute).UnixMilli()
	produce := func(at int64) {
		for site, broker := range brokers {
			for partition := range int32(4) {
				record := fmt.Sprintf("%s%d,%d", site, partition, at)
				testbed.Must(t, broker.Produce(t.Context(), "clicks", partition, record), broker.Produce(t.Context(), "orders", 0, record))
			}
		}
	}
	produce(begin + 1)
	command(t, hq, fmt.Sprintf(submit, brokers["us"].SASL, "SASL_SSL"))
	poll().Check(t, "all 8 clicks and 8 orders to reach hq", func() (bool, error) { return receivedIn(t, hq) >= 24, nil })
	produce(begin + 60_000)
	want := []string{fmt.Sprintf("count %d 8", begin+10_000)}
	for _, user := range []string{"eu0", "eu1", "eu2", "eu3", "us0", "us1", "us2", "us3"} {
		want = append(want, fmt.Sprintf("join %s %d", user, begin+1))
	}
	var got []string
	p := poll()
	p.Explain = func() string { return fmt.Sprint(got) }
	p.Until(t, "the results of one site", func() bool {
		text, _ := os.ReadFile(results) // It is absent at first.
		got = slices.Sorted(slices.Values(strings.Split(strings.TrimSpace(string(text)), "\n")))
		return slices.Equal(got, want)
	})
	if said := command(t, hq, "topology shop"); strings.Contains(said, "read the same records") || strings.Contains(said, "gust source") {
		t.Errorf("two clusters are reported as: %s", said)
	}
	if log := workerLogsOf(t, us); !strings.Contains(log, "Kafka Spout opened") {
		t.Error("no worker.log in us has the spout's configuration")
	} else if strings.Contains(log, kafkatest.Password) {
		t.Error("a worker.log in us has the password")
	}

	command(t, hq, fmt.Sprintf(submit, brokers["eu"].Plain, "PLAINTEXT")+" -c gust.update.drain.secs=1")
	awaitText(t, hq, "topology shop", `the sites eu, us read "clicks" of the same Kafka cluster`)
}

// TestAnUpdateOfRegionsLosesNoRecord updates the example under steady input. The pause is longer than the lag of its windows.
func TestAnUpdateOfRegionsLosesNoRecord(t *testing.T) {
	kafkatest.Need(t)
	hq := startSites(t, 4, map[string]string{"one": "localhost"}, "gust.update.healthy.secs: 1", "hq", "eu", "us")[0]
	brokers := map[string]*kafkatest.Broker{"eu": startRegionalKafka(t, "127.0.0.2"), "us": startRegionalKafka(t, "127.0.0.3")}
	results := filepath.Join(t.TempDir(), "results")
	submit := buildShop(t, brokers["eu"], results) + ` -c gust.topology.update=true` +
		` -c gust.topology.sites={"*":["eu","us"],"count":"hq","join":"hq","write":"hq"}` +
		` -c gust.topology.regional=["clicks","orders","parse-clicks","parse-orders"]` +
		` -c gust.topology.site.conf={"eu":{"gust.kafka.spouts":{"*":{"bootstrap.servers":"` + brokers["eu"].Plain + `"}}},` +
		`"us":{"gust.kafka.spouts":{"*":{"bootstrap.servers":"` + brokers["us"].Plain + `"}}}}`
	command(t, hq, submit)
	shop := &shopRecords{results: results}
	var producing sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	producing.Go(func() { shop.produce(ctx, t, brokers) })
	defer producing.Wait()
	defer stop()
	shop.awaitStart(t)
	shop.awaitJoins(t, hq)
	command(t, hq, submit+" -c shop.version=2")
	awaitText(t, hq, "topology shop", "ACTIVE")
	shop.awaitJoins(t, hq)
}

// shopRecords produces the input of the example, and compares it with the file of results. Every user clicks and orders once.
type shopRecords struct {
	results string
	mu      sync.Mutex
	joins   []string
}

// produce writes four records a second to each topic of each region, until ctx ends. The clicks are spread over four partitions.
func (s *shopRecords) produce(ctx context.Context, t *testing.T, brokers map[string]*kafkatest.Broker) {
	for user := 0; clock.Wait(ctx, 250*time.Millisecond) == nil; user++ {
		partition := int32(user % 4)
		for site, broker := range brokers {
			record := fmt.Sprintf("%s%d,%d", site, user, time.Now().UnixMilli())
			if err := errors.Join(broker.Produce(t.Context(), "clicks", partition, record), broker.Produce(t.Context(), "orders", 0, record)); err != nil {
				t.Error(err)
				return
			}
			s.mu.Lock()
			s.joins = append(s.joins, "join "+strings.ReplaceAll(record, ",", " "))
			s.mu.Unlock()
		}
	}
}

// awaitStart waits for the first result, and forgets the records until then. As in one site, the first version may drop a part of its backlog.
func (s *shopRecords) awaitStart(t *testing.T) {
	t.Helper()
	poll().Until(t, "the first result", func() bool {
		_, err := os.Stat(s.results)
		return err == nil
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.joins = nil
}

// awaitJoins waits until a window that begins from now on has been joined, and then reports the earlier records that have no result.
func (s *shopRecords) awaitJoins(t *testing.T, hq *gustcluster.Site) {
	t.Helper()
	const windowRecords = 80
	produced := func() []string {
		s.mu.Lock()
		defer s.mu.Unlock()
		return slices.Clone(s.joins)
	}
	want := produced()
	var got []string
	p := poll()
	p.Limit = 5 * time.Minute
	p.Until(t, "the join of a later window", func() bool {
		text, _ := os.ReadFile(s.results) // It is absent at first.
		got = strings.Split(string(text), "\n")
		all := produced()
		return slices.ContainsFunc(all[min(len(want)+windowRecords, len(all)):], func(join string) bool { return slices.Contains(got, join) })
	})
	missing := slices.DeleteFunc(slices.Clone(want), func(join string) bool { return slices.Contains(got, join) })
	if len(missing) > 0 {
		t.Errorf("%d of %d joins are missing: %q\n%s", len(missing), len(want), missing, command(t, hq, "topology shop"))
	}
}

func workerLogsOf(t *testing.T, s *gustcluster.Site) string {
	t.Helper()
	var all strings.Builder
	testbed.Must(t, filepath.WalkDir(s.Dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Name() == "worker.log" {
			text, _ := os.ReadFile(path) // The caller notices a log that is missing.
			all.Write(text)
		}
		return nil
	}))
	return all.String()
}

// receivedIn returns the number of tuples that have arrived in a site from the others.
func receivedIn(t *testing.T, s *gustcluster.Site) (tuples int64) {
	t.Helper()
	var report sitestore.Report
	testbed.Must(t, json.Unmarshal([]byte(command(t, s, "site ls --json")), &report))
	for _, f := range report.Flows {
		tuples += f.Received
	}
	return tuples
}
