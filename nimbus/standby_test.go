// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// addStandby starts another Nimbus, and waits until it has all blobs and would notice the leader's death.
func addStandby(t *testing.T, leader *nimbustest.Site) *nimbustest.Site {
	t.Helper()
	core, logs := observer.New(zap.InfoLevel)
	seeds := config.Conf{config.NimbusSeeds: []any{leader.Addr(), nimbustest.Host}}
	standby := leader.AddNimbus(t, nimbustest.Options{Conf: seeds, Log: zap.New(core), Tune: patient})
	t.Cleanup(func() {
		for _, line := range logs.Filter(func(observer.LoggedEntry) bool { return t.Failed() }).All() {
			t.Log("standby:", line.Message, line.ContextMap())
		}
	})
	nimbustest.Until(t, "the standby is complete and watches the leader", func() bool {
		return standby.BlobMetrics().Complete && logs.FilterMessageSnippet("watching the port").Len() > 0 && leader.BlobMetrics().Nimbuses > 1
	})
	return standby
}

// words returns the content of the small blob "words", or the error of its download.
func words(t *testing.T, c *storm.NimbusClient) string {
	t.Helper()
	begun, err := c.BeginBlobDownload(t.Context(), "words")
	if err != nil {
		return err.Error()
	}
	chunk, err := c.DownloadBlobChunk(t.Context(), begun.Session)
	if err != nil {
		return err.Error()
	}
	return string(chunk)
}

func awaitWords(t *testing.T, site *nimbustest.Site, want string) {
	t.Helper()
	c := site.Client(t)
	nimbustest.Until(t, site.Addr()+" has "+want, func() bool { return words(t, c) == want })
}

func updateWords(t *testing.T, c *storm.NimbusClient, content string) error {
	t.Helper()
	session, err := c.BeginUpdateBlob(t.Context(), "words")
	if err != nil {
		return err
	}
	return errors.Join(c.UploadBlobChunk(t.Context(), session, []byte(content)), c.FinishBlobUpload(t.Context(), session))
}

// onDisk reports whether a Nimbus has the file of a blob.
func onDisk(site *nimbustest.Site, key string) bool {
	found, _ := filepath.Glob(filepath.Join(config.BlobRoot(site.Conf, ""), "blobs", "*", "data_"+key, "data"))
	return len(found) > 0
}

func loseDisk(t *testing.T, site *nimbustest.Site) {
	t.Helper()
	if err := os.RemoveAll(config.BlobRoot(site.Conf, "")); err != nil {
		t.Fatal(err)
	}
}

func awaitEvent(t *testing.T, site *nimbustest.Site, kind cluster.EventKind) {
	t.Helper()
	nimbustest.Until(t, "there is the event "+string(kind), func() bool {
		events, _ := site.State.Events(t.Context())
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == kind })
	})
}

func awaitProblems(t *testing.T, site *nimbustest.Site, kind string, want bool) {
	t.Helper()
	c := site.Client(t)
	nimbustest.Until(t, "the problem "+kind+" has come or gone", func() bool {
		overview, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
		return err == nil && want == slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == kind })
	})
}

func awaitScheduled(t *testing.T, site *nimbustest.Site, name string) {
	t.Helper()
	c := site.Client(t)
	nimbustest.Until(t, name+" is scheduled", func() bool {
		summary, err := c.GetTopologySummaryByName(t.Context(), name)
		return err == nil && summary.GetSchedStatus() == "Fully Scheduled"
	})
}

// depose removes the leader from the election, as the expiry of its session does.
func depose(t *testing.T, site *nimbustest.Site) {
	t.Helper()
	candidates, err := site.State.Candidates(t.Context())
	if err == nil {
		err = site.State.Evict(t.Context(), candidates[0])
	}
	if err != nil {
		t.Fatal(err)
	}
}

func twoReplicas(waitSecs int64) config.Conf {
	return config.Conf{config.TopologyMinReplicationCount: int64(2), config.TopologyMaxReplicationWaitTimeSec: waitSecs}
}

