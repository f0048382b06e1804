// SPDX-License-Identifier: Apache-2.0

package kafka

// This file aborts the transactions that a task's earlier writers have left open, because they hold back the topic's consumers.
//
// A writer lists the open transactions, then proves that it still has the task, and only then aborts those on its list. A successor
// begins after that proof and has other IDs, so no pause at any point lets a writer abort a successor's transaction. The proof is
// Task.Confirm at the start, and later a committed checkpoint.

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// The pause between two searches doubles from firstSearch to maxSearch. They find what an unreachable coordinator has hidden from the
	// first one, and what a replaced process has begun since.
	firstSearch, maxSearch = time.Second, 30 * time.Second
	listLimit              = 3 * time.Second
	// blockingAfter is how long another job's transaction may stay open after the start before it is reported.
	blockingAfter = 10 * time.Second
)

type leftovers struct {
	client *kgo.Client
	report func(error)
	task   dataflow.Task
	topic  string
	// stems begin the task's IDs, and current those of this writer. original is the stem of the job of which this one is a copy, or "".
	stems             []string
	current, original string
	// foreign has the beginnings of the transactions that related jobs had open in the topic at the start, by ID.
	foreign map[string]int64
}

// covers reports whether an ID has a stem, or is that of a task which no longer exists and whose index leads to this one.
func (l *leftovers) covers(stem, id string) bool {
	rest, ok := strings.CutPrefix(id, strings.TrimRight(stem, "0123456789"))
	number, _, _ := strings.Cut(rest, "-")
	index, err := strconv.Atoi(number)
	return ok && err == nil && index%max(l.task.Count, 1) == l.task.Index
}

// list returns the IDs that have an open transaction, as far as their coordinators answer.
func (l *leftovers) list(ctx context.Context) (mine, related []string) {
	ctx, cancel := context.WithTimeout(ctx, listLimit)
	defer cancel()
	request := kmsg.NewPtrListTransactionsRequest()
	request.StateFilters = []string{ongoing}
	for _, shard := range l.client.RequestSharded(ctx, request) {
		response, ok := shard.Resp.(*kmsg.ListTransactionsResponse)
		if !ok || shard.Err != nil {
			continue
		}
		for _, t := range response.TransactionStates {
			switch id := t.TransactionalID; {
			case strings.TrimRight(id, "0123456789") == l.current+"-":
			case slices.ContainsFunc(l.stems, func(stem string) bool { return l.covers(stem, id) }):
				mine = append(mine, id)
			case l.original != "" && l.covers(l.original, id), l.task.Index == 0 && strings.Contains(id, fmt.Sprintf("-%.100s-", l.task.Dataflow)):
				related = append(related, id)
			}
		}
	}
	return mine, related
}

func (l *leftovers) confirm() error {
	if l.task.Confirm == nil {
		return nil
	}
	return l.task.Confirm()
}

// abortListed is the first search.
func (l *leftovers) abortListed(ctx context.Context) error {
	mine, related := l.list(ctx)
	l.foreign = map[string]int64{}
	for _, id := range related {
		if d := l.openInTopic(ctx, id); d != nil {
			l.foreign[id] = d.StartTimestamp
		}
	}
	if mine == nil {
		return nil
	}
	if err := l.confirm(); err != nil {
		return err
	}
	return abortEach(ctx, mine, l.abort)
}

// abortUnlisted initializes all shared IDs of the task but that of keep, which may be nil.
func (l *leftovers) abortUnlisted(ctx context.Context, keep *transaction) error {
	var ids []string
	for _, stem := range l.stems {
		for slot := range idsPerTask {
			if id := (&transaction{Stem: stem, Slot: slot}).id(); keep == nil || id != keep.id() {
				ids = append(ids, id)
			}
		}
	}
	if err := l.confirm(); err != nil {
		return err
	}
	return abortEach(ctx, ids, l.fence)
}

func abortEach(ctx context.Context, ids []string, try func(context.Context, string) error) error {
	for _, id := range ids {
		if err := kafkaclient.Retry(ctx, func(ctx context.Context) error { return try(ctx, id) }); err != nil {
			return fmt.Errorf("abort the Kafka transaction %q: %w", id, err)
		}
	}
	return nil
}

// abort succeeds once the ID's transaction has ended. It does not initialize the ID again after that, because the coordinator would
// forget when the transaction began, which the restore of an export needs to know.
func (l *leftovers) abort(ctx context.Context, id string) error {
	switch d, err := describe(ctx, l.client, id); {
	case err != nil || d == nil:
		return err
	case d.State == ongoing:
		return l.fence(ctx, id)
	case strings.HasPrefix(d.State, "Prepare"):
		return kerr.ConcurrentTransactions
	}
	return nil
}

// fence initializes an ID. If that has to abort a transaction, the answer is CONCURRENT_TRANSACTIONS.
func (l *leftovers) fence(ctx context.Context, id string) error {
	request := kmsg.NewPtrInitProducerIDRequest()
	request.TransactionalID, request.TransactionTimeoutMillis = &id, 1000
	response, err := request.RequestWith(ctx, l.client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}

// watch repeats the search until ctx ends. prepares counts the writer's checkpoints, each of which is committed before the next.
func (l *leftovers) watch(ctx context.Context, prepares *atomic.Int64) {
	for n, began := 0, time.Now(); clock.Wait(ctx, backoff.Delay(firstSearch, maxSearch, n)) == nil; n++ {
		if time.Since(began) >= blockingAfter {
			l.reportForeign(ctx)
		}
		mine, _ := l.list(ctx)
		for proof := prepares.Load() + 2; mine != nil && prepares.Load() < proof; {
			if clock.Wait(ctx, 100*time.Millisecond) != nil {
				return
			}
		}
		if err := abortEach(ctx, mine, l.abort); err != nil && ctx.Err() == nil {
			l.report(err)
		}
	}
}

// openInTopic returns the ID's transaction if that is known to be open and to have records in the sink's topic.
func (l *leftovers) openInTopic(ctx context.Context, id string) *description {
	if d, err := describe(ctx, l.client, id); err == nil && d != nil && d.State == ongoing && writesTo(d, l.topic) {
		return d
	}
	return nil
}

// reportForeign names the transactions that stay open, but that another job may yet commit.
func (l *leftovers) reportForeign(ctx context.Context) {
	for id, began := range l.foreign {
		d := l.openInTopic(ctx, id)
		if d == nil || d.StartTimestamp != began {
			delete(l.foreign, id)
			continue
		}
		l.report(fmt.Errorf("the open transaction %q of another job or sink holds back the consumers of the Kafka topic %q, at most until %s; "+
			"run that job again, or if it is gone, end the transaction with kafka-transactions.sh",
			id, l.topic, time.UnixMilli(began+int64(d.TimeoutMillis)).UTC().Format(time.RFC3339)))
	}
}
