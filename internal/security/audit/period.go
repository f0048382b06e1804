// SPDX-License-Identifier: Apache-2.0

// This file decides which entries get a line of their own, and counts the others.

package audit

import (
	"cmp"
	"time"
)

const (
	// maxKinds limits the different entries of all users that a period remembers.
	maxKinds = 8192
	// overflow is the operation under which the entries beyond a quota are counted.
	overflow = "(over quota)"
)

// period counts the entries of one class. It has a timer and maps only from its first entry until it ends.
type period struct {
	length time.Duration
	// written is how many equal entries get a line each, and quota is how many different entries one user may have.
	written, quota int

	began  time.Time
	timer  *time.Timer
	counts map[Entry]int
	kinds  map[string]int // by the user who is accountable
}

// Repeated changes and refusals are summed up each minute, and repeated routine entries, such as reads, each hour.

func changePeriod() period  { return period{length: time.Minute, written: 10, quota: 1024} }
func refusalPeriod() period { return period{length: time.Minute, written: 1, quota: 128} }
func routinePeriod() period { return period{length: time.Hour, written: 1, quota: 1024} }

func (p *period) begin(ended func()) {
	p.began, p.timer = time.Now(), time.AfterFunc(p.length, ended)
	p.counts, p.kinds = map[Entry]int{}, map[string]int{}
}

// admit counts an entry, and reports whether it gets a line.
func (p *period) admit(e Entry) bool {
	if n := p.counts[e]; n > 0 {
		p.counts[e]++
		return n < p.written
	}
	// An impersonator can invent any number of users, so the quota is that of the real user.
	user := cmp.Or(e.RealUser, e.User, e.Principal)
	if p.kinds[user] < p.quota && len(p.counts) < maxKinds {
		p.kinds[user]++
		p.counts[e] = 1
		return true
	}
	if p.kinds[user] == 0 {
		user = ""
	}
	rest := Entry{User: user, Operation: overflow, Allowed: e.Allowed}
	p.counts[rest] = max(p.counts[rest], p.written) + 1
	return false
}

// end returns how often each entry has occurred without getting a line.
func (p *period) end() map[Entry]int {
	if p.timer != nil {
		p.timer.Stop()
	}
	left := map[Entry]int{}
	for e, n := range p.counts {
		if n > p.written {
			left[e] = n - p.written
		}
	}
	p.timer, p.counts, p.kinds = nil, nil, nil
	return left
}
