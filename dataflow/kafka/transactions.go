// SPDX-License-Identifier: Apache-2.0

package kafka

// This file commits a sink's records in two phases, together with the checkpoints.
//
// Kafka has no prepare. A transaction whose records are all delivered is left open instead, and the checkpoint keeps its handle: the
// transactional ID, the producer ID and the epoch. With those, any process can commit it by an EndTxn request, and Kafka accepts that request
// again for as long as nothing else has happened under the ID. Initializing a producer aborts the ID's open transaction and raises the epoch.
//
// The invariant is that an ID is neither written to nor initialized while a recovery could find its handle. Those are the handles of the
// last committed checkpoint and of the prepared one. The open transaction needs a third ID, so each task has three.
//
//   - After a crash while writing, or after Prepare if the checkpoint is dropped, Open gets the older handle. It commits that again, and
//     initializes the two other IDs, which aborts their transactions and fences the old process.
//   - After a crash between the checkpoint's commit and Commit, Open gets the new handle, and commits it for the first time.
//   - Open leaves the handle's own ID alone until a later checkpoint is committed, so that a second recovery can repeat the first.
//
// Therefore a refusal always means that something else has ended the transaction, or that Kafka has forgotten it, and the job halts.

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

const (
	handleVersion = 1
	idsPerTask    = 3
	// abortLimit is how long Close tries to abort the open transaction.
	abortLimit = time.Second
)

// transaction is a handle. Its transactional ID consists of Stem and Slot.
type transaction struct {
	Version  int    `json:"version"`
	Stem     string `json:"stem"`
	Slot     int    `json:"slot"`
	Producer int64  `json:"producer"`
	Epoch    int16  `json:"epoch"`
}

func (t *transaction) id() string { return fmt.Sprintf("%s-%d", t.Stem, t.Slot) }

func decodeTransaction(handle []byte) (*transaction, error) {
	t := new(transaction)
	if json.Unmarshal(handle, t) != nil || t.Version != handleVersion || t.Stem == "" || t.Slot < 0 || t.Slot >= idsPerTask {
		return nil, dataflow.Halt(errors.New("the Kafka transaction in the checkpoint is damaged, or was written by a newer version of gust"))
	}
	return t, nil
}

// stem returns the common beginning of a task's transactional IDs. It has no random part, so that a job that crashes before its first
// checkpoint aborts what it has left open. The hash distinguishes jobs of the same name, and names that differ only in where their hyphens are.
func stem(prefix, topic string, task dataflow.Task) string {
	hash := sha256.Sum256(fmt.Appendf(nil, "%q%q%q%s", task.Dataflow, task.Operator, topic, task.JobID))
	return fmt.Sprintf("%s-%.100s-%.100s-%x-%d", prefix, task.Dataflow, task.Operator, hash[:6], task.Index)
}

type transactionalWriter[T any] struct {
	// The writer's client is that of the open transaction, or nil.
	*writer[T]

	log  *zap.Logger
	stem string
	// clients has the initialized producer of each slot, or nil.
	clients                   [idsPerTask]*kgo.Client
	committed, prepared, open *transaction
}

