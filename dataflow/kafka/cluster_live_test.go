// SPDX-License-Identifier: Apache-2.0

//go:build live

package kafka

// This file repeats the tests on three brokers of each version, and silences one of them.

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

// This test is not parallel, because it replaces the shared broker.
func TestThreeBrokers(t *testing.T) {
	single := broker
	defer func() { broker = single }()
	for name, jars := range map[string]func() (string, error){"3.9": kafkatest.OlderJars, "4": kafkatest.Jars} {
		t.Run(name, func(t *testing.T) {
			var err error
			broker, err = kafkatest.StartCluster(t.Context(), kafkatest.Options{Dir: t.TempDir(), Jars: testbed.Need(t, jars)})
			testbed.Must(t, err)
			defer broker.Close()
			t.Run("default", repeatTests)
			t.Run("silence", silenceABroker)
			if name == "4" {
				t.Run("version0", func(t *testing.T) {
					lowerTransactionVersion(t)
					repeatTests(t)
				})
			}
		})
	}
}

func repeatTests(t *testing.T) {
	t.Helper()
	for name, test := range map[string]func(*testing.T){
		"recoveries": TestRecoveries, "expired": TestExpiredTransactionHalts, "copy": TestACopyLeavesTheOriginalAlone,
		"outdated": TestAnOutdatedHandleCommitsNothing, "undated": TestAHandleWithoutATimeIsCommitted, "replaced": TestAReplacedWriterAbortsNothing,
		"rollback": TestARollbackAbortsTheOpenTransaction, "batches": TestBatchesFitTheTopic, "idle": TestAPartitionBehindATransactionIsNotIdle,
		"leftovers": TestLeftoversAreAbortedOrNamed, "latest": TestLatestSurvivesAnEarlyCrash, "tombstones": TestTombstones,
		"compressed": TestARecordMayFitOnlyWhenCompressed, "elsewhere": TestAHandleWithoutATopicLeavesOtherTopicsAlone,
	} {
		t.Run(name, test)
	}
}

func lowerTransactionVersion(t *testing.T) {
	t.Helper()
	const feature, safeDowngrade = "transaction.version", 2
	request := kmsg.NewPtrUpdateFeaturesRequest()
	request.FeatureUpdates = []kmsg.UpdateFeaturesRequestFeatureUpdate{{Feature: feature, UpgradeType: safeDowngrade}}
	response, err := request.RequestWith(t.Context(), broker.Client)
	testbed.Must(t, err)
	testbed.Must(t, kerr.ErrorForCode(response.ErrorCode))
	for _, node := range broker.Nodes {
		patient.Until(t, "the lower version", func() bool {
			versions, err := (&kmsg.ApiVersionsRequest{ClientSoftwareName: "test", ClientSoftwareVersion: "1"}).RequestWith(t.Context(), node.Client.SeedBrokers()[0])
			return err == nil && !slices.ContainsFunc(versions.FinalizedFeatures, func(f kmsg.ApiVersionsResponseFinalizedFeature) bool {
				return f.Name == feature && f.MaxVersionLevel > 0
			})
		})
	}
}

// silenceABroker pauses a broker that is the first seed, a leader and a coordinator. The sink's requests have no effective timeout, so the
// job continues only if it waits for none.
func silenceABroker(t *testing.T) {
	in, out, state := newTopic(t, 3), newTopic(t, 3), new(engine.Memory)
	nodes := slices.SortedFunc(slices.Values(broker.Nodes), func(a, b *kafkatest.Broker) int { return strings.Compare(a.Plain, b.Plain) })
	start := func() *jobtest.Job {
		df, s := jobtest.New("silence"), textSink(out)
		s.more = []kgo.Opt{kgo.RequestTimeoutOverhead(15 * time.Minute)}
		dataflow.To(dataflow.From(df, "in", Source(Brokers(broker.Plain), in, dataflow.Text()), dataflow.Tasks(3)), "out", s, dataflow.Tasks(3))
		return jobtest.Start(t, df, state, true)
	}
	var want []string
	feed := func() {
		for i := range int32(300) { // enough bytes to reach all partitions of the output
			want = append(want, fmt.Sprintf("%-2000d", len(want)))
			broker.Client.Produce(t.Context(), &kgo.Record{Topic: in, Partition: i % 3, Value: []byte(want[len(want)-1])}, nil)
		}
	}
	flow := func(after string) {
		began := time.Now()
		feed()
		expectCommitted(t, out, want...)
		t.Logf("the output was complete %v after %s", time.Since(began).Round(time.Millisecond), after)
	}
	job := start()
	flow("the start")
	flow("more input")
	nodes[0].Signal(syscall.SIGSTOP)
	defer nodes[0].Signal(syscall.SIGCONT)
	feed()
	testbed.Must(t, nodes[1].AwaitBrokers(t.Context(), 2))
	flow("Kafka's election")
	feed()
	job.Kill()
	job = start()
	flow("a restart")
	nodes[0].Signal(syscall.SIGCONT)
	testbed.Must(t, nodes[1].AwaitBrokers(t.Context(), 3))
	patient.Until(t, "the return of the leaders", func() bool {
		response, err := kmsg.NewPtrElectLeadersRequest().RequestWith(t.Context(), broker.Client)
		return err == nil && response.ErrorCode == 0 &&
			!slices.ContainsFunc(response.Topics, func(topic kmsg.ElectLeadersResponseTopic) bool { return len(topic.Partitions) > 0 })
	})
	flow("the return of the leaders")
	job.Finish()
	expectCommitted(t, out, want...)
}
