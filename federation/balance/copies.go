// SPDX-License-Identifier: Apache-2.0

// This file decides which tuples of a task go to its copies. No choice here can make a result wrong: the merges hold whoever executes a tuple.

package balance

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/jsoncall"
)

// By is how a router divides tuples.
type By string

// The ways of a router.
const (
	// ByRange gives the task and each copy an equal range of the keys' hashes. Tuples without a key are dealt in turn.
	ByRange By = "range"
	// ByKeys deals the tuples of hot keys in turn, and leaves all others to the task.
	ByKeys By = "keys"
)

// Key is the values that a fields grouping sends a tuple by.
type Key struct {
	// Hash is what a router knows it by, Text what people do.
	Hash uint32 `json:"hash"`
	Text string `json:"text"`
	// Share is its least part of the task's tuples, from 0 to 1.
	Share float64 `json:"share"`
}

// Measure is what a task that may be copied has seen in the last seconds.
type Measure struct {
	Task int32 `json:"task"`
	// Time is the end of those, in milliseconds since 1970.
	Time int64 `json:"time"`
	// Rate is tuples a second, those for copies among them.
	Rate float64 `json:"rate"`
	// Busy is the part of the time in which tuples waited for it or a copy, without that in which it waited for its receivers.
	Busy float64 `json:"busy"`
	// Keys are the most frequent, in that order.
	Keys []Key `json:"keys,omitempty"`
}

// Route is what a task's router does. The zero Route uses no copy.
type Route struct {
	Copies int `json:"copies"`
	By     By  `json:"by,omitempty"`
	// Keys are the hot ones, and Keep the part of their tuples that stays with the task.
	Keys []Key   `json:"keys,omitempty"`
	Keep float64 `json:"keep,omitempty"`
	// Limit is the Rate at which the policy first found the task too busy; 0 in a route that an operator has set, which the policy leaves alone.
	Limit float64 `json:"limit,omitempty"`
}

// Routes are those of a topology in one site, by task.
type Routes map[int32]Route

// Change is a new route with its reason, a part of a sentence.
type Change struct {
	Task  int32  `json:"task"`
	Route Route  `json:"route"`
	Why   string `json:"why"`
}

// Copy asks for the tasks of a bolt to be copied.
type Copy struct {
	Topology  string `json:"topology"`
	Component string `json:"component"`
	// Task 0 is all of them.
	Task int32 `json:"task,omitempty"`
	// Copies 0 is as many as there is room for, By "" whichever divides better.
	Copies int `json:"copies,omitempty"`
	By     By  `json:"by,omitempty"`
	// Off asks for no copies.
	Off    bool `json:"off,omitempty"`
	DryRun bool `json:"dry_run,omitempty"`
}

// CopyCall has Nimbus carry out a Copy. Whoever may rebalance may call it.
func CopyCall() jsoncall.Method[Copy, []Change] {
	return jsoncall.Method[Copy, []Change]{Name: "gustCopy1", MaxRequest: 16 << 10}
}

const (
	// hotShare is from which part of a task's tuples a key is hot.
	hotShare = 0.05
	// tooBusy is the Busy from which the policy acts, after upAfter such measures in a row. It gives the copies up after downAfter with less than half the Limit.
	tooBusy   = 0.8
	upAfter   = 3
	downAfter = 15
)

// Decide answers an operator. measures has one for each task in question, with no more than its Task if it has told nothing; most is their room.
// The error is a sentence for that operator.
func (c Copy) Decide(measures []Measure, most int) (changes []Change, err error) {
	switch {
	case c.Copies < 0 || c.Copies > most:
		return nil, fmt.Errorf("a task of %s has room for 1 to %d copies; most in gust.topology.copies gives more at the submit", c.Component, most)
	case c.By != "" && c.By != ByRange && c.By != ByKeys:
		return nil, fmt.Errorf("a router goes by %s or by %s", ByRange, ByKeys)
	case c.Off && (c.Copies > 0 || c.By != ""):
		return nil, errors.New("off takes neither a number of copies nor a way to route")
	}
	for _, m := range measures {
		var r Route
		if !c.Off {
			r = choose(m, cmp.Or(c.Copies, most), c.By)
		}
		if r.By != ByKeys || len(r.Keys) > 0 {
			changes = append(changes, change(m, r, "an operator asked for it"))
		}
	}
	if changes == nil {
		return nil, fmt.Errorf("in the last seconds no key had %.0f %% of the tuples of a task of %s; route by %s, or try again under load", 100*hotShare, c.Component, ByRange)
	}
	return changes, nil
}

