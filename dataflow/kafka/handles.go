// SPDX-License-Identifier: Apache-2.0

package kafka

// This file commits the transaction of a handle without its producer.
//
// The handle in an export is outdated as soon as the job goes on. Unless transaction.version is 2, later transactions of its ID have the
// same epoch, and EndTxn would commit one of those. The coordinator is therefore asked first, and the time of beginning identifies the
// transaction. A later one proves the commit, because a writer uses an ID again only after that.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

// ongoing is Kafka's name for the state of an open transaction.
const ongoing = "Ongoing"

// abandonedAfter is the age from which an open transaction that cannot be identified is taken for that of a job which has ended.
const abandonedAfter = 30 * time.Second

// provenance says where a handle comes from.
type provenance int

const (
	own      provenance = iota // the job's last checkpoint
	restored                   // an earlier checkpoint of the job
	copied                     // a checkpoint of a job with the same name, which may be running
	renamed                    // the same with another name
	diverted                   // a checkpoint of another job with another topic
)

func provenanceOf(t *transaction, task dataflow.Task, topic string) provenance {
	named := strings.Contains(t.Stem, fmt.Sprintf("-%.100s-%.100s-", task.Dataflow, task.Operator))
	switch {
	case (task.Copied || !named) && t.Topic != "" && t.Topic != topic:
		return diverted
	case !named:
		return renamed
	case task.Copied:
		return copied
	case task.Restored:
		return restored
	}
	return own
}

// fate is what has become of a handle's transaction.
type fate int

const (
	unclear fate = iota
	pending
	published
	aborted
	forgotten
	foreign // it may be open, but in the topic of the job of which this one is a copy
)

type description = kmsg.DescribeTransactionsResponseTransactionState

// describe returns the latest transaction of an ID, or nil if the brokers do not know the ID.
func describe(ctx context.Context, client *kgo.Client, id string) (*description, error) {
	response, err := (&kmsg.DescribeTransactionsRequest{TransactionalIDs: []string{id}}).RequestWith(ctx, client)
	switch {
	case err != nil:
		return nil, err
	case len(response.TransactionStates) != 1:
		return nil, errors.New("the brokers left out the transaction")
	case response.TransactionStates[0].ErrorCode == kerr.TransactionalIDNotFound.Code:
		return nil, nil
	}
	return &response.TransactionStates[0], kerr.ErrorForCode(response.TransactionStates[0].ErrorCode)
}

// noteBeginning sets Began. It also notices a transaction that has timed out, while a rollback can still repeat its records.
func (t *transaction) noteBeginning(ctx context.Context, client *kgo.Client) error {
	return kafkaclient.Retry(ctx, func(ctx context.Context) error {
		d, err := describe(ctx, client, t.id())
		if err != nil {
			return err
		}
		if t.judge(d, own) != pending {
			return fmt.Errorf("it was aborted before the checkpoint: %w", kerr.InvalidTxnState)
		}
		t.Began = d.StartTimestamp
		return nil
	})
}

// judge compares a handle with the latest transaction of its ID.
func (t *transaction) judge(d *description, from provenance) fate {
	if d == nil {
		return forgotten
	}
	dated := t.Began != 0
	switch {
	case dated && d.StartTimestamp > t.Began:
		return published
	case dated && d.StartTimestamp < t.Began:
		return unclear
	case strings.HasSuffix(d.State, "Commit"):
		return published
	case d.State == ongoing && d.ProducerID == t.Producer && d.ProducerEpoch == t.Epoch && (dated || from < renamed):
		return pending
	case dated:
		return aborted
	}
	return unclear
}

