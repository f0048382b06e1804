// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
)

func newReplicaHost(t *testing.T) *ReplicaHost {
	t.Helper()
	k := NewReplicaHost(t.TempDir(), zap.NewNop())
	if err := k.Open(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := k.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return k
}

// TestACheckpointRefersOnlyToSyncedJournalEntries writes a checkpoint while a journal entry is not synced yet. After a power loss, the
// checkpoint must not refer to a part that the journal lacks.
func TestACheckpointRefersOnlyToSyncedJournalEntries(t *testing.T) {
	t.Parallel()
	k := newReplicaHost(t)
	if _, _, err := k.journal.Append(1, []byte("record")); err != nil {
		t.Fatal(err)
	}
	if err := k.saveCheckpoint(t.Context()); err != nil {
		t.Fatal(err)
	}
	if synced := k.journal.Synced(); k.saved > synced {
		t.Errorf("the journal goes on at %d and is durable up to %d", k.saved, synced)
	}
}

func (k *ReplicaHost) bases(t *testing.T) []string {
	t.Helper()
	all, err := filepath.Glob(filepath.Join(k.dir, basePrefix+"*"))
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// TestRejectedSnapshotFilesAreRemoved sends images whose journal entry finds no space, and others that belong to no shard.
func TestRejectedSnapshotFilesAreRemoved(t *testing.T) {
	t.Parallel()
	k := newReplicaHost(t)
	whole := k.journal
	defer func() { k.journal = whole }()
	broken, err := journal.Open(t.TempDir(), journal.Options{}, zap.NewNop())
	if err == nil {
		err = broken.Close(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	k.journal = broken
	for _, items := range [][]item{{{Epoch: 1}}, nil} {
		f, err := k.newBase()
		if err != nil {
			t.Fatal(err)
		}
		h := head{Kind: kindInstall, Task: stateapi.Definition{Shards: 1}, Items: items}
		if _, err := k.install(t.Context(), h, nil, &incoming{file: f}); err == nil {
			t.Fatalf("%d shards are taken", len(items))
		}
		if err := f.Close(); !errors.Is(err, os.ErrClosed) {
			t.Errorf("%d shards: the file was still open: %v", len(items), err)
		}
		k.removeObsolete()
		if left := k.bases(t); len(left) > 0 {
			t.Errorf("%d shards: %v are left", len(items), left)
		}
	}
}

// TestFileRemovalDoesNotBlockReaders removes obsolete files while one recovery reads replicas, and lets another recovery begin.
func TestFileRemovalDoesNotBlockReaders(t *testing.T) {
	t.Parallel()
	k := newReplicaHost(t)
	f, err := k.newBase()
	if err == nil {
		err = f.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	k.scheduleRemoval(filepath.Base(f.Name()))
	k.filesMu.RLock()
	cleaned := make(chan error, 1)
	go func() {
		k.removeObsolete()
		cleaned <- k.saveCheckpoint(t.Context())
	}()
	select {
	case err := <-cleaned:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(10 * time.Second):
		t.Error("it waits for the reader, and whoever comes now for it")
	}
	if left := k.bases(t); len(left) != 1 {
		t.Errorf("while somebody reads there are %v", left)
	}
	k.filesMu.RUnlock()
	k.removeObsolete()
	if left := k.bases(t); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
}

func TestACheckpointWithAFlippedBitIsIgnored(t *testing.T) {
	t.Parallel()
	k := newReplicaHost(t)
	k.replaceBase(t)
	noError(t, k.saveCheckpoint(t.Context()))
	path := filepath.Join(k.dir, checkpointFile)
	text, err := os.ReadFile(path)
	noError(t, err)
	for i := range text {
		text[i] ^= 1
		noError(t, errors.Join(os.Remove(path), os.WriteFile(path, text, 0o600)))
		next := NewReplicaHost(k.dir, zap.NewNop())
		from, err := next.loadCheckpoint()
		if err != nil {
			t.Fatalf("%s: loadCheckpoint returns %v, want no error", text, err)
		}
		if from != 0 {
			t.Fatalf("%s: the replay begins at %d, want 0", text, from)
		}
		if len(next.tasks) > 0 {
			t.Fatalf("%s: %d tasks were loaded, want none", text, len(next.tasks))
		}
		text[i] ^= 1
	}
}

// The rest of the journal cannot show what preceded it. Replicas that are sent again must be trusted at the next start.
func TestAHostGoesOnWithoutItsCheckpoint(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	j, err := journal.Open(filepath.Join(dir, "journal"), journal.Options{Start: 1 << 20}, zap.NewNop())
	noError(t, err)
	noError(t, j.Close(t.Context()))
	for start, damaged := range []bool{true, false, true, false} {
		if damaged {
			noError(t, os.WriteFile(filepath.Join(dir, checkpointFile), []byte(`{"Vers`), 0o600))
		}
		k := NewReplicaHost(dir, zap.NewNop())
		noError(t, k.Open())
		if held := k.allShards(); start > 0 && held[0].held.Complete == damaged {
			t.Errorf("start %d has %+v", start, held)
		}
		k.replaceBase(t)
		noError(t, k.Close(t.Context()))
	}
}
