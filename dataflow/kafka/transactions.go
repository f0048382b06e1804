// SPDX-License-Identifier: Apache-2.0

package kafka

// This file commits a sink's records in two phases, together with the checkpoints.
//
// Kafka has no prepare. A transaction whose records are all delivered is left open instead, and the checkpoint keeps its handle: the
// transactional ID, the producer ID, the epoch and the time at which it began. With those, any process can commit it (handles.go).
//
// The invariant is that an ID is neither written to nor initialized while a recovery could find its handle. Those are the handles of the
// last committed checkpoint and of the prepared one. The open transaction needs a third ID, so each writer has three.
//
// Initializing an ID aborts its open transaction, and Kafka offers no way to make that conditional. Each writer therefore has IDs of its
// own, with a random part, and finds what its predecessors have left open by listing the transactions (leftovers.go). Brokers before
// Kafka 3.0 cannot list them, so there the writers of a task share three IDs without that part. They also do so if the ACLs allow no
// others, as those may that were written for release 0.2.0.

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"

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
	// Release 0.2.0 wrote none of the other fields. Run is the random end of Stem, and Began is in milliseconds of the coordinator's clock.
	Run   string `json:"run,omitempty"`
	Began int64  `json:"began,omitempty"`
	Topic string `json:"topic,omitempty"`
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

	task dataflow.Task
	// stem ends with run, which is empty if the task's writers share their IDs.
	stem, run string
	// lists says that the brokers can list and describe transactions.
	lists bool
	// prepares counts the calls of Prepare.
	prepares atomic.Int64
	// clients has the initialized producer of each slot, or nil.
	clients                   [idsPerTask]*kgo.Client
	committed, prepared, open *transaction
}

func openTransactions[T any](plain *writer[T], task dataflow.Task, handle []byte) (dataflow.Writer[T], error) {
	w := &transactionalWriter[T]{writer: plain, task: task, stem: stem(plain.sink.prefix, plain.sink.topic, task)}
	if err := w.restore(handle); err != nil {
		if errors.Is(err, kerr.TransactionalIDAuthorizationFailed) {
			err = fmt.Errorf("%w; allow writes to the sink's transactional IDs, for example by a prefixed ACL for %q", err, plain.sink.prefix+"-")
		}
		return nil, errors.Join(err, w.Close())
	}
	return w, nil
}

func (w *transactionalWriter[T]) restore(handle []byte) (err error) {
	left := &leftovers{client: w.admin, report: w.report, task: w.task, topic: w.sink.topic, stems: []string{w.stem}}
	if w.lists, err = kafkaclient.Supports(w.ctx, w.admin, kmsg.ListTransactions); err != nil {
		return err
	}
	if handle != nil {
		t, err := decodeTransaction(handle)
		if err != nil {
			return err
		}
		from := provenanceOf(t, w.task, w.sink.topic)
		if err := w.commitByHandle(t, from); err != nil {
			return err
		}
		if earlier := strings.TrimSuffix(t.Stem, t.Run); from >= copied {
			left.original = earlier
		} else { // it differs if an upgrade has changed the topic or the prefix
			w.committed, left.stems = t, slices.Compact(append(left.stems, earlier))
		}
	}
	if err := w.chooseIDs(); err != nil {
		return err
	}
	if left.current = w.stem; w.run == "" {
		if err := left.abortUnlisted(w.ctx, w.committed); err != nil {
			return err
		}
	}
	if w.lists {
		if err := left.abortListed(w.ctx); err != nil {
			return err
		}
		w.background.Go(func() { left.watch(w.ctx, &w.prepares) })
	}
	_, err = w.nextTransaction() // a wrong ACL or timeout must show before the first record
	return err
}

const fixedIDsRisk = "a replaced worker that was paused can then abort a transaction of its successor, which Kafka 3.0 and a prefixed ACL prevent"

