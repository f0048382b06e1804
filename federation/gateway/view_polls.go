// SPDX-License-Identifier: Apache-2.0

// This file fetches the peers' views, and sends a view only when it has changed.
//
// A question has the digest of the last view. If the asking site has nothing left to do about that view, the peer holds its answer until the
// view changes, or for longestHold. The asking site withdraws the question when something changes on its own side, so every step still follows
// from an answer that has just arrived. Releases without digests ignore the question and send the whole view, twice a second.

package gateway

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// longestHold leaves an answer time to arrive within sites.Patience.
const longestHold = sites.Patience * 3 / 4

type viewQuestion struct {
	Have string `json:"have,omitempty"`
	Hold bool   `json:"hold,omitempty"`
}

// viewAnswer has no view if its digest is that of the question.
type viewAnswer struct {
	*multisite.View
	// Members is the digest of the introductions for the asking site. Digest covers the view and Members.
	Members string `json:"members,omitempty"`
	Digest  string `json:"digest,omitempty"`
}

func (g *Gateway) serveView(ctx context.Context, c *sites.Call) error {
	var q viewQuestion
	if err := c.Question(&q); err != nil {
		return err
	}
	for until := time.Now().Add(longestHold); ; {
		view, _, err := g.viewFor(c.From.Name)
		if err != nil {
			return err
		}
		if !isSameHolder(c.From, g.known.Load().peers[c.From.Name]) {
			return errPeersChanged
		}
		answer := viewAnswer{View: &view, Members: g.known.Load().introductionsFor(c.From.Name).digest}
		answer.Digest = digestOf(answer)
		if answer.Digest != q.Have {
			return c.Answer(answer)
		}
		if !q.Hold || time.Now().After(until) {
			return c.Answer(viewAnswer{Digest: q.Have})
		}
		if err := clock.WaitTick(ctx, viewInterval); err != nil {
			return err
		}
	}
}

// ownSide identifies all in this site that decides about the steps for a view.
type ownSide struct {
	records *[]multisite.Record
	known   *acquaintance
}

func (g *Gateway) ownSide() ownSide { return ownSide{g.records.Load(), g.known.Load()} }

// pollViews fetches and reconciles a peer's view until ctx ends. It polls more slowly while a step is being refused.
func (g *Gateway) pollViews(ctx context.Context, name string) {
	var leaderless time.Time
	var last viewAnswer
	var asked sites.Peer // the holder of the name from which last is
	var learnt string    // the learningKey of the introductions that have been applied
	var settled *ownSide // the side that had nothing to do about the last view, or nil
	for clock.WaitTick(ctx, viewInterval) == nil {
		if peer := g.known.Load().peers[name]; !isSameHolder(asked, peer) {
			asked = peer
			last = viewAnswer{}
		}
		answer, err := g.fetchView(ctx, name, last, settled)
		settled = nil
		if err != nil {
			continue // the mesh reports an unreachable peer
		}
		last = answer
		side := g.ownSide()
		peer := side.known.peers[name]
		if !isSameHolder(asked, peer) { // The answer may be that of the name's earlier holder.
			continue
		}
		steps, ok := g.reconcile(ctx, peer, *last.View, &leaderless)
		key := g.learningKey(peer, last.Members)
		if last.Members == "" {
			learnt = key
		} else if key != learnt {
			if err := g.learnMembers(ctx, peer); err == nil {
				learnt = key
			}
		}
		if !ok {
			_ = clock.Wait(ctx, retryPause-viewInterval) // The loop checks ctx.
		} else if steps == 0 && key == learnt {
			settled = &side
		}
	}
}

// fetchView returns a peer's answer with its view. It lets the peer hold the answer for as long as settled is this site's side.
func (g *Gateway) fetchView(ctx context.Context, peer string, last viewAnswer, settled *ownSide) (viewAnswer, error) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, withdraw := context.WithCancel(ctx)
	defer withdraw()
	q := viewQuestion{Have: last.Digest, Hold: settled != nil && *settled == g.ownSide()}
	if q.Hold {
		watcher.Go(func() {
			for clock.WaitTick(ctx, viewInterval) == nil && *settled == g.ownSide() {
				continue
			}
			withdraw()
		})
	}
	var answer viewAnswer
	stream, err := g.mesh.Open(ctx, peer, viewKind, q, &answer)
	if err != nil {
		return answer, err
	}
	stream.End()
	if answer.Digest != "" && answer.Digest == last.Digest {
		return last, nil
	}
	if answer.View == nil { // An empty view would end the peer's topologies here.
		return answer, errors.New("the answer has no view")
	}
	return answer, nil
}
