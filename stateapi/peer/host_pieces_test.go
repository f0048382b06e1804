// SPDX-License-Identifier: Apache-2.0

package peer

// This file tests the format of pieces and of a replica host's directory, and exports some internals to the tests of whole sites.

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// AtRest reports whether all replicas of a state use its code, and no round is due.
func (p *Peers) AtRest(def stateapi.Definition) bool {
	t := p.task(def)
	t.mu.Lock()
	defer t.mu.Unlock()
	w, _ := p.readRecord(context.Background(), def.Name)
	return t.primary != nil && t.config.Epoch == w.Config.Epoch && t.primary.Coded() && t.coding == 0
}

// TailBytes returns the total size of all tails.
func (k *ReplicaHost) TailBytes() (n int64) {
	for _, w := range k.allShards() {
		n += w.held.tailBytes()
	}
	return n
}

// LeaveJournal spills the tails of coded replicas, as Run does once the journal is long.
func (k *ReplicaHost) LeaveJournal(ctx context.Context) error {
	for _, w := range k.allShards() {
		if err := k.merge(ctx, w, ""); err != nil {
			return err
		}
	}
	for _, w := range k.allShards() {
		if len(w.held.Tail) == 0 || w.held.oldest(k.journal.End()) < k.journal.End() {
			return errors.New("a shard has no batches, or needs the journal for them")
		}
	}
	return k.saveCheckpoint(ctx)
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnyKPiecesMakeTheSnapshot(t *testing.T) {
	t.Parallel()
	for _, s := range []replica.Stripe{{ID: 1, Data: 2, Pieces: 3}, {ID: 2, Data: 3, Pieces: 7}, {ID: 3, Data: 2, Pieces: 2}} {
		row := s.Data * blockSize
		for _, size := range []int{8, 9, row - 1, row, row + 1, 2*row + 77} {
			image, pieces := make([]byte, size-8), make([][]byte, s.Pieces)
			_, _ = rand.NewChaCha8([32]byte{}).Read(image)
			w, err := newStriper(s, func(i int, b []byte) error {
				pieces[i] = append(pieces[i], b...)
				return nil
			})
			noError(t, err)
			noError(t, errors.Join(w.image(image), w.flush()))
			var got []byte
			for row := range rowsOf(w.stripe) {
				blocks := make([][]byte, s.Pieces)
				offset, n := blockAt(w.stripe, row)
				for _, i := range rand.Perm(s.Pieces)[:s.Data] {
					blocks[i], err = checkBlock(w.stripe, i, row, pieces[i][offset:][:n])
					noError(t, err)
					if _, err := checkBlock(w.stripe, i+1, row, pieces[i][offset:][:n]); err == nil {
						t.Error("a block passes for another piece's")
					}
				}
				data, err := decodeRow(w.code, w.stripe, row, blocks)
				noError(t, err)
				got = append(got, data...)
			}
			if !bytes.Equal(got, appendImage(nil, image)) || int64(len(pieces[0])) != pieceBytes(w.stripe) {
				t.Errorf("%+v: %d bytes from pieces of %d", w.stripe, len(got), len(pieces[0]))
			}
		}
	}
}

func TestInvalidPiecesAreRefused(t *testing.T) {
	t.Parallel()
	k, addr := listening(t)
	l := &link{key: siteKey, addr: func(context.Context) (string, error) { return addr, nil }, hello: head{Kind: kindHello, From: "bad", Generation: 1}}
	defer l.close()
	stage := func(p replica.Piece) error {
		x, err := l.begin(t.Context(), head{Kind: kindStage}, make([]byte, 9))
		noError(t, err)
		defer x.end()
		noError(t, x.more(head{Kind: kindStage, Last: true, Task: task1(), Items: []item{{Piece: p}}}))
		_, _, err = x.next(t.Context())
		return err
	}
	good := replica.Stripe{ID: 1, Data: 2, Pieces: 3, Bytes: 10}
	for _, p := range []replica.Piece{
		{},
		{Stripe: good, Index: -1},
		{Stripe: good, Index: 3},
		{ID: 1, Data: 2, Pieces: 3, Bytes: 2 << 30},
		{ID: 1, Data: 2, Pieces: 1 << 40, Bytes: 10},
	} {
		if err := stage(p); !errors.Is(err, errRefused) {
			t.Errorf("%+v: %v", p, err)
		}
	}
	noError(t, stage(replica.Piece{Stripe: good, File: "../secret"}))
	k.removeObsolete()
	if files := k.bases(t); len(files) != 1 || filepath.Base(files[0]) != k.allShards()[0].held.Pieces[0].File {
		t.Errorf("files %v for %+v", files, k.allShards())
	}
	for _, items := range [][]item{nil, {{Shard: -1}}, {{}}, {{Stripe: good, Row: -1}}, {{Stripe: good, Row: 1 << 60}}, {{Stripe: good}}} {
		for _, kind := range []string{kindBlock, kindSpill} {
			if _, err := l.call(t.Context(), head{Kind: kind, Task: task1(), Items: items}); !errors.Is(err, errRefused) {
				t.Errorf("%s %+v: %v", kind, items, err)
			}
		}
	}
	if err := callExpectingTaken(t.Context(), l, head{Kind: kindReplace, Task: task1(), Items: []item{{Stripe: replica.Stripe{ID: 2}}}}); !errors.Is(err, errNotTaken) {
		t.Errorf("a replica of a piece that is not there: %v", err)
	}
	noError(t, callExpectingTaken(t.Context(), l, head{Kind: kindReplace, Task: task1(), Items: []item{{Stripe: good}}}))
	if answer, err := l.call(t.Context(), head{Kind: kindFetch, Task: task1(), Items: []item{{}}}); err != nil || answer.Items[0].Replica.Complete {
		t.Errorf("a new primary that knows of no pieces is answered %+v, %v", answer, err)
	}
}

func TestCheckpointsOfEachLayout(t *testing.T) {
	t.Parallel()
	k, at := newReplicaHost(t), replica.Position{Last: 7, Committed: 5, Written: 7}
	_, err := k.install(t.Context(), head{Kind: kindInstall, Task: task1(), Items: []item{{Position: at}}}, nil, nil)
	noError(t, errors.Join(err, k.saveCheckpoint(t.Context())))
	path := filepath.Join(k.dir, checkpointFile)
	text, err := os.ReadFile(path)
	noError(t, err)
	text, _, _ = bytes.Cut(text, []byte("\n"))
	for number, known := range map[string]bool{"1": true, "2": true, "3": true, "4": false} {
		file := []byte(strings.Replace(string(text), `"Version":3`, `"Version":`+number, 1))
		if number >= "3" {
			file = withSum(file)
		}
		noError(t, os.WriteFile(path, file, 0o600))
		next := NewReplicaHost(k.dir, zap.NewNop())
		_, err := next.loadCheckpoint()
		if (err == nil) != known {
			t.Fatalf("layout %s: loadCheckpoint returns %v, want success: %v", number, err, known)
		}
		if !known {
			continue
		}
		if got := next.allShards()[0].held.Position; got != at {
			t.Errorf("layout %s: the position is %+v, want %+v", number, got, at)
		}
	}
}

// TestAHostWithAFullDiskCanSealAndDeleteReplicas leaves no byte free, not even in the journal's file.
func TestAHostWithAFullDiskCanSealAndDeleteReplicas(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testbed.SmallDisk(t, dir, "8m")
	k := NewReplicaHost(dir, zap.NewNop())
	noError(t, k.Open())
	defer func() { noError(t, k.Close(t.Context())) }()
	f, err := k.newBase()
	noError(t, err)
	h := head{Kind: kindInstall, Task: task1(), Items: []item{{Epoch: 1}}}
	_, err = k.install(t.Context(), h, nil, &incoming{file: f})
	noError(t, err)
	fill := func() {
		for size := 1 << 20; size > 0; {
			if _, _, err := k.journal.Append(1, make([]byte, size)); err != nil {
				size /= 2
			}
		}
	}
	fill()
	_, _, err = k.seal(t.Context(), h)
	noError(t, err)
	fill()
	k.admit(replica.SetRecord{Def: task1(), Config: replica.Config{Epoch: 2, Owner: "other", Opened: true}})
	noError(t, k.dropShards(t.Context(), task1().Name, everyShard))
	k.removeObsolete()
	if left := k.bases(t); len(left) > 0 {
		t.Errorf("%v are left", left)
	}
}
