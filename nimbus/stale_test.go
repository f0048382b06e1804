// SPDX-License-Identifier: Apache-2.0

// This file tests Nimbuses whose disks are behind the cluster state or ahead of it, and standbys that fail.

package nimbus_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// startWithWords starts a leader and a standby, which both have the blob "words" with the content "old".
func startWithWords(t *testing.T) (leader, standby *nimbustest.Site) {
	t.Helper()
	leader = nimbustest.Start(t, nimbustest.Options{Tune: patient, Conf: config.Conf{config.NimbusSeeds: []any{nimbustest.Host, "localhost"}}})
	putBlob(t, leader.Client(t), "words", "old")
	standby = addStandby(t, leader)
	awaitWords(t, standby, "old")
	return leader, standby
}

func stopStandby(t *testing.T, leader, standby *nimbustest.Site) {
	t.Helper()
	standby.StopNimbus()
	nimbustest.Until(t, "the leader is alone", func() bool { return leader.BlobMetrics().Nimbuses == 1 })
}

func TestARestoredDiskDoesNotUndoAnUpdate(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	a.StopNimbus()
	backup, root := t.TempDir(), config.BlobRoot(a.Conf, "")
	testbed.Must(t, os.CopyFS(backup, os.DirFS(root)))
	b.StopNimbus()
	a.StartNimbus(t, patient)
	b.RejoinNimbus(t, patient)
	testbed.Must(t, updateWords(t, a.Client(t), "new"))
	awaitWords(t, b, "new")
	b.StopNimbus()
	a.StopNimbus()
	loseDisk(t, a)
	testbed.Must(t, os.CopyFS(root, os.DirFS(backup)))
	a.StartNimbus(t, patient)
	nimbustest.Until(t, "it has compared its blobs", func() bool { return a.BlobMetrics().Complete })
	b.RejoinNimbus(t, patient)
	awaitWords(t, a, "new")
	awaitWords(t, b, "new")
}

func TestAStandbyWithAnOldDiskDoesNotUndoAnUpdateOfTheFirstRelease(t *testing.T) {
	t.Parallel()
	a, ctx, image := nimbustest.Start(t, nimbustest.Options{}), t.Context(), t.TempDir()
	putBlob(t, a.Client(t), "words", "old")
	a.StopNimbus()
	testbed.Must(t, os.CopyFS(image, os.DirFS(config.BlobRoot(a.Conf, ""))))
	a.StartNimbus(t, nil)
	testbed.Must(t, updateWords(t, a.Client(t), "new"))
	// That release does not describe its blobs, and is no longer registered as their holder after a restart.
	testbed.Must(t, errors.Join(a.State.RemoveBlob(ctx, "words"), a.State.AddBlob(ctx, "words", cluster.NimbusID{Host: "gone", Port: 1}, 2)))
	b := a.AddNimbus(t, nimbustest.Options{Conf: config.Conf{config.StormLocalDir: image}})
	awaitWords(t, b, "new")
	awaitWords(t, a, "new")
}

func TestReplicasThatAgreeCorrectARestoredClusterState(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	// This is what an older cluster state says: the present standby has accepted a version that no longer exists.
	testbed.Must(t, a.State.PublishBlob(t.Context(), "words", cluster.NimbusID{Host: nimbustest.Host, Port: b.Port()}, &cluster.BlobContent{}))
	nimbustest.Until(t, "the cluster state describes the replicas", func() bool {
		blob, err := a.State.Blob(t.Context(), "words")
		return err == nil && blob.Content != nil && blob.Content.Size == int64(len("old"))
	})
	awaitWords(t, a, "old")
	awaitWords(t, b, "old")
}

