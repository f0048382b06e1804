// SPDX-License-Identifier: Apache-2.0

package kafka

// This file has the tests that need no broker.

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

func TestMistakes(t *testing.T) {
	plain := Brokers("kafka:9092")
	source := func(c Cluster, topics string, options ...SourceOption) error {
		_, err := Source(c, topics, dataflow.Text(), options...).Describe()
		return err
	}
	sink := func(topic string, options ...SinkOption) error {
		_, err := Sink(plain, topic, dataflow.Text(), options...).Describe()
		return err
	}
	for want, err := range map[string]error{
		"no Kafka broker":          source(Cluster{}, "a"),
		"not HOST:PORT":            source(Brokers("ann:secret@kafka:9092"), "a"),
		"no Kafka topic":           source(plain, " , "),
		`"a/b" is not the name`:    source(plain, "c,a/b"),
		`"a,b" is not the name`:    sink("a,b"),
		"need TLS":                 source(Cluster{Brokers: "k:1", CAFile: "ca.pem"}, "a"),
		"need a Mechanism":         source(Cluster{Brokers: "k:1", User: "ann"}, "a"),
		`"GSSAPI" is not`:          source(Cluster{Brokers: "k:1", Mechanism: "GSSAPI"}, "a"),
		"needs User":               source(Cluster{Brokers: "k:1", Mechanism: "PLAIN", User: "ann"}, "a"),
		"only one of FromLatest":   source(plain, "a", FromLatest(), FromTime(time.Now())),
		"both Bounded and":         source(plain, "a", Bounded(), Discover(time.Second)),
		"MaxBatchBytes is 10,":     sink("a", MaxBatchBytes(10)),
		"has no transactions":      sink("a", AtOnce(), SkipExpired()),
		"TransactionTimeout is 0s": sink("a", TransactionTimeout(0)),
	} {
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestTransactionalIDsDiffer(t *testing.T) {
	seen := map[string]bool{}
	for _, id := range []string{
		stem("gust", "t", dataflow.Task{Dataflow: "a-b", Operator: "c"}),
		stem("gust", "t", dataflow.Task{Dataflow: "a", Operator: "b-c"}),
		stem("gust", "t", dataflow.Task{Dataflow: "a", Operator: "b-c", Index: 1}),
		stem("gust", "t", dataflow.Task{Dataflow: "a", Operator: "b-c", JobID: "other"}),
		stem("gust", "u", dataflow.Task{Dataflow: "a", Operator: "b-c"}),
		stem("test", "t", dataflow.Task{Dataflow: "a", Operator: "b-c"}),
	} {
		if seen[id] {
			t.Errorf("%s is used twice", id)
		}
		seen[id] = true
	}
}

func TestStoredFormats(t *testing.T) {
	const stored = "\x01\x00\x00\x00\x00\x00\x00\x00\x07\xff\xff\xff\xff\xff\xff\xff\xff0123456789abcdef"
	if p, err := decodePosition([]byte(stored)); err != nil || p.Next != 7 || p.Epoch != -1 || p.End != noEnd || string(p.Topic[:]) != "0123456789abcdef" {
		t.Errorf("got %v and %v", p, err)
	}
	for _, bad := range []string{"", stored[:20], "\x02" + stored[1:], "\x03" + stored[1:] + "1234"} {
		if _, err := decodePosition([]byte(bad)); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
	const handle = `{"version":1,"stem":"s","slot":2,"producer":5,"epoch":6}`
	if got, err := decodeTransaction([]byte(handle)); err != nil || got.id() != "s-2" || got.Producer != 5 || got.Epoch != 6 {
		t.Errorf("got %v and %v", got, err)
	}
	for _, bad := range []string{handle[:20], strings.Replace(handle, ":1", ":2", 1), strings.Replace(handle, ":2", ":3", 1)} {
		if _, err := decodeTransaction([]byte(bad)); err == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

func TestFatesOfAHandle(t *testing.T) {
	for name, c := range map[string]struct {
		began, latest int64
		state         string
		from          provenance
		want          fate
	}{
		"open":                      {5, 5, ongoing, copied, pending},
		"being committed":           {5, 5, "PrepareCommit", own, published},
		"timed out":                 {5, 5, "CompleteAbort", restored, aborted},
		"a later one is open":       {5, 6, ongoing, restored, published},
		"a later one was aborted":   {5, 6, "CompleteAbort", restored, published},
		"initialized again":         {5, -1, "Empty", own, unclear},
		"undated and open":          {0, 6, ongoing, own, pending},
		"undated, of another job":   {0, 6, ongoing, renamed, unclear},
		"undated, perhaps outdated": {0, 6, "CompleteAbort", restored, unclear},
	} {
		if got := (&transaction{Began: c.began}).judge(&description{State: c.state, StartTimestamp: c.latest}, c.from); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
