// SPDX-License-Identifier: Apache-2.0

// This file decides how a state goes from an owner that lives to the machine that its task is about to move to.

package replica

import "slices"

// Heir is a machine that mirrors an owner's state in order to own it next. The owner stays the owner until the heir has all of it on its
// disk, so whatever becomes of an heir, nothing is lost. The zero value is none.
type Heir struct {
	Peer  Peer   `json:"peer"`
	Since uint64 `json:"since"` // the epoch that named it: tells one attempt from the next
	Stage Stage  `json:"stage"`
	Why   string `json:"why,omitempty"` // Failed: the reason, a part of a sentence
}

// Stage is how far an heir has come. Within one attempt it only rises.
type Stage uint8

// The stages.
const (
	Copying   Stage = iota + 1 // it takes in images
	Following                  // it has them on its disk, and is a few changes behind
	Yielding                   // the task is assigned there: the owner takes no more changes
	Complete                   // in reports only: it has the last change of an owner that yields
	Failed                     // the attempt is over
)

// Active says whether there is an heir that may yet become the owner.
func (h Heir) Active() bool { return h.Peer != "" && h.Stage != Failed }

// Is says whether p is such an heir.
func (h Heir) Is(p Peer) bool { return h.Active() && h.Peer == p }

// failed ends an attempt that is under way.
func (h Heir) failed(why string) Heir {
	if h.Active() {
		h.Stage, h.Why = Failed, why
	}
	return h
}

// ReadyFor says whether the task can move to p with only the last changes left to be sent, and with its copies in place.
func (c Config) ReadyFor(p Peer) bool {
	if c.Owner == p {
		return true
	}
	return c.Heir.Is(p) && c.Heir.Stage >= Following && len(slices.Concat(slices.Concat(c.Learners, c.Joining)...)) == 0
}

// goesByCopies says whether the task runs where the state neither is nor is mirrored.
func (c Config) goesByCopies(home Peer) bool {
	return home != "" && home != c.Owner && !c.Heir.Is(home)
}

// placedAround is the machine on which copies are of no use. Those that an heir keeps are made elsewhere before it owns the state, on the old
// owner if there is no other, so that the state is never on one machine alone.
func (c Config) placedAround() Peer {
	if c.Heir.Active() {
		return c.Heir.Peer
	}
	return c.Owner
}

// heedHeir does what an heir's report calls for. It holds whatever epochs have passed, since an owner that yields changes nothing for as long as
// the attempt lasts. False: nothing changes.
func (c Config) heedHeir(from Peer, told Heir) (Config, bool) {
	switch {
	case !c.Heir.Is(from) || told.Since != c.Heir.Since:
		return c, false
	case told.Stage == Failed:
		c.Heir = c.Heir.failed(told.Why)
	case told.Stage == Following && c.Heir.Stage == Copying:
		c.Heir.Stage = Following
	case told.Stage == Complete && c.Heir.Stage == Yielding:
		c = c.inherit()
	default:
		return c, false
	}
	c.Epoch++
	return c, true
}

// inherit makes the heir the owner. To the copies that is the same owner after a restart.
func (c Config) inherit() Config {
	next := c.sized(len(c.Copies))
	next.Owner, next.Heir = c.Heir.Peer, Heir{}
	for _, lists := range [][][]Peer{next.Copies, next.Joining, next.Learners} {
		for i := range lists {
			lists[i] = slices.DeleteFunc(lists[i], func(p Peer) bool { return p == next.Owner })
		}
	}
	return next
}

// tendHeir names, advances or drops the heir by what Nimbus sees. One that failed stays in the word while its move is announced, so that it is
// not named again.
func (c Config) tendHeir(v View) Config {
	if !c.Opened { // no heir is active, and a new epoch would have the successor fetch all again
		return c
	}
	h, s := c.Heir, Site{Live: v.Live}
	if h.Peer != v.Heir && !h.Is(v.Home) {
		h = Heir{}
	}
	if h.Peer == "" && v.Heir != "" && v.Heir != c.Owner {
		h = Heir{Peer: v.Heir, Since: c.Epoch + 1, Stage: Copying}
	}
	switch {
	case !s.keeps(h.Peer):
		h = h.failed("the target is away or keeps no state")
	case !s.alive(c.Owner):
		h = h.failed("the source is away")
	case h.Is(v.Home):
		h.Stage = Yielding
	case h.Stage == Yielding:
		h = h.failed("the task has left the target")
	}
	if h != c.Heir {
		c.Heir = h
		c.Epoch++
	}
	return c
}