func TestALeaderDoesNotServeVersionsThatWereReplaced(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	c, ctx := a.Client(t), t.Context()
	a.Supervisor(t, "sup-1", 6700)
	id := nimbustest.Submit(t, c, "counts", twoReplicas(-1), nimbustest.WordCount(1, 1, 1))
	awaitScheduled(t, a, "counts")
	stopStandby(t, a, b)
	testbed.Must(t, updateWords(t, c, "new"))
	testbed.Must(t, c.Rebalance(ctx, "counts", &storm.RebalanceOptions{WaitSecs: new(int32), TopologyConfOverrides: new(`{"colour": "green"}`)}))
	green := func(site *nimbustest.Site) bool {
		if !site.Ready() {
			return false
		}
		c := site.Client(t)
		conf, _ := c.GetTopologyConf(ctx, id)
		summary, err := c.GetTopologySummary(ctx, id)
		return err == nil && summary.Status == "ACTIVE" && strings.Contains(conf, "green")
	}
	nimbustest.Until(t, "it is rebalanced", func() bool { return green(a) })
	a.StopNimbus()
	b.StartNimbus(t, patient)
	c = b.Client(t)
	// A supervisor restarts its workers for any version that differs from its own.
	_, err := c.GetBlobMeta(ctx, id+"-stormconf.ser")
	if got := words(t, c); err == nil || !strings.Contains(got, "only an older version") || !strings.Contains(got, a.Addr()) {
		t.Fatalf("the download gives %q, and the version of the old conf %v", got, err)
	}
	awaitProblems(t, b, "broken", true)
	a.RejoinNimbus(t, patient)
	awaitWords(t, b, "new")
	nimbustest.Until(t, "a leader has the new conf", func() bool { return slices.ContainsFunc([]*nimbustest.Site{a, b}, green) })
}

func TestAnUploadKeepsTheAccessListThatTheLeaderHadMissed(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	stopStandby(t, a, b)
	ann := &storm.AccessControl{Type: storm.AccessControlType_USER, Name: new("ann"), Access: 1}
	testbed.Must(t, a.Client(t).SetBlobMeta(t.Context(), "words", &storm.SettableBlobMeta{Acl: []*storm.AccessControl{ann}}))
	a.StopNimbus()
	b.StartNimbus(t, patient)
	c := b.Client(t)
	testbed.Must(t, updateWords(t, c, "new"))
	meta, err := c.GetBlobMeta(t.Context(), "words")
	if err != nil || !slices.ContainsFunc(meta.Settable.Acl, ann.Equals) || words(t, c) != "new" {
		t.Errorf("the blob has %q, and the metadata %v, %v", words(t, c), meta, err)
	}
}

func TestACopiedDiskDoesNotKeepADeletedBlob(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	stopStandby(t, a, b)
	testbed.Must(t, a.Client(t).DeleteBlob(t.Context(), "words"))
	files, _ := filepath.Glob(filepath.Join(config.BlobRoot(b.Conf, ""), "blobs", "*", "data_words", "data"))
	copied := time.Now().Add(time.Hour)
	testbed.Must(t, os.Chtimes(files[0], copied, copied))
	b.RejoinNimbus(t, patient)
	nimbustest.Until(t, "the standby has deleted it", func() bool { return !onDisk(b, "words") })
}

func TestAnUploadDoesNotWaitForAStandbyThatHasLeft(t *testing.T) {
	t.Parallel()
	a := nimbustest.Start(t, nimbustest.Options{Conf: twoReplicas(-1)})
	b, c, ctx := addStandby(t, a), a.Client(t), t.Context()
	blobs := filepath.Join(config.BlobRoot(b.Conf, ""), "blobs")
	testbed.Must(t, errors.Join(os.RemoveAll(blobs), os.WriteFile(blobs, nil, 0o600))) // It can store nothing any more.
	session, err := c.BeginCreateBlob(ctx, "words", &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}})
	testbed.Must(t, err)
	finished := make(chan error, 1)
	go func() { finished <- c.FinishBlobUpload(ctx, session) }()
	nimbustest.Until(t, "the standby misses the blob", func() bool { return b.BlobMetrics().Lacking == 1 })
	b.StopNimbus()
	testbed.Must(t, <-finished)
}

