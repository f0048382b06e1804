// SPDX-License-Identifier: Apache-2.0

// This file has what Nimbus decides about erasure codes: which one a task's snapshots have now, and how many copies a successor needs.

package replica

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// NoCode is the text for copies that are whole.
	NoCode = "none"
	// maxCode bounds the n of a code: every change goes to that many machines.
	maxCode = 16
)

// Redundancy is what a state has beside its owner.
type Redundancy struct {
	Copies int // of each shard
	Data   int // how many of them make a snapshot; 0: each has it whole
}

// ParseRedundancy reads gust.state.copies and gust.state.erasure. A code, "k-of-n", takes the place of any number of copies but 0. With an error
// come whole copies.
func ParseRedundancy(copies int, code string) (Redundancy, error) {
	whole := Redundancy{Copies: max(copies, 0)}
	if code == NoCode {
		return whole, nil
	}
	left, right, _ := strings.Cut(code, "-of-")
	k, _ := strconv.Atoi(left) // what is no number is out of range
	n, _ := strconv.Atoi(right)
	switch {
	case k < 2 || k >= n || n > maxCode:
		return whole, fmt.Errorf("'%s' is neither %s nor k-of-n with 2 <= k < n <= %d, such as 4-of-6", code, NoCode, maxCode)
	case whole.Copies == 0:
		return whole, nil
	}
	return Redundancy{Copies: n, Data: k}, nil
}

// On is what a state gets where only so many machines can keep copies. k falls with n, so that as many may be lost as before.
func (r Redundancy) On(machines int) Redundancy {
	lacking := max(r.Copies-max(machines, 0), 0)
	if r.Copies, r.Data = r.Copies-lacking, r.Data-lacking; r.Data < 2 {
		r.Data = 0
	}
	return r
}

// String is a part of a sentence.
func (r Redundancy) String() string {
	switch {
	case r.Data > 0:
		return fmt.Sprintf("%d-of-%d", r.Data, r.Copies)
	case r.Copies == 0:
		return "no copy"
	case r.Copies == 1:
		return "1 whole copy"
	}
	return fmt.Sprintf("%d whole copies", r.Copies)
}

// Warning is what a submitter should know on a site of so many supervisors; "" if nothing. That a single machine has no copy goes without saying.
func (r Redundancy) Warning(supervisors int) string {
	if r.Copies == 0 {
		return "gust.state.copies is 0: the loss of a machine loses the keyed states on it"
	}
	if got := r.On(supervisors - 1); got != r && r.Copies > 1 {
		return fmt.Sprintf("keyed states need %d supervisors for %s and the site has %d: they have %s until more join", r.Copies+1, r, supervisors, got)
	}
	return ""
}

// withCode names the code for so many copies of each shard. A higher k waits until they all count, or fewer could be lost meanwhile.
func (c Config) withCode(s Site, machines int) Config {
	data := Redundancy{s.Copies, s.Data}.On(machines).Data
	if data < c.Data || !slices.ContainsFunc(c.Copies, func(peers []Peer) bool { return len(peers) < machines }) {
		c.Data = data
	}
	c.Need = max(c.Need, c.Data)
	return c
}

// Recoded notes that the owner of an epoch has all copies in that epoch's code. False: the epoch has passed, or nothing changes.
func (c Config) Recoded(epoch uint64) (Config, bool) {
	if c.Epoch != epoch || c.Need == c.Data {
		return c, false
	}
	c.Epoch, c.Need = c.Epoch+1, c.Data
	return c, true
}

// enough says whether the living ones of a shard's copies make the shard.
func (c Config) enough(s Site, copies []Peer) bool {
	return len(slices.DeleteFunc(slices.Clone(copies), func(p Peer) bool { return !s.alive(p) })) >= max(c.Need, 1)
}