func openTransactions[T any](plain *writer[T], task dataflow.Task, handle []byte) (_ dataflow.Writer[T], err error) {
	w := &transactionalWriter[T]{writer: plain, log: task.Log, stem: stem(plain.sink.prefix, plain.sink.topic, task)}
	stems := []string{w.stem}
	if handle != nil {
		if w.committed, err = decodeTransaction(handle); err != nil {
			return nil, err
		}
		if err := w.commitByHandle(w.committed); err != nil {
			return nil, err
		}
		if w.committed.Stem != w.stem { // an upgrade has changed the topic or the prefix
			stems = append(stems, w.committed.Stem)
		}
	}
	var group errgroup.Group
	for _, stem := range stems {
		for slot := range idsPerTask {
			t := &transaction{Stem: stem, Slot: slot}
			if w.committed != nil && t.id() == w.committed.id() {
				continue
			}
			group.Go(func() error {
				client, err := w.initialize(t)
				if stem == w.stem {
					w.clients[slot] = client
				} else if err == nil {
					client.Close()
				}
				return err
			})
		}
	}
	if err := group.Wait(); err != nil {
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

// initialize creates the producer of an ID, which aborts the ID's open transaction and fences its earlier producers.
func (w *transactionalWriter[T]) initialize(t *transaction) (*kgo.Client, error) {
	var client *kgo.Client
	err := kafkaclient.Retry(w.ctx, func(ctx context.Context) (err error) {
		// Each try has a new client, because a client remembers that it got no producer ID.
		if client, err = w.sink.newClient(kgo.TransactionalID(t.id()), kgo.TransactionTimeout(w.sink.timeout)); err != nil {
			return err
		}
		if _, _, err = client.ProducerID(ctx); err != nil {
			client.Close()
		}
		return err
	})
	switch {
	case errors.Is(err, kerr.InvalidTransactionTimeout):
		return nil, dataflow.Halt(fmt.Errorf("the brokers do not allow a transaction timeout of %v; "+
			"raise their transaction.max.timeout.ms, or set kafka.TransactionTimeout: %w", w.sink.timeout, err))
	case err != nil:
		return nil, fmt.Errorf("initialize the transactional ID %q: %w", t.id(), err)
	}
	return client, nil
}

func (w *transactionalWriter[T]) Write(values []T, times []int64) error {
	if len(values) == 0 {
		return nil
	}
	if w.open == nil {
		if err := w.begin(); err != nil {
			return err
		}
	}
	return w.writer.Write(values, times)
}

// begin opens a transaction under an ID that no recovery needs.
func (w *transactionalWriter[T]) begin() (err error) {
	t := &transaction{Version: handleVersion, Stem: w.stem}
	for w.committed != nil && w.committed.Slot == t.Slot || w.prepared != nil && w.prepared.Slot == t.Slot {
		t.Slot++
	}
	if w.clients[t.Slot] == nil {
		if w.clients[t.Slot], err = w.initialize(t); err != nil {
			return err
		}
	}
	client := w.clients[t.Slot]
	if err = client.BeginTransaction(); err == nil {
		t.Producer, t.Epoch, err = client.ProducerID(w.ctx)
	}
	if err != nil {
		return fmt.Errorf("begin the Kafka transaction %q: %w", t.id(), err)
	}
	w.open, w.client = t, client
	return nil
}

func (w *transactionalWriter[T]) Prepare(int64) ([]byte, error) {
	t := w.open
	if t == nil {
		return nil, nil
	}
	if err := w.Flush(); err != nil {
		return nil, err
	}
	// A client that has recovered from an error with a new epoch has aborted the records before it.
	if producer, epoch, err := w.client.ProducerID(w.ctx); err != nil {
		return nil, fmt.Errorf("prepare the Kafka transaction %q: %w", t.id(), err)
	} else if producer != t.Producer || epoch != t.Epoch {
		return nil, fmt.Errorf("the Kafka transaction %q was aborted before the checkpoint", t.id())
	}
	w.prepared, w.open, w.client = t, nil, nil
	return json.Marshal(t)
}

func (w *transactionalWriter[T]) Commit([]byte) error {
	t := w.prepared
	if t == nil {
		return nil
	}
	// The producer itself commits if it can, because it then learns its next epoch and can be used again. After an error it would abort.
	if client := w.clients[t.Slot]; client.EndTransaction(w.ctx, kgo.TryCommit) != nil {
		client.Close()
		w.clients[t.Slot] = nil
		if err := w.commitByHandle(t); err != nil {
			return err
		}
	}
	w.committed, w.prepared = t, nil
	return nil
}

// commitByHandle commits a transaction without its producer. It succeeds if the transaction is committed already.
//
// From version 5 on (Kafka 4, KIP-890), EndTxn raises the epoch, and so the brokers recognize a repeated request only if it is on the same
// side of that version as the first. The handle cannot say which was used, so both are tried. Neither can end another transaction, because
// the ID has had no other.
func (w *transactionalWriter[T]) commitByHandle(t *transaction) error {
	err := w.end(w.ctx, t, true)
	if isGone(err) {
		versions := kversion.Stable()
		versions.SetMaxKeyVersion(int16(kmsg.EndTxn), 4)
		err = w.end(w.ctx, t, true, kgo.MaxVersions(versions))
	}
	switch {
	case err == nil:
		return nil
	case !isGone(err):
		return fmt.Errorf("commit the Kafka transaction %q: %w", t.id(), err)
	case errors.Is(err, kerr.InvalidProducerIDMapping):
		err = fmt.Errorf("the brokers no longer know the transaction %q of the last checkpoint, so its records may be missing from the topic; "+
			"the job was stopped for longer than transactional.id.expiration.ms, or this is another Kafka cluster (%w)", t.id(), err)
	default:
		err = fmt.Errorf("the Kafka transaction %q of the last checkpoint has expired, so its records may be missing from the topic; "+
			"it was not committed within the transaction timeout of %v, or another job uses the same ID (%w)", t.id(), w.sink.timeout, err)
	}
	if w.sink.skipExpired {
		w.log.Warn("skipping a transaction that cannot be committed", zap.Error(err))
		return nil
	}
	return dataflow.Halt(fmt.Errorf("%w; to continue nevertheless, add the option kafka.SkipExpired", err))
}

// isGone reports whether the answer to EndTxn says that the transaction is no longer the ID's current one.
func isGone(err error) bool {
	return errors.Is(err, kerr.InvalidTxnState) || errors.Is(err, kerr.ProducerFenced) || errors.Is(err, kerr.InvalidProducerEpoch) ||
		errors.Is(err, kerr.InvalidProducerIDMapping) || errors.Is(err, kerr.TransactionAbortable)
}

// end sends EndTxn from a client that is no producer, and so initializes nothing.
func (w *transactionalWriter[T]) end(ctx context.Context, t *transaction, commit bool, options ...kgo.Opt) error {
	client, err := kafkaclient.New(w.sink.cluster, options...)
	if err != nil {
		return err
	}
	defer client.Close()
	request := kmsg.NewPtrEndTxnRequest()
	request.TransactionalID, request.ProducerID, request.ProducerEpoch, request.Commit = t.id(), t.Producer, t.Epoch, commit
	return kafkaclient.Retry(ctx, func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, client)
		if err != nil {
			return err
		}
		return kerr.ErrorForCode(response.ErrorCode)
	})
}

// Close aborts the open transaction, which no checkpoint has. Otherwise it would hold back the topic's consumers until it times out.
func (w *transactionalWriter[T]) Close() error {
	for _, client := range w.clients {
		if client != nil {
			client.Close()
		}
	}
	if w.open != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(w.ctx), abortLimit)
		defer cancel()
		if err := w.end(ctx, w.open, false); err != nil && !isGone(err) {
			w.log.Info("leaving an open transaction to the next start or to its timeout", zap.Error(err))
		}
	}
	return nil
}