// Each write would otherwise wait for a replica on it until its session expires.
func TestTheLeaderEvictsAKilledStandby(t *testing.T) {
	t.Parallel()
	core, logs := observer.New(zap.InfoLevel)
	a := nimbustest.Start(t, nimbustest.Options{Log: zap.New(core)})
	b := addStandby(t, a)
	nimbustest.Until(t, "the leader watches the standby", func() bool { return logs.FilterMessageSnippet("watching the port").Len() > 0 })
	b.CrashNimbus()
	nimbustest.Until(t, "the leader is alone", func() bool { return a.BlobMetrics().Nimbuses == 1 })
}

func TestANimbusThatMissedManyDeletionsBringsNoBlobBack(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	stopStandby(t, a, b)
	ctx := t.Context()
	testbed.Must(t, a.Client(t).DeleteBlob(ctx, "words"))
	deletions, err := a.State.BlobDeletions(ctx)
	for i := range 999 {
		deletions = append(deletions, cluster.BlobDeletion{Key: strconv.Itoa(i)})
	}
	testbed.Must(t, errors.Join(err, znode.SetJSON(ctx, a.State.Nodes(), "/gust-blob-deletions", deletions),
		a.State.AddBlobDeletion(ctx, cluster.BlobDeletion{Key: "one too many"})))
	a.StopNimbus()
	if b.StartNimbus(t, patient); onDisk(b, "words") {
		t.Error("the blob is back")
	}
}

func TestAReplicaThatMayBeNewerIsKeptAndReported(t *testing.T) {
	t.Parallel()
	for name, listed := range map[string]bool{"Wiped": false, "Undescribed": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, b := startWithWords(t)
			stopStandby(t, a, b)
			testbed.Must(t, updateWords(t, a.Client(t), "new"))
			a.StopNimbus()
			testbed.Must(t, a.State.RemoveBlob(t.Context(), "words"))
			if listed {
				testbed.Must(t, a.State.AddBlob(t.Context(), "words", cluster.NimbusID{Host: "gone", Port: 1}, 2))
			}
			b.StartNimbus(t, patient)
			a.RejoinNimbus(t, patient)
			awaitProblems(t, b, "blobs-conflict", true)
			awaitWords(t, a, "old")
			files, _ := filepath.Glob(filepath.Join(a.Conf.String(config.StormLocalDir, ""), "blob-conflicts", "*", "words"))
			if kept, err := os.ReadFile(files[0]); string(kept) != "new" {
				t.Fatalf("it has kept %q: %v", kept, err)
			}
			testbed.Must(t, errors.Join(updateWords(t, b.Client(t), "new"), os.Remove(files[0])))
			awaitWords(t, a, "new")
			awaitProblems(t, b, "blobs-conflict", false)
		})
	}
}

func TestARestoredClusterStateDiscardsNoUpdateOfABlob(t *testing.T) {
	t.Parallel()
	a, b := startWithWords(t)
	stopStandby(t, a, b)
	a.StopNimbus()
	// The cluster state stays as it is, like one that is restored later. Only the disk of a gets the update.
	blobs := blobstore.New(filepath.Join(config.BlobRoot(a.Conf, ""), "blobs"), zap.NewNop())
	testbed.Must(t, blobs.Load())
	upload, err := blobs.Update("words")
	testbed.Must(t, err)
	_, err = upload.Write([]byte("new"))
	testbed.Must(t, errors.Join(err, upload.Commit()))
	b.StartNimbus(t, patient)
	a.RejoinNimbus(t, patient)
	awaitWords(t, a, "old")
	files, _ := filepath.Glob(filepath.Join(a.Conf.String(config.StormLocalDir, ""), "blob-conflicts", "*", "words"))
	if len(files) != 1 {
		t.Fatalf("the update is kept in the files %v, want one", files)
	}
	if kept, err := os.ReadFile(files[0]); string(kept) != "new" {
		t.Errorf("it has kept %q, want the update: %v", kept, err)
	}
}