// choose takes the way that leaves the busiest with less, unless one is asked for.
func choose(m Measure, copies int, by By) Route {
	even, hot, top := 1/float64(copies+1), 0.0, 0.0
	keys := slices.DeleteFunc(slices.Clone(m.Keys), func(k Key) bool { return k.Share < hotShare })
	for _, k := range keys {
		hot, top = hot+k.Share, max(top, k.Share)
	}
	if by == ByRange || by == "" && max(1-hot, even) >= top+(1-top)*even {
		return Route{Copies: copies, By: ByRange}
	}
	return Route{Copies: copies, By: ByKeys, Keys: keys, Keep: max(even-(1-hot), 0) / max(hot, hotShare)}
}

func change(m Measure, r Route, why string) Change {
	what := "uses no copies"
	switch r.By {
	case ByRange:
		what = fmt.Sprintf("shares hash ranges with %d of its copies", r.Copies)
	case ByKeys:
		var keys []string
		for _, k := range r.Keys {
			keys = append(keys, fmt.Sprintf("%q (%.0f %%)", k.Text, 100*k.Share))
		}
		what = fmt.Sprintf("shares the hot keys %s with %d of its copies", strings.Join(keys, ", "), r.Copies)
	}
	if m.Time != 0 {
		why += fmt.Sprintf("; it gets %.0f tuples a second, and some wait %.0f %% of the time", m.Rate, 100*m.Busy)
	}
	return Change{Task: m.Task, Route: r, Why: fmt.Sprintf("task %d %s: %s", m.Task, what, why)}
}

// Trend is what the policy remembers of one task. The zero Trend knows nothing.
type Trend struct {
	time       int64
	busy, calm int
}

// Look takes a task's latest measure, which may be the one of before, and says whether its route should change. most is its room.
func (t *Trend) Look(m Measure, now Route, most int) (Change, bool) {
	if m.Time == t.time || m.Time == 0 || now.Copies > 0 && now.Limit == 0 {
		return Change{}, false
	}
	run := func(length int, holds bool) int {
		if holds {
			return length + 1
		}
		return 0
	}
	*t = Trend{m.Time, run(t.busy, m.Busy >= tooBusy && m.Rate > 0), run(t.calm, m.Busy < tooBusy && m.Rate < now.Limit/2)}
	switch {
	case t.calm >= downAfter:
		t.calm = 0
		return change(m, Route{}, fmt.Sprintf("it has less than half of the %.0f tuples a second that were too many", now.Limit)), true
	case t.busy < upAfter:
		return Change{}, false
	}
	t.busy = 0
	next := choose(m, min(now.Copies+1, most), "")
	next.Limit = cmp.Or(now.Limit, m.Rate)
	// With no room left only a key that is clearly hot, and not known yet, is worth a change: shares near a threshold would go to and fro.
	fresh := func(k Key) bool {
		return k.Share >= 4*hotShare && !slices.ContainsFunc(now.Keys, func(old Key) bool { return old.Hash == k.Hash })
	}
	cooled := func(old Key) bool {
		return !slices.ContainsFunc(m.Keys, func(k Key) bool { return k.Hash == old.Hash })
	}
	if next.Copies == now.Copies && !slices.ContainsFunc(next.Keys, fresh) && !slices.ContainsFunc(now.Keys, cooled) {
		return Change{}, false
	}
	return change(m, next, "it does not keep up"), true
}