// errAborted says that a transaction has ended without a commit, although its writer had not asked for that.
var errAborted = errors.New("it was aborted before the checkpoint")

// explain adds the likely cause if a transaction with a fixed ID has been taken from its writer.
func (w *transactionalWriter[T]) explain(err error) error {
	if w.run == "" && (isGone(err) || errors.Is(err, errAborted)) {
		return fmt.Errorf("%w; the sink has fixed transactional IDs: %s", err, fixedIDsRisk)
	}
	return err
}

// chooseIDs gives the writer IDs of its own, if the brokers can list them and allow them.
func (w *transactionalWriter[T]) chooseIDs() error {
	if !w.lists {
		w.task.Log.Warn("using fixed transactional IDs, because the brokers are older than Kafka 3.0; " + fixedIDsRisk)
		return nil
	}
	shared := w.stem
	w.run = "-" + strings.ToLower(rand.Text()[:10])
	w.stem += w.run
	_, err := w.nextTransaction()
	if !errors.Is(err, kerr.TransactionalIDAuthorizationFailed) {
		return err
	}
	w.task.Log.Warn("using fixed transactional IDs, because the ACLs allow none with a random part; "+fixedIDsRisk, zap.String("prefix", shared))
	w.stem, w.run = shared, ""
	return nil
}

// initialize creates the producer of an ID, which aborts the ID's open transaction and fences its earlier producers.
func (w *transactionalWriter[T]) initialize(t *transaction) (*kgo.Client, error) {
	var client *kgo.Client
	err := kafkaclient.Retry(w.ctx, func(ctx context.Context) (err error) {
		// Each try has a new client, because a client remembers that it got no producer ID.
		if client, err = w.newProducer(kgo.TransactionalID(t.id()), kgo.TransactionTimeout(w.sink.timeout)); err != nil {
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
	return w.explain(w.writer.Write(values, times))
}

func (w *transactionalWriter[T]) Flush() error { return w.explain(w.writer.Flush()) }

// nextTransaction chooses an ID that no recovery needs, and gives it a producer.
func (w *transactionalWriter[T]) nextTransaction() (t *transaction, err error) {
	t = &transaction{Version: handleVersion, Stem: w.stem, Run: w.run, Topic: w.sink.topic}
	for w.committed != nil && w.committed.Slot == t.Slot || w.prepared != nil && w.prepared.Slot == t.Slot {
		t.Slot++
	}
	if w.clients[t.Slot] == nil {
		w.clients[t.Slot], err = w.initialize(t)
	}
	return t, err
}

func (w *transactionalWriter[T]) begin() error {
	t, err := w.nextTransaction()
	if err != nil {
		return err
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
	w.prepares.Add(1)
	t := w.open
	if t == nil {
		return nil, nil
	}
	if err := w.Flush(); err != nil {
		return nil, err
	}
	// A client that has recovered from an error with a new epoch has aborted the records before it.
	if producer, epoch, err := w.client.ProducerID(w.ctx); err != nil {
		return nil, fmt.Errorf("prepare the Kafka transaction %q: %w", t.id(), w.explain(err))
	} else if producer != t.Producer || epoch != t.Epoch {
		return nil, fmt.Errorf("prepare the Kafka transaction %q: %w", t.id(), w.explain(errAborted))
	}
	if w.lists {
		if err := t.noteBeginning(w.ctx, w.client); err != nil {
			return nil, fmt.Errorf("prepare the Kafka transaction %q: %w", t.id(), w.explain(err))
		}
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
		if err := w.commitByHandle(t, own); err != nil {
			return err
		}
	}
	w.committed, w.prepared = t, nil
	return nil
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
		if err := kafkaclient.Retry(ctx, func(ctx context.Context) error { return w.open.end(ctx, w.admin, false) }); err != nil && !isGone(err) {
			w.task.Log.Info("leaving an open transaction to the next start or to its timeout", zap.Error(err))
		}
	}
	w.client = nil
	return w.writer.Close()
}
