// SPDX-License-Identifier: Apache-2.0

// This file decides which jobs run side by side. The tests themselves keep to the budget of JVMs; see testbed.JVMs.

package main

import (
	"context"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	// pollEvery is how often the events of the running jobs are read.
	pollEvery = 250 * time.Millisecond
	// maxQueued is the number of jobs waiting for JVMs at which no further job with clusters starts.
	maxQueued = 2
	// maxWait ends a job that waits for JVMs which nobody returns. It limits each wait, because a job with many clusters waits often.
	maxWait = 2 * testLimit
)

// jvms counts the JVMs that a job has asked for and not yet received, and those that it holds.
type jvms struct{ wanted, held int }

func countJVMs(events string) (c jvms) {
	for line := range strings.Lines(events) {
		kind, argument, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, _ := strconv.Atoi(argument) // the other events have no number
		switch kind {
		case testbed.EventWait:
			c.wanted += n
		case testbed.EventHold:
			c.wanted, c.held = c.wanted-n, c.held+n
		case testbed.EventFree:
			c.held -= n
		}
	}
	return c
}

func (c jvms) queued() bool { return c.wanted > 0 && c.held == 0 }

// running is a job that is under way.
type running struct {
	jvms

	clusters bool
	greedy   bool
	events   string // the path of its file of events
	began    time.Time
	waited   time.Duration // for JVMs, in total
	waiting  time.Duration // for JVMs, since it last held one
	expire   context.CancelCauseFunc
}

// load counts the jobs that are under way.
type load struct {
	// clusters and computing count the active jobs of each kind, and queued counts the jobs that wait for JVMs.
	clusters, computing, queued int
	// greedy says that a greedy job runs, and allJVMs says that a job holds the whole budget of JVMs.
	greedy, allJVMs bool
}

func loadOf(under []*running) (l load) {
	for _, r := range under {
		l.greedy = l.greedy || r.greedy
		l.allJVMs = l.allJVMs || r.held >= testbed.JVMBudget
		switch {
		case r.queued():
			l.queued++
		case r.clusters:
			l.clusters++
		default:
			l.computing++
		}
	}
	return l
}

// admits reports whether a job may start, if its kind may have share of the limit.
//
// A greedy job takes the place of most computing jobs. The clusters keep their half of the limit, and so have no more competition than
// usual. On two cores, the tests of dataflow thus still start after the linter, whose build they reuse.
func (l load) admits(j job, share, limit int) bool {
	switch {
	case !j.clusters && l.greedy, !j.clusters && l.allJVMs:
		return l.computing < limit/4
	case !j.clusters:
		return l.computing < share
	case l.allJVMs, l.queued >= maxQueued:
		return false
	case l.greedy:
		return l.clusters < limit/2
	default:
		return l.clusters < share
	}
}

// pick returns the index of the job to start now, or -1. A job that waits for JVMs does not count against the limit.
//
// Tests of clusters mostly wait, and the other jobs mostly compute, so each kind gets half of the limit. A kind gets one more when no
// job of the other can start. After the last cluster, the other jobs get the whole limit, because many of them wait too.
func pick(jobs []job, under []*running, limit int) int {
	l := loadOf(under)
	if l.clusters+l.computing >= limit {
		return -1
	}
	shares := []int{limit / 2, limit/2 + 1}
	clustersRemain := l.clusters+l.queued > 0 || slices.ContainsFunc(jobs, func(j job) bool { return j.clusters })
	if !clustersRemain {
		shares = []int{limit}
	}
	for _, share := range shares {
		if i := slices.IndexFunc(jobs, func(j job) bool { return l.admits(j, share, limit) }); i >= 0 {
			return i
		}
	}
	return -1
}

// runAll runs every job, and calls ended for each in this goroutine. When ctx ends, it starts no more. A job is ended when it has run
// for the timeout, without the time that it has waited for JVMs.
func runAll(ctx context.Context, jobs []job, logs string, limit int, timeout time.Duration, ended func(result)) {
	jobs = slices.Clone(jobs)
	done := make(chan func())
	poll := time.NewTicker(pollEvery)
	defer poll.Stop()
	var under []*running
	for polled := time.Now(); len(under) > 0 || len(jobs) > 0 && ctx.Err() == nil; {
		next := pick(jobs, under, limit)
		if next < 0 || ctx.Err() != nil {
			select {
			case finish := <-done:
				finish()
			case <-poll.C:
				now := time.Now()
				for _, r := range under {
					r.update(polled, now, timeout)
				}
				polled = now
			}
			continue
		}
		j := jobs[next]
		ctx, cancel := context.WithCancelCause(ctx)
		r := &running{clusters: j.clusters, greedy: j.greedy, events: j.file(logs, ".events"), began: time.Now(), expire: cancel}
		jobs, under = slices.Delete(jobs, next, next+1), append(under, r)
		go func() {
			defer cancel(nil)
			result := j.run(ctx, logs)
			done <- func() {
				under = slices.DeleteFunc(under, func(other *running) bool { return other == r })
				result.took, result.waited = max(0, time.Since(r.began)-r.waited), r.waited
				ended(result)
			}
		}()
	}
}

func (r *running) update(last, now time.Time, timeout time.Duration) {
	events, _ := os.ReadFile(r.events) // it is missing for a moment at the start and at the end
	if r.jvms = countJVMs(string(events)); r.queued() {
		r.waited += now.Sub(last)
		r.waiting += now.Sub(last)
	} else {
		r.waiting = 0
	}
	if r.greedy {
		timeout *= 2 // Beside the clusters, it may get only half of the processors.
	}
	if now.Sub(r.began)-r.waited > timeout || r.waiting > maxWait {
		r.expire(errHangs)
	}
}
