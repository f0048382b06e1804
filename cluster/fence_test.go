// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	gozk "github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// The stores can only read through the client library, so this leaves no way around the fence.
func TestOnlyTheFenceSendsWrites(t *testing.T) {
	t.Parallel()
	write := regexp.MustCompile(`\bconn\.(Create\w*|Set\w*|Delete|Multi)\(`)
	for _, name := range must(filepath.Glob("*.go"))(t) {
		if strings.HasSuffix(name, "_test.go") || name == "conn.go" || name == "dial.go" { // those have network connections
			continue
		}
		if found := write.Find(must(os.ReadFile(name))(t)); (found != nil) != (name == "fence.go") {
			t.Errorf("%s has the write %q", name, found)
		}
	}
}

func TestAFormerLeaderWritesNothing(t *testing.T) {
	t.Parallel()
	z, ctx := startZK(t), t.Context()
	plain, leader, id := z.connect(), z.connect().Fenced(), cluster.NimbusID{Host: "a", Port: 1}
	nodes := leader.Nodes()
	writes := map[string]func() error{
		"set": func() error {
			return leader.SetStorm(ctx, "wc", &storm.StormBase{Name: "wc", Status: storm.TopologyStatus_ACTIVE})
		},
		"create":    func() error { return nodes.Create(ctx, "/made/n-", nil, gozk.FlagSequence) },
		"remove":    func() error { return leader.RemoveAssignment(ctx, "wc") },
		"ephemeral": func() error { return leader.SetStragglers(ctx, make([]cluster.Event, 1)) },
		"batch":     func() error { return leader.PublishBlob(ctx, "key", id, nil) },
		"events":    func() error { return leader.AddEvents(ctx, make([]cluster.Event, 1)) },
		"check":     func() error { return leader.CheckFence(ctx) },
		"multi": func() error {
			return nodes.Write(ctx, func() error { return nodes.Multi(&gozk.SetDataRequest{Path: nodes.Root(), Version: -1}) })
		},
	}
	entry := must(leader.JoinElection(ctx, id))(t)
	for name, write := range writes {
		leader.SetFence(entry)
		if err := write(); err != nil {
			t.Errorf("%s of the leader: %v", name, err)
		}
	}
	if err := plain.Evict(ctx, must(plain.Candidates(ctx))(t)[0]); err != nil {
		t.Fatal(err)
	}
	writes["mkdir"] = func() error { return nodes.Mkdir(ctx, "/new") }
	for name, write := range writes {
		leader.SetFence(entry) // so that ZooKeeper has to refuse each one
		if err := write(); !errors.Is(err, cluster.ErrFenced) || cluster.Damaged(err) || leader.Fence() != "" {
			t.Errorf("%s of the former leader: %v", name, err)
		}
	}
	if sequence, events := must(plain.BlobSequence(ctx, "key"))(t), must(plain.Events(ctx))(t); sequence != 1 || len(events) != 1 {
		t.Errorf("the blob has version %d, and there are %d events", sequence, len(events))
	}
}

func TestOnlyFencedCandidatesAreEvicted(t *testing.T) {
	t.Parallel()
	z, ctx := startZK(t), t.Context()
	old, fenced := z.connect(), z.connect().Fenced()
	must(old.JoinElection(ctx, cluster.NimbusID{Host: "a", Port: 1}))(t)
	must(fenced.JoinElection(ctx, cluster.NimbusID{Host: "::1", Port: 2, TLSPort: 3}))(t)
	candidates := must(old.Candidates(ctx))(t)
	curator := regexp.MustCompile(`^_c_[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}-latch-\d{10}$`)
	for i, c := range candidates {
		if !curator.MatchString(c.Entry) || c.Fenced() != (i == 1) || c.Addr() != []string{"a:1", "[::1]:2"}[i] {
			t.Errorf("candidate %d is %+v at %s, fenced: %t", i, c, c.Addr(), c.Fenced())
		}
	}
	if err := fenced.Evict(ctx, candidates[0]); err == nil || len(must(old.Candidates(ctx))(t)) != 2 {
		t.Errorf("the eviction of an unfenced leader: %v", err)
	}
}

func TestTwoNimbusesWithOneAddressDeposeEachOtherOnlyOnce(t *testing.T) {
	t.Parallel()
	z, ctx, id := startZK(t), t.Context(), cluster.NimbusID{Host: "localhost", Port: 1}
	first, second := z.connect().Fenced(), z.connect().Fenced()
	must(first.JoinElection(ctx, id))(t)
	leader := must(second.JoinElection(ctx, id))(t)
	must(first.JoinElection(ctx, id))(t)
	standby := must(first.JoinElection(ctx, id))(t)
	if got := must(first.Candidates(ctx))(t); len(got) != 2 || got[0].Entry != leader || got[1].Entry != standby {
		t.Errorf("the candidates are %v", got)
	}
}

func TestUndecodableBlobRecordsCountAsNone(t *testing.T) {
	t.Parallel()
	s, ctx := startZK(t).connect(), t.Context()
	err := errors.Join(s.PublishBlob(ctx, "key", cluster.NimbusID{Host: "a", Port: 1}, &cluster.BlobContent{Size: 5}),
		s.AddBlobDeletion(ctx, cluster.BlobDeletion{Key: "gone"}))
	if b := must(s.Blob(ctx, "key"))(t); err != nil || b.Content.Size != 5 || len(must(s.BlobDeletions(ctx))(t)) != 1 {
		t.Fatalf("the blob is %+v, %v", b, err)
	}
	intact := must(s.Nodes().Get(ctx, "/blobstore/key"))(t)
	flipped := append([]byte(nil), intact...)
	flipped[len(flipped)/2] ^= 1
	for name, data := range map[string][]byte{
		"truncated": intact[:len(intact)/2], "flipped": flipped, "newer": must(cluster.Pack([]byte(`{"version":2,"value":{"sequence":1}}`)))(t),
	} {
		if err := errors.Join(s.Nodes().Set(ctx, "/blobstore/key", data), s.Nodes().Set(ctx, "/gust-blob-deletions", data)); err != nil {
			t.Fatal(err)
		}
		if b := must(s.Blob(ctx, "key"))(t); b.Content != nil || b.Sequence != 1 || len(must(s.BlobDeletions(ctx))(t)) != 0 {
			t.Errorf("%s: the blob is %+v", name, b)
		}
	}
}
