// SPDX-License-Identifier: Apache-2.0

// This file rebuilds a state from replicas, for a new primary and for audits of what a new primary would find.

package replicasim

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// offered are replicas of a shard by machine, nil where none was read.
type offered [maxNodes]*diskReplica

// recovery is a new primary's recovery in progress.
type recovery struct {
	offers [shards]offered
	done   bool
}

// recover seals and reads replicas. It uses the first ones that suffice, as if the others were unreachable.
func (w *world) recover(n *node, r *recovery) {
	switch {
	case n.config.AwaitsSources():
		return
	case n.config.Serves(): // an earlier process has recovered the state
		w.seen["restarts while serving from memory"]++
		w.nimbus.report(n, replica.Report{Lost: true})
		return
	case r.done && !w.anyDamage() && !w.oneIn(3):
		w.nimbus.report(n, replica.Report{InMemory: true, Loading: w.oneIn(2)})
		return
	case r.done:
		w.nimbus.report(n, replica.Report{HasState: true})
		return
	}
	var found [shards]diskReplica
	epoch, enough, unsound := n.config.Epoch, true, map[int][]replica.Peer{}
	offers := r.offers
	if !w.faults.trustsStaged {
		offers = w.withOutdatedMarked(n.config, offers)
	}
	for shard, sources := range n.config.Sources {
		found[shard] = w.gather(offers[shard])
		if found[shard].Complete {
			continue
		}
		enough = false
		for i, c := range offers[shard] {
			if c != nil && !c.Complete {
				unsound[shard] = append(unsound[shard], w.nodes[i].name)
			}
		}
		from, record := w.node(sources[w.rng.IntN(len(sources))]), n.sent
		w.call(n, from, func() func() {
			w.hears(from, record)
			sealed := from.replicas[shard].Seal(epoch)
			c := from.replicas[shard]
			w.tell("%d reads shard %d at %d: %v", n.id, shard, from.id, sealed)
			return func() {
				if sealed {
					r.offers[shard][from.id] = &c
				}
			}
		}, nil)
	}
	if len(unsound) > 0 {
		w.nimbus.report(n, replica.Report{Unsound: unsound})
	}
	if !enough {
		return
	}
	r.done, n.own = true, w.resolve(&found)
	n.own.number = replica.FirstNumber(epoch)
	n.arrived = true
	w.tell("%d has recovered %x", n.id, *n.own)
	w.seen["recoveries"]++
	if found[0].Stripe.Coded() {
		w.seen["recoveries from pieces"]++
	}
}

// offersOf describes the replicas of a shard to a recovery.
func (w *world) offersOf(replicas offered) []replica.Offer {
	offers := make([]replica.Offer, 0, maxNodes)
	for i, c := range replicas {
		if c != nil {
			offers = append(offers, replica.Offer{From: w.nodes[i].name, Copy: c.Replica, Shelf: c.Shelf, Finals: c.finals})
		}
	}
	return offers
}

// withOutdatedMarked returns the replicas of all shards, of which the provably outdated ones are incomplete.
func (w *world) withOutdatedMarked(c replica.Config, replicas [shards]offered) [shards]offered {
	var offers [shards][]replica.Offer
	for shard := range shards {
		offers[shard] = w.offersOf(replicas[shard])
	}
	for shard, hosts := range c.Outdated(offers[:]) {
		for _, host := range hosts {
			marked := *replicas[shard][w.node(host).id]
			marked.Complete = false
			replicas[shard][w.node(host).id] = &marked
		}
	}
	return replicas
}

