// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file starts the broker that the live tests share, and tests whole jobs on it.

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

var broker *kafkatest.Broker

func TestMain(m *testing.M) {
	if _, err := kafkatest.Jars(); err != nil {
		os.Exit(testbed.MissingMain(err.Error())) //nolint:forbidigo // TestMain sets the exit code
	}
	release, held := testbed.HoldJVMs(3) // the single broker is idle during TestThreeBrokers
	if held != nil {
		panic(held)
	}
	defer release()
	dir, err := os.MkdirTemp("", "gust-kafka-")
	if err != nil {
		panic(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	if broker, err = kafkatest.Start(ctx, kafkatest.Options{Dir: dir, Properties: authorizer}); err != nil {
		panic(err)
	}
	defer broker.Close()
	m.Run()
}

func newTopic(t *testing.T, partitions int32, settings ...string) string {
	t.Helper()
	topic := fmt.Sprint(strings.ReplaceAll(t.Name(), "/", "."), "-", time.Now().UnixNano())
	testbed.Must(t, broker.CreateTopic(t.Context(), topic, partitions, settings...))
	return topic
}

func sorted(values []string) string { return strings.Join(slices.Sorted(slices.Values(values)), " ") }

// committed returns the values that consumers can see, sorted.
func committed(t *testing.T, topic string) []string {
	t.Helper()
	records, err := broker.ReadCommitted(t.Context(), topic)
	testbed.Must(t, err)
	var values []string
	for _, r := range records {
		values = append(values, string(r.Value))
	}
	slices.Sort(values)
	return values
}

// expectCommitted waits until the topic has as many values as want, because they appear a moment after a commit, and compares them.
func expectCommitted(t *testing.T, topic string, want ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	var got []string
	err := testbed.Await(ctx, "the output", 20*time.Millisecond, func() (bool, error) {
		got = committed(t, topic)
		return len(got) >= len(want), nil
	})
	if sorted(got) != sorted(want) {
		t.Fatalf("got %d values, %.200s, but want %d, %.200s: %v", len(got), sorted(got), len(want), sorted(want), err)
	}
}

func copyJob(cluster Cluster, in, out string, options ...SourceOption) *dataflow.Dataflow {
	df := jobtest.New(out)
	dataflow.To(dataflow.From(df, "in", Source(cluster, in, dataflow.Text(), options...), dataflow.Tasks(2)), "out", Sink(cluster, out, dataflow.Text()))
	return df
}

// This test is not parallel, because it restarts the broker.
func TestCopyIsExactAcrossKillsAndABrokerRestart(t *testing.T) {
	in, out, state := newTopic(t, 3), newTopic(t, 2), new(engine.Memory)
	var want []string
	feed := func() {
		for partition := range int32(3) {
			for range 1000 {
				want = append(want, strconv.Itoa(len(want)))
			}
			testbed.Must(t, broker.Produce(t.Context(), in, partition, want[len(want)-1000:]...))
		}
	}
	for round := range 6 {
		job := jobtest.Start(t, copyJob(Brokers(broker.Plain), in, out), state, true)
		feed()
		job.Await("some output", func() bool { return len(committed(t, out)) > len(want)-3000 })
		if feed(); round == 3 {
			testbed.Must(t, broker.Restart(t.Context()))
			feed()
			expectCommitted(t, out, want...)
			feed()
		}
		job.Kill()
	}
	job := jobtest.Start(t, copyJob(Brokers(broker.Plain), in, out), state, true)
	want = append(want, "last")
	testbed.Must(t, broker.Produce(t.Context(), in, 0, "last"))
	expectCommitted(t, out, want...)
	job.Finish()
	expectCommitted(t, out, want...)
}

func TestLogins(t *testing.T) {
	t.Parallel()
	in, trust, key := newTopic(t, 1), broker.Dir+"/trust.pem", broker.Dir+"/key.pem"
	file := filepath.Join(t.TempDir(), "password")
	testbed.Must(t, broker.Produce(t.Context(), in, 0, "a"), os.WriteFile(file, []byte("\uFEFF"+kafkatest.Password+"\r\n"), 0o600))
	sasl := func(mechanism string) Cluster {
		return Cluster{Brokers: broker.SASL, TLS: true, CAFile: trust, Mechanism: mechanism, User: kafkatest.User, PasswordFile: file}
	}
	for _, c := range []Cluster{sasl("PLAIN"), sasl("SCRAM-SHA-256"), sasl("scram-sha-512"), {Brokers: broker.TLS, TLS: true, CAFile: trust, CertFile: key, KeyFile: key}} {
		out := newTopic(t, 1)
		testbed.Must(t, jobtest.Start(t, copyJob(c, in, out, Bounded()), nil, false).Wait())
		expectCommitted(t, out, "a")
	}
	wrong, untrusted, noFile := sasl("PLAIN"), sasl("PLAIN"), sasl("PLAIN")
	wrong.PasswordFile, wrong.Password = "", func() (string, error) { return "hunter2-wrong", nil }
	untrusted.CAFile, noFile.PasswordFile = "", file+"-missing"
	for want, c := range map[string]Cluster{
		"SASL_AUTHENTICATION_FAILED": wrong, "unknown authority": untrusted, "read PasswordFile": noFile, "does not exist": Brokers(broker.Plain),
	} {
		err := jobtest.Start(t, copyJob(c, in, "missing"), nil, false).Wait()
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