func TestAStandbyReplacesALeaderThatIsLostWithItsDisk(t *testing.T) {
	t.Parallel()
	a := startCutSite(t, nil, nil)
	b := addStandby(t, a.Site)
	id := nimbustest.Submit(t, a.Client(t), "wc", twoReplicas(-1), nimbustest.WordCount(1, 1, 1))
	a.CrashNimbus() // Its session stays, so only an eviction can replace it.
	loseDisk(t, a.Site)
	awaitScheduled(t, b, "wc")
	awaitEvent(t, b, cluster.NewLeader)
	a.RejoinNimbus(t, patient)
	c := b.Client(t)
	nimbustest.Until(t, "the blobs have two replicas again", func() bool {
		summary, err := c.GetTopologySummary(t.Context(), id)
		return err == nil && summary.GetReplicationCount() == 2 && onDisk(a.Site, id+"-stormjar.jar")
	})
	nimbustest.Until(t, "the topology's info and page count both replicas", func() bool {
		info, err := c.GetTopologyInfo(t.Context(), id)
		page, fault := c.GetTopologyPageInfo(t.Context(), id, ":all-time", false)
		return err == nil && fault == nil && info.GetReplicationCount() == 2 && page.GetReplicationCount() == 2
	})
	if info, err := c.GetClusterInfo(t.Context()); err != nil || len(info.Nimbuses) != 2 || a.Ready() {
		t.Errorf("the cluster is %v, %v", info, err)
	}
	a.unharmedOn(t, b)
}

func TestANimbusThatLeadsAgainForgetsTheLossesOfItsEarlierTerm(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.Detection = time.Second }})
	idle := a.Supervisor(t, "idle")
	idle.Cut()
	if err := a.Client(t).SendSupervisorWorkerHeartbeats(t.Context(), &storm.SupervisorWorkerHeartbeats{SupervisorID: "idle"}); err != nil {
		t.Fatal(err)
	}
	awaitProblems(t, a, monitor.ProblemSupervisorLost, true)
	idle.Stop()
	b := addStandby(t, a)
	depose(t, a)
	nimbustest.Until(t, "the standby leads", b.Ready)
	nimbustest.Until(t, "the first Nimbus stands by", func() bool {
		candidates, err := a.State.Candidates(t.Context())
		return err == nil && len(candidates) == 2 && a.BlobMetrics().Complete && !a.Ready()
	})
	b.StopNimbus()
	nimbustest.Until(t, "the first Nimbus leads again", a.Ready)
	awaitProblems(t, a, monitor.ProblemSupervisorLost, false)
}