// gather rebuilds a shard in a random one of the possible ways. The result is not Complete if there is none.
func (w *world) gather(replicas offered) diskReplica {
	offers := w.offersOf(replicas)
	paths := replica.RecoveryPaths(offers)
	if len(paths) == 0 {
		return diskReplica{}
	}
	c := *replicas[w.node(paths[w.rng.IntN(len(paths))].From).id]
	if c.Stripe.Coded() {
		pieces := map[int]bool{}
		for _, o := range offers {
			if p, ok := o.Piece(c.Stripe.ID); ok {
				pieces[p.Index] = true
			}
		}
		if len(pieces) < c.Stripe.Data {
			w.fail("%v is decoded from %d pieces", c.Stripe, len(pieces))
		}
		c.keys = w.snapshots[c.Stripe.ID-1]
	}
	c.merge()
	return c
}

// resolve returns the disk that a new primary builds from one replica of each shard.
func (w *world) resolve(found *[shards]diskReplica) *ownDisk {
	var replicas [shards]replica.Replica
	for i := range found {
		replicas[i] = found[i].Replica
	}
	d, err := replica.Resolve(replicas[:])
	if err != nil {
		w.fail("resolve: %v", err)
		return &ownDisk{}
	}
	own := &ownDisk{at: [shards]replica.Position(d.At), last: d.Current, preparedTx: d.Prepared.TxID, committedTx: d.At[0].CommittedTx}
	for i := range found {
		c := &found[i]
		if d.Current.Touches(i) {
			own.batch = own.batch.with(c.writing)
		}
		c.take(replica.Effect{Writing: d.Writing[i], Pending: d.Pending[i]}, 0, keys{})
		c.merge()
		own.keys, own.prepared = own.keys.with(c.keys), own.prepared.with(c.pending)
	}
	return own
}

// audit checks Nimbus's guarantee on a random sample: any Need of the replicas that it counts rebuild their shard, and the shards
// form a state that the bolt accepts. This also detects an old primary that still acknowledges changes.
func (w *world) audit() {
	if w.nimbus.replaced != nil || w.client.forgives || w.hasUnknownDamage() {
		return
	}
	var chosen [shards]offered
	need := max(w.nimbus.Config.Need, 1)
	for shard := range shards {
		counted := w.counted(shard)
		if len(counted) < need {
			return
		}
		w.rng.Shuffle(len(counted), func(i, j int) { counted[i], counted[j] = counted[j], counted[i] })
		for _, p := range counted[:need] {
			host := *w.node(p)
			host.activate(w.nimbus.Config) // A recovery's first request does that.
			chosen[shard][host.id] = &host.replicas[shard]
		}
	}
	var found [shards]diskReplica
	for shard, replicas := range w.withOutdatedMarked(w.nimbus.Config, chosen) {
		found[shard] = w.gather(replicas)
		if !found[shard].Complete {
			w.fail("shard %d cannot be made of the copies %+v", shard, w.offersOf(replicas))
		}
	}
	w.seen["audits"]++
	w.client.judge(w, "a successor would find", w.resolve(&found).state)
}

// hasUnknownDamage reports whether the record counts on a disk that has been emptied or restored, which Nimbus cannot know yet.
func (w *world) hasUnknownDamage() bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.restored && slices.Contains(w.nimbus.Config.Peers(), n.name) })
}

// counted are the replicas of a shard that a new primary would rely on, and that no fault has destroyed.
func (w *world) counted(shard int) []replica.Peer {
	c := &w.nimbus.Config
	peers, _, _ := c.Members(shard)
	return slices.DeleteFunc(slices.Clone(peers), func(p replica.Peer) bool { return w.node(p).gone || w.node(p).replicas[shard].damaged })
}

// sourcesAlone reports whether only the sources of a recovery have the state on disk, or are about to.
func (w *world) sourcesAlone() bool {
	c := &w.nimbus.Config
	asked := slices.ContainsFunc(w.nimbus.reports[:], func(r *replica.Report) bool { return r != nil && r.InMemory })
	return !c.Opened && (c.Serving != 0 || asked)
}

// anyDamage reports whether the record names a damaged replica.
func (w *world) anyDamage() bool {
	for i := range shards {
		if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.replicas[i].damaged && w.nimbus.Config.Names(n.name, i) }) {
			return true
		}
	}
	return false
}