// settle commits the transaction if it is pending.
func (w *transactionalWriter[T]) settle(ctx context.Context, t *transaction, from provenance) (fate, error) {
	if !w.lists {
		return w.settleUnseen(ctx, t, from)
	}
	d, err := describe(ctx, w.admin, t.id())
	if from >= copied && kafkaclient.Refused(err) { // the ACLs of a copy need not cover the original's IDs
		return unclear, nil
	}
	if f := t.judge(d, from); err != nil || f != pending {
		return f, err
	}
	unidentified := t.Began == 0 && from != own
	switch {
	case unidentified && from >= copied && !writesTo(d, w.sink.topic):
		return foreign, nil
	case unidentified && time.Since(time.UnixMilli(d.StartTimestamp)) < abandonedAfter:
		return pending, errors.New("the job from which the checkpoint comes may still be writing to it")
	}
	switch err = t.end(ctx, w.admin, true); {
	case isGone(err):
		err = errors.New("it has ended meanwhile") // the next try finds out how
	case err == nil && unidentified:
		// An abort could lose the checkpoint's records, while a later transaction has only records that the job writes again anyway.
		w.report(fmt.Errorf("the restored checkpoint does not say when its transaction %q began, so the open one of %s was committed; "+
			"if that is a later one, its records will be in the topic twice, like all that followed the export",
			t.id(), time.UnixMilli(d.StartTimestamp).UTC().Format(time.RFC3339)))
	}
	return published, err
}

func writesTo(d *description, topic string) bool {
	return slices.ContainsFunc(d.Topics, func(t kmsg.DescribeTransactionsResponseTransactionStateTopic) bool { return t.Topic == topic })
}

// settleUnseen is settle for brokers that cannot describe a transaction. They accept a repeated commit until the ID is used again.
func (w *transactionalWriter[T]) settleUnseen(ctx context.Context, t *transaction, from provenance) (fate, error) {
	if from != own {
		return unclear, nil
	}
	switch err := t.end(ctx, w.admin, true); {
	case errors.Is(err, kerr.InvalidProducerIDMapping):
		return forgotten, nil
	case isGone(err):
		return aborted, nil
	default:
		return published, err
	}
}

// commitByHandle commits a transaction, and succeeds if that has been done already.
func (w *transactionalWriter[T]) commitByHandle(t *transaction, from provenance) error {
	if from == diverted {
		return nil
	}
	var f fate
	err := kafkaclient.Retry(w.ctx, func(ctx context.Context) (err error) {
		f, err = w.settle(ctx, t, from)
		return err
	})
	switch {
	case err != nil:
		return fmt.Errorf("commit the Kafka transaction %q: %w", t.id(), err)
	case f == published, f == foreign:
		return nil
	case f != aborted && from != own:
		w.report(fmt.Errorf("the brokers cannot confirm the commit of the transaction %q of the restored checkpoint; "+
			"its records are missing only if the exported job failed at that checkpoint and never ran again", t.id()))
		return nil
	case f == forgotten:
		err = fmt.Errorf("the brokers no longer know the transaction %q of the last checkpoint, so its records may be missing from the topic; "+
			"the job was stopped for longer than transactional.id.expiration.ms, or this is another Kafka cluster", t.id())
	default:
		err = fmt.Errorf("the Kafka transaction %q of the last checkpoint has expired, so its records may be missing from the topic; "+
			"it was not committed within the transaction timeout of %v, or another process has aborted it", t.id(), w.sink.timeout)
		if t.Run == "" {
			err = fmt.Errorf("%w; it has a fixed transactional ID: %s", err, fixedIDsRisk)
		}
	}
	if w.sink.skipExpired {
		w.report(err)
		return nil
	}
	return dataflow.Halt(fmt.Errorf("%w; to continue nevertheless, add the option kafka.SkipExpired", err))
}

// isGone reports whether the answer to EndTxn says that the transaction is no longer the ID's current one.
func isGone(err error) bool {
	return errors.Is(err, kerr.InvalidTxnState) || errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) ||
		errors.Is(err, kerr.InvalidProducerIDMapping) || errors.Is(err, kerr.TransactionAbortable)
}

func (t *transaction) end(ctx context.Context, client *kgo.Client, commit bool) error {
	request := &kmsg.EndTxnRequest{TransactionalID: t.id(), ProducerID: t.Producer, ProducerEpoch: t.Epoch, Commit: commit}
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.ErrorCode)
}