func TestAStandbyNamesTheLeaderAndServesOnlyItsReplicas(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{})
	putBlob(t, a.Client(t), "words", "old")
	c, ctx := addStandby(t, a).Client(t), t.Context()
	if leader, err := c.GetLeader(ctx); err != nil || int(leader.Port) != a.Port() || words(t, c) != "old" {
		t.Errorf("the standby names %v, %v, and has %q", leader, err, words(t, c))
	}
	_, upload := c.BeginFileUpload(ctx)
	_, unknown := c.GetBlobMeta(ctx, "none")
	_, list := c.GetTopologySummaries(ctx)
	for name, err := range map[string]error{
		"upload": upload, "unknown blob": unknown, "list": list, "update": updateWords(t, c, "new"), "delete": c.DeleteBlob(ctx, "words"),
		"heartbeats": c.SendSupervisorWorkerHeartbeats(ctx, &storm.SupervisorWorkerHeartbeats{}),
	} {
		if err == nil || !strings.Contains(err.Error(), "not the leader; the leader is "+a.Addr()) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestUpdatesAndDeletionsReachAStandbyEvenIfItWasDown(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{})
	b, c, ctx := addStandby(t, a), a.Client(t), t.Context()
	for _, key := range []string{"words", "first", "second"} {
		putBlob(t, c, key, "one")
	}
	nimbustest.Until(t, "the standby has them", func() bool { return onDisk(b, "first") && onDisk(b, "second") })
	meta := &storm.SettableBlobMeta{ReplicationFactor: new(int32(2))}
	if err := errors.Join(c.SetBlobMeta(ctx, "words", meta), updateWords(t, c, "two"), c.DeleteBlob(ctx, "first")); err != nil {
		t.Fatal(err)
	}
	if n, err := c.GetBlobReplication(ctx, "words"); err != nil || n != 2 {
		t.Errorf("there are %d replicas, %v", n, err)
	}
	standby := b.Client(t)
	nimbustest.Until(t, "the standby has the metadata", func() bool {
		replica, err := standby.GetBlobMeta(ctx, "words")
		return err == nil && replica.Settable.GetReplicationFactor() == 2
	})
	awaitWords(t, b, "two")
	nimbustest.Until(t, "the standby has deleted it", func() bool { return !onDisk(b, "first") })
	b.StopNimbus()
	nimbustest.Until(t, "the leader is alone", func() bool { return a.BlobMetrics().Nimbuses == 1 })
	if err := errors.Join(updateWords(t, c, "three"), c.DeleteBlob(ctx, "second")); err != nil {
		t.Fatal(err)
	}
	a.StopNimbus()
	b.StartNimbus(t, patient) // It leads with the outdated content, which must not replace the latest.
	awaitProblems(t, b, "blobs-missing", true)
	if there, err := b.Client(t).IsRemoteBlobExists(ctx, "second"); there || err != nil {
		t.Errorf("a deleted blob has returned: %v", err)
	}
	a.RejoinNimbus(t, patient)
	awaitWords(t, b, "three")
	awaitWords(t, a, "three")
}

func TestMissingBlobsCanBeUploadedOrDeleted(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{})
	b := addStandby(t, a)
	b.StopNimbus()
	putBlob(t, a.Client(t), "words", "lost")
	putBlob(t, a.Client(t), "unused", "lost")
	a.StopNimbus()
	b.StartNimbus(t, patient)
	awaitProblems(t, b, "blobs-missing", true)
	c := b.Client(t)
	putBlob(t, c, "words", "again")
	if err := c.DeleteBlob(t.Context(), "unused"); err != nil {
		t.Fatal(err)
	}
	awaitProblems(t, b, "blobs-missing", false)
	awaitWords(t, b, "again")
}

func TestALeaderWithAnEmptyDiskDeletesNothingAndFetchesTheBlobs(t *testing.T) {
	t.Parallel()
	a := startCutSite(t, nil, nil)
	putBlob(t, a.Client(t), "words", "kept")
	a.StopNimbus()
	b := a.AddNimbus(t, nimbustest.Options{Tune: patient})
	awaitProblems(t, b, "broken", true)
	a.RejoinNimbus(t, patient)
	clients := []*storm.NimbusClient{a.Client(t), b.Client(t)}
	nimbustest.Until(t, "a leader has scheduled the topology", func() bool {
		return slices.ContainsFunc(clients, func(c *storm.NimbusClient) bool {
			summary, err := c.GetTopologySummary(t.Context(), a.id)
			return err == nil && summary.GetSchedStatus() == "Fully Scheduled" && summary.GetReplicationCount() == 2
		})
	})
	awaitWords(t, a.Site, "kept")
	awaitWords(t, b, "kept")
	if stored, err := a.State.Assignment(t.Context(), a.id); err != nil || !a.placed.Equals(stored) {
		t.Errorf("the assignment is now %v, %v", stored, err)
	}
}

