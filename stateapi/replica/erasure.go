// SPDX-License-Identifier: Apache-2.0

// This file has Nimbus's decisions about erasure codes: which code a task's snapshots use, and how many replicas a recovery needs.

package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// NoCode is the value of gust.state.erasure that asks for full replicas.
	NoCode = "none"
	// maxCode bounds the n of a code, because every change is sent to that many machines.
	maxCode = 16
)

// Redundancy describes the replicas that a state has in addition to its primary.
type Redundancy struct {
	Copies int // the number of replicas of each shard
	Data   int // the k of the erasure code; 0 means full replicas
}

// ParseRedundancy reads gust.state.copies and gust.state.erasure. A code, "k-of-n", overrides any number of replicas except 0. If the code
// is invalid, ParseRedundancy returns full replicas together with the error.
func ParseRedundancy(replicas int, code string) (Redundancy, error) {
	whole := Redundancy{Copies: max(replicas, 0)}
	if code == NoCode {
		return whole, nil
	}
	left, right, _ := strings.Cut(code, "-of-")
	k, _ := strconv.Atoi(left) // Parse errors are ignored, because the range check below refuses the resulting k or n.
	n, _ := strconv.Atoi(right)
	switch {
	case k < 2 || k >= n || n > maxCode:
		return whole, fmt.Errorf("'%s' is neither %s nor k-of-n with 2 <= k < n <= %d, such as 4-of-6", code, NoCode, maxCode)
	case whole.Copies == 0:
		return whole, nil
	}
	return Redundancy{Copies: n, Data: k}, nil
}

// On returns the redundancy that a state gets if only the given number of machines can host replicas. The k of an erasure code falls by as
// much as its n, so that the state survives the loss of as many machines as before.
func (r Redundancy) On(machines int) Redundancy {
	lacking := max(r.Copies-max(machines, 0), 0)
	r.Copies -= lacking
	r.Data -= lacking
	if r.Data < 2 {
		r.Data = 0
	}
	return r
}

// String describes the redundancy as a phrase for use in a sentence.
func (r Redundancy) String() string {
	switch {
	case r.Data > 0:
		return fmt.Sprintf("%d-of-%d", r.Data, r.Copies)
	case r.Copies == 0:
		return "no replica"
	case r.Copies == 1:
		return "1 full replica"
	}
	return fmt.Sprintf("%d full replicas", r.Copies)
}

// Warning returns a warning for the submitter if states have no replicas, or if a site with the given number of supervisors is too small
// for their replicas. Otherwise it returns "". States that want only one replica get no warning about the site's size.
func (r Redundancy) Warning(supervisors int) string {
	if r.Copies == 0 {
		return "gust.state.copies is 0: the loss of a machine loses the keyed states on it"
	}
	if got := r.On(supervisors - 1); got != r && r.Copies > 1 {
		return fmt.Sprintf("keyed states need %d supervisors for %s and the site has %d: they have %s until more join",
			r.Copies+1, r, supervisors, got)
	}
	return ""
}

// withCode sets Data and Need for the erasure code that is possible with replicas on the given number of machines. A higher k takes effect
// only when every shard has that many hosts in Copies, because the state would survive fewer losses in the meantime.
func (c Config) withCode(s Site, machines int) Config {
	data := Redundancy{s.Copies, s.Data}.On(machines).Data
	if data < c.Data || !slices.ContainsFunc(c.Copies, func(peers []Peer) bool { return len(peers) < machines }) {
		c.Data = data
	}
	c.Need = max(c.Need, c.Data)
	return c
}

// Recoded applies the report that the primary has converted all replicas to the erasure code of an epoch, after which a recovery needs only
// as many replicas as that code requires. It returns false if that epoch has passed, or if nothing changes.
func (c Config) Recoded(epoch uint64) (Config, bool) {
	if c.Epoch != epoch || c.Need == c.Data {
		return c, false
	}
	c.Epoch, c.Need = c.Epoch+1, c.Data
	return c, true
}

// enough reports whether enough of a shard's replica hosts are alive to recover the shard.
func (c Config) enough(s Site, replicas []Peer) bool {
	return len(slices.DeleteFunc(slices.Clone(replicas), func(p Peer) bool { return !s.alive(p) })) >= max(c.Need, 1)
}
