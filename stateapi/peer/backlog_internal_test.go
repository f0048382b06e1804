// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"bytes"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func TestAHostTakesABacklogUpToItsFirstGap(t *testing.T) {
	t.Parallel()
	k, ctx, def := NewReplicaHost(t.TempDir(), zap.NewNop()), t.Context(), stateapi.Definition{Tasks: 1, Shards: 1}
	if err := k.Open(); err != nil {
		t.Fatal(err)
	}
	if _, err := k.install(ctx, head{Kind: kindInstall, Task: def, Items: []item{{}}}, nil, nil); err != nil {
		t.Fatal(err)
	}
	var queue []queued
	for n := range uint64(2 * maxBacklogChanges) {
		queue = append(queue, queued{record: replica.Change{Kind: replica.Write, Number: n + 1, Shards: 1}, previous: n, part: make([]byte, emptyPart)})
	}
	queue[100].previous++
	h, parts := backlogRequest(def, 0, queue, false)
	if len(parts) != maxBacklogChanges {
		t.Errorf("the request has %d changes, want %d", len(parts), maxBacklogChanges)
	}
	body := bytes.Join(parts, nil)
	for range 2 {
		answers, err := k.applyBacklog(ctx, h, body)
		if err != nil {
			t.Fatalf("applyBacklog: %v", err)
		}
		if got := answers[0].Verdict; got != replica.Gap {
			t.Errorf("the verdict is %v, want Gap (%v)", got, replica.Gap)
		}
		if last := k.tasks[def.Name].shards[0].Last; last != 100 {
			t.Errorf("the replica's last change is %d, want 100", last)
		}
	}
	for _, size := range []int{-1, 1 << 31} {
		h.Backlog[1].Size = size
		if _, err := k.applyBacklog(ctx, h, body); err == nil {
			t.Errorf("a part of %d bytes was accepted", size)
		}
	}
	if err := k.Close(ctx); err != nil {
		t.Error(err)
	}
}
