// SPDX-License-Identifier: Apache-2.0

// This file sends a learner the changes that have queued up behind its snapshot, many in one round trip and one sync of its disk.

package peer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// A request that carries queued changes to a learner (kindBacklog) is full once it has maxBacklogChanges changes or maxBacklogBytes bytes.
// The limit on changes keeps the request's JSON head below framing.MaxHead.
const maxBacklogChanges, maxBacklogBytes = 2048, 4 << 20

// backlogEntry describes one change in a kindBacklog request. The request's body has the changes' parts in the same order.
type backlogEntry struct {
	Record   replica.Change `json:"record"`
	Previous uint64         `json:"previous,omitempty"`
	Size     int            `json:"size,omitempty"`
}

// backlogRequest returns a request that sends a learner the first of the changes queued behind its snapshot. The body has one part for each
// change. With singly, for hosts of an older release, the request has only the first change.
func backlogRequest(def stateapi.Definition, shard int, queue []queued, singly bool) (h head, body [][]byte) {
	if q := queue[0]; singly || len(queue) == 1 {
		return head{Kind: kindAppend, Task: def, Record: q.record, Items: []item{{Shard: shard, Previous: q.previous, Size: len(q.part)}}}, [][]byte{q.part}
	}
	h = head{Kind: kindBacklog, Task: def, Items: []item{{Shard: shard}}}
	for size := 0; len(body) < min(len(queue), maxBacklogChanges) && size < maxBacklogBytes; {
		q := queue[len(body)]
		h.Backlog, body, size = append(h.Backlog, backlogEntry{q.record, q.previous, len(q.part)}), append(body, q.part), size+len(q.part)
	}
	return h, body
}

// sendBacklog sends a learner the changes that have queued up behind its snapshot, in as few requests as the limits allow.
func (t *task) sendBacklog(ctx context.Context, primary *replica.Primary, l *link, at replicaID, in *install, queue []queued) error {
	for len(queue) > 0 {
		if err := in.file.load(queue); err != nil {
			return err
		}
		h, body := backlogRequest(t.def, at.shard, queue, in.singly)
		_, err := t.callInEpoch(ctx, primary, at, l, h, body...)
		if h.Kind == kindBacklog && errors.Is(err, errRefused) {
			// A host of gust 0.2.0 refuses requests with several changes (kindBacklog), so the changes are now sent one at a time. If the
			// host has refused for another reason, the next request fails too.
			in.singly = true
			continue
		} else if err != nil {
			return err
		}
		clear(queue[:len(body)]) // frees the memory of the changes that were sent
		queue = queue[len(body):]
		t.noteProgress(func() {
			// The throttle lets the client add one change for every two that the learner takes. The last request counts as only one change,
			// so that the client adds hardly any, and the learner can finish catching up.
			if in.progress = in.progress.taken(len(in.queue), time.Now()); len(queue) > 0 {
				in.progress.sent += len(body) - 1
			}
		})
	}
	return nil
}

// applyBacklog answers kindBacklog. It appends the changes in order, stops at the first change that the replica does not accept, and
// returns the answer to the last change that it tried. A request may be repeated, because a replica ignores the changes that it already
// has.
func (k *ReplicaHost) applyBacklog(ctx context.Context, h head, body []byte) (answers []item, err error) {
	items := make([]item, len(h.Backlog))
	if len(h.Items) != 1 || len(items) == 0 || len(items) > maxBacklogChanges {
		return nil, fmt.Errorf("a backlog of %d changes for %d shards: %w", len(items), len(h.Items), stateapi.ErrCorrupt)
	}
	for i, c := range h.Backlog {
		items[i] = item{Shard: h.Items[0].Shard, Epoch: h.Items[0].Epoch, Previous: c.Previous, Size: c.Size}
	}
	parts, err := split(items, body)
	if err != nil {
		return nil, err
	}
	var end uint64
	for i, c := range h.Backlog {
		answers, end, err = k.applyUnsynced(head{Kind: kindAppend, Task: h.Task, Record: c.Record, Items: items[i : i+1]}, parts[i], nil)
		if err != nil {
			return nil, err
		}
		if answers[0].Verdict != replica.Taken {
			break
		}
	}
	return k.answerAfterSync(ctx, answers, end)
}
