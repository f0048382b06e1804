// SPDX-License-Identifier: Apache-2.0

package peer

// This file tests that restarts and outdated requests cost a host no replicas, and that invalid answers do not crash a recovery.

import (
	"errors"
	"net"
	"testing"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// FilesBegun counts the base files that were ever created.
func (k *ReplicaHost) FilesBegun() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return int(k.baseFile)
}

// replaceBase installs shard 0 with a new file.
func (k *ReplicaHost) replaceBase(t *testing.T) {
	t.Helper()
	f, err := k.newBase()
	noError(t, err)
	_, err = k.install(t.Context(), head{Kind: kindInstall, Task: task1(), Items: []item{{Epoch: 5}}}, nil, &incoming{file: f})
	noError(t, err)
}

func TestFilesOutliveStartsWithoutACheckpoint(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for start, installs := range []int{2, 1, 3, 0} {
		k := NewReplicaHost(dir, zap.NewNop())
		noError(t, k.Open())
		if files := k.bases(t); start > 0 && len(files) != 1 {
			t.Errorf("start %d leaves the files %v for %+v", start, files, k.allShards())
		}
		for range installs {
			k.replaceBase(t)
		}
		noError(t, k.Close(t.Context()))
	}
}

func TestThePrimaryOfARemovedStateRemovesNoReplicas(t *testing.T) {
	t.Parallel()
	k := newReplicaHost(t)
	k.replaceBase(t)
	other := task1()
	other.Shards = 16
	items, _, err := k.seal(t.Context(), head{Task: other, Items: []item{{Shard: 9, Epoch: 4}}})
	noError(t, err)
	if got := items[0].Verdict; got != replica.Refused {
		t.Errorf("an older state gets the verdict %v, want Refused (%v)", got, replica.Refused)
	}
	if got := items[0].Epoch; got != 5 {
		t.Errorf("an older state is told the epoch %d, want 5", got)
	}
	if got := k.allShards()[0].held; !got.Complete {
		t.Errorf("an older state leaves the replica %+v, want it complete", got)
	}
	items, _, err = k.seal(t.Context(), head{Task: other, Items: []item{{Shard: 9, Epoch: 6}}})
	noError(t, err)
	if got := items[0].Verdict; got != replica.Taken {
		t.Errorf("a newer state gets the verdict %v, want Taken (%v)", got, replica.Taken)
	}
	if got := k.allShards()[0].task; got != other {
		t.Errorf("a newer state leaves a replica of %+v, want %+v", got, other)
	}
}

func TestHostsWithInvalidInput(t *testing.T) {
	t.Parallel()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	noError(t, err)
	var group errgroup.Group
	for _, shard := range []int{1, -1, 8} {
		answer := head{Last: true, Items: []item{{Shard: shard, Verdict: replica.Taken, Replica: replica.Replica{Complete: true}}}}
		group.Go(func() error { return scripted(listener, []head{answer}) })
		l := linkTo(listener.Addr().String())
		asked := head{Kind: kindFetch, Task: task1(), Items: []item{{Shard: 0}}}
		x, err := l.begin(t.Context(), asked)
		noError(t, err)
		if _, err := (&recovery{}).readAnswer(t.Context(), x, asked, nil); !errors.Is(err, stateapi.ErrCorrupt) {
			t.Errorf("shard %d for shard 0: %v", shard, err)
		}
		x.end()
		l.close()
	}
	noError(t, errors.Join(group.Wait(), listener.Close()))
}
