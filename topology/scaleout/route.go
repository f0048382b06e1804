// SPDX-License-Identifier: Apache-2.0

// This file defines measures and routes, and chooses the route for an operator's request.

package scaleout

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/extension"
)

// By is the mode in which a router divides a task's tuples.
type By string

// The routing modes.
const (
	// ByRange gives the task and each helper instance an equal range of key hashes. Tuples without a key go round-robin.
	ByRange By = "range"
	// ByKeys distributes the tuples of hot keys round-robin, and leaves all others to the task.
	ByKeys By = "keys"
)

// Key is a value of the fields by which a fields grouping routes a tuple.
type Key struct {
	// Hash identifies the key to a router, and Text shows it to people.
	Hash uint32 `json:"hash"`
	Text string `json:"text"`
	// Share is a lower bound on the key's fraction of the task's tuples.
	Share float64 `json:"share"`
}

// Measure is the load that a task with helper instances has seen in the last few seconds.
type Measure struct {
	Task int32 `json:"task"`
	// Time is the end of the interval, in milliseconds since 1970.
	Time int64 `json:"time"`
	// Rate is the number of tuples per second, including those sent to helper instances.
	Rate float64 `json:"rate"`
	// Busy is the fraction of time in which tuples waited for the task or a helper, excluding waits for downstream tasks.
	Busy float64 `json:"busy"`
	// Keys are the most frequent keys, in descending order.
	Keys []Key `json:"keys,omitempty"`
}

// Route configures a task's router. The zero Route uses no helper instance.
type Route struct {
	// Copies is the number of helper instances in use.
	Copies int `json:"copies"`
	By     By  `json:"by,omitempty"`
	// Keys are the hot keys, and Keep is the fraction of their tuples that stays with the task.
	Keys []Key   `json:"keys,omitempty"`
	Keep float64 `json:"keep,omitempty"`
	// Limit is the Rate at which the policy first found the task overloaded. It is 0 in a route that an operator has set, and the
	// policy does not change such a route.
	Limit float64 `json:"limit,omitempty"`
}

// Routes holds the routes of a topology in one site, by task id.
type Routes map[int32]Route

// Change is a new route for a task. Why explains it to the operator.
type Change struct {
	Task  int32  `json:"task"`
	Route Route  `json:"route"`
	Why   string `json:"why"`
}

// Request is an operator's request to scale a bolt out, or back in, with "gust copy".
type Request struct {
	Topology  string `json:"topology"`
	Component string `json:"component"`
	// Task selects one task. Zero selects all tasks of the component.
	Task int32 `json:"task,omitempty"`
	// Copies is the number of helper instances, or 0 for the maximum. An empty By selects the mode that balances better.
	Copies int `json:"copies,omitempty"`
	By     By  `json:"by,omitempty"`
	// Off stops the use of helper instances.
	Off    bool `json:"off,omitempty"`
	DryRun bool `json:"dry_run,omitempty"`
}

// Call asks Nimbus to carry out a Request.
func Call() extension.Method[Request, []Change] {
	return extension.Bind[Request, []Change](extension.ScaleOut)
}

const (
	// hotShare is the fraction of a task's tuples from which a key counts as hot.
	hotShare = 0.05
	// The policy adds a helper after upAfter consecutive measures with a Busy of at least tooBusy. It removes all helpers after
	// downAfter consecutive measures with less than half of the route's Limit.
	tooBusy   = 0.8
	upAfter   = 3
	downAfter = 15
)

// Decide returns the routes that fulfil the request. measures has an entry for each selected task, in which only Task is set if the task
// has reported nothing. maxHelpers is the number of helper instances that each task has. The error is written for the operator.
func (c Request) Decide(measures []Measure, maxHelpers int) (changes []Change, err error) {
	switch {
	case c.Copies < 0 || c.Copies > maxHelpers:
		return nil, fmt.Errorf("a task of %s has room for 1 to %d helper instances; for more, raise \"most\" in gust.topology.copies and resubmit", c.Component, maxHelpers)
	case c.By != "" && c.By != ByRange && c.By != ByKeys:
		return nil, fmt.Errorf("tuples can be routed only by %s or by %s", ByRange, ByKeys)
	case c.Off && (c.Copies > 0 || c.By != ""):
		return nil, errors.New("off takes neither a number of helper instances nor a routing mode")
	}
	for _, m := range measures {
		var r Route
		if !c.Off {
			r = choose(m, cmp.Or(c.Copies, maxHelpers), c.By)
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

// choose returns a route in the given mode. If by is empty, it takes the mode that leaves the busiest instance with less load.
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
	what := "uses no helper instances"
	switch r.By {
	case ByRange:
		what = fmt.Sprintf("shares hash ranges with %d of its helper instances", r.Copies)
	case ByKeys:
		what = fmt.Sprintf("shares %s with %d of its helper instances", nameKeys(r.Keys), r.Copies)
	}
	if m.Time != 0 {
		why += fmt.Sprintf("; it gets %.0f tuples a second, and some wait %.0f %% of the time", m.Rate, 100*m.Busy)
	}
	return Change{Task: m.Task, Route: r, Why: fmt.Sprintf("task %d %s: %s", m.Task, what, why)}
}

func nameKeys(keys []Key) string {
	var texts []string
	for _, k := range keys {
		texts = append(texts, fmt.Sprintf("%q (%.0f %%)", k.Text, 100*k.Share))
	}
	return "the hot keys " + strings.Join(texts, ", ")
}

// WithoutValues returns Why for those who may not see tuples. It has only the number and the share of the hot keys.
func (c Change) WithoutValues() string {
	share := 0.0
	for _, k := range c.Route.Keys {
		share += k.Share
	}
	return strings.Replace(c.Why, nameKeys(c.Route.Keys), fmt.Sprintf("its hot keys (%d, with %.0f %% of its tuples)", len(c.Route.Keys), 100*share), 1)
}
