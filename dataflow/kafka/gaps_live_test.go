// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file reads a topic whose last offsets give a consumer no record.

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/testbed"
)

// The marker of the aborted transaction lies behind an open one. To the client, that is the same as records that compaction has removed,
// and it does not depend on when the broker's cleaner runs.
func TestABoundedSourceEndsBehindOffsetsWithoutRecords(t *testing.T) {
	t.Parallel()
	topic := newTopic(t, 1)
	testbed.Must(t, broker.Produce(t.Context(), topic, 0, "kept"))
	begin := func(value string) *kgo.Client {
		client, err := kgo.NewClient(kgo.SeedBrokers(broker.Plain), kgo.DefaultProduceTopic(topic), kgo.TransactionalID(topic+value),
			kgo.TransactionTimeout(10*time.Minute))
		testbed.Must(t, err)
		t.Cleanup(client.Close)
		testbed.Must(t, client.BeginTransaction(), client.ProduceSync(t.Context(), kgo.StringRecord(value)).FirstErr())
		return client
	}
	aborted := begin("aborted")
	begin("open")
	testbed.Must(t, aborted.EndTransaction(t.Context(), kgo.TryAbort))
	partition := []kafkaclient.Partition{{Topic: topic}}
	testbed.Until(t, "the abort", func() bool {
		bounds, err := kafkaclient.BoundsOf(t.Context(), broker.Client, partition)
		return err == nil && bounds[partition[0]].End == 2
	})
	job, got := read(t, nil, topic, Bounded())
	testbed.Must(t, job.Wait())
	if sorted(got.Values()) != "kept" {
		t.Errorf("got %v", got.Values())
	}
}