func TestAnIncompleteNimbusLetsACompleteOneLead(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Tune: patient})
	incomplete := addStandby(t, a)
	complete := addStandby(t, a)
	blobs := filepath.Join(config.BlobRoot(incomplete.Conf, ""), "blobs")
	if err := errors.Join(os.RemoveAll(blobs), os.WriteFile(blobs, nil, 0o600)); err != nil { // It can store nothing any more.
		t.Fatal(err)
	}
	a.Supervisor(t, "sup-1", 6700)
	nimbustest.Submit(t, a.Client(t), "wc", twoReplicas(-1), nimbustest.WordCount(1, 1, 1))
	a.StopNimbus()
	awaitScheduled(t, complete, "wc")
	complete.StopNimbus()
	awaitProblems(t, incomplete, "broken", true) // With nobody better left, it leads.
}

func TestALostDependencyLeavesALeader(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Tune: patient})
	a.Supervisor(t, "sup-1", 6700)
	putBlob(t, a.Client(t), "dep-lost", "x")
	topology := nimbustest.WordCount(1, 1, 1)
	topology.DependencyJars = []string{"dep-lost"}
	nimbustest.Submit(t, a.Client(t), "wc", nil, topology)
	b, c := addStandby(t, a), addStandby(t, a)
	// A Nimbus that is gone has the only replica of a newer version.
	if err := a.State.PublishBlob(t.Context(), "dep-lost", cluster.NimbusID{Host: "gone", Port: 1}, &cluster.BlobContent{}); err != nil {
		t.Fatal(err)
	}
	a.StopNimbus()
	nimbustest.Until(t, "a standby leads", func() bool { return b.Ready() || c.Ready() })
}

func TestASubmitWaitsForReplicas(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Tune: patient})
	c := a.Client(t)
	nimbustest.Submit(t, c, "hasty", twoReplicas(1), nimbustest.WordCount(1, 1, 1))
	awaitEvent(t, a, cluster.FewBlobReplicas)
	awaitProblems(t, a, "blobs-under-replicated", true)
	jar, submitted := nimbustest.Upload(t, c), make(chan error, 1)
	go func() {
		const conf = `{"topology.min.replication.count": 2, "topology.max.replication.wait.time.sec": -1}`
		submitted <- c.SubmitTopology(t.Context(), "patient", jar, conf, nimbustest.WordCount(1, 1, 1))
	}()
	nimbustest.Until(t, "its blobs are listed", func() bool {
		keys, _ := a.State.BlobKeys(t.Context())
		return len(keys) == 6
	})
	if ids, err := a.State.Storms(t.Context()); err != nil || len(ids) != 1 || len(submitted) > 0 {
		t.Fatalf("without a second replica, the topologies are %v, %v", ids, err)
	}
	b := a.AddNimbus(t, nimbustest.Options{})
	if err := <-submitted; err != nil || !onDisk(b, "patient-*-stormjar.jar") {
		t.Fatalf("the submit has ended before the replication: %v", err)
	}
	awaitProblems(t, a, "blobs-under-replicated", false)
}

func TestAStandbyDeletesTheBlobsOfEndedTopologiesButNotOfLostOnes(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.MonitorEvery, c.BlobDelay = 0, 0 }})
	b, c := addStandby(t, a), a.Client(t)
	lost := nimbustest.Submit(t, c, "lost", twoReplicas(-1), nimbustest.WordCount(1, 1, 1)) + "-stormjar.jar"
	ended := nimbustest.Submit(t, c, "ended", twoReplicas(-1), nimbustest.WordCount(1, 1, 1)) + "-stormjar.jar"
	putBlob(t, c, "words", "kept")
	awaitWords(t, b, "kept")
	err := errors.Join(a.State.RemoveBlob(t.Context(), lost), a.State.RemoveBlob(t.Context(), "words"),
		c.KillTopologyWithOpts(t.Context(), "ended", &storm.KillOptions{WaitSecs: new(int32)}))
	if err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the standby has deleted the JAR", func() bool { return !onDisk(b, ended) })
	if !onDisk(b, lost) || !onDisk(b, "words") {
		t.Error("the standby has deleted a blob only because it is not listed")
	}
}
