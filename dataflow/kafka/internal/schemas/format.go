// SPDX-License-Identifier: Apache-2.0

package schemas

// This file reads and writes records that begin with a zero byte and the ID of their schema, in four big-endian bytes.

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/slab"
	"github.com/gust-stream/gust/internal/kafkaclient"
)

const (
	headerBytes = 5
	// A failed request is repeated after retryAfter, and one for an ID that the registry lacks after recheckAfter.
	retryAfter, recheckAfter = time.Second, time.Minute
	// The cache is emptied when it has maxCached IDs, which only records that are not in this format can cause.
	maxCached = 10000
	// maxReferences limits the schemas to which one refers, directly or not.
	maxReferences = 1000
)

// Settings is what the options of a format have set.
type Settings struct {
	Registry kafkaclient.Registry
	Subject  string
	// LookUp says that schemas must have been registered by someone else.
	LookUp bool
}

// Decode fills *value from what follows the header.
type Decode[T any] func(data []byte, value *T, m *Memory) error

// Memory is what one goroutine keeps from record to record.
type Memory struct {
	Texts slab.Strings
	// Own belongs to the codec.
	Own any
}

// Sink is what an encoder needs of the sink that uses it.
type Sink struct {
	Calendars gotype.Calendars
}

// Codec is the part of a format that depends on the kind of schema.
type Codec[T any] struct {
	Type sr.SchemaType
	// Decoder returns the function for records of a schema. referenced has the schemas that it needs, each after those that it needs itself.
	Decoder func(schema string, referenced []string) (Decode[T], error)
	// Encoder registers the schema of T, and returns its ID and the function that appends what follows the header.
	Encoder func(subject string, registry Registrar, sink Sink) (id int, encode func(dst []byte, value *T) ([]byte, error), err error)
	// Err is a mistake in the type or in an option.
	Err error
	// Readable and Writable may be nil. They return why T cannot be carried in one direction.
	Readable, Writable func() error
}

// Format is a dataflow.Format with the further methods that package kafka looks for.
type Format[T any] struct {
	Settings
	Codec[T]

	// last spares most records the lock. Each split has its own.
	last    atomic.Pointer[entry[T]]
	mu      sync.Mutex
	entries map[address]*entry[T]
	// own is the format that writes to Subject.
	own dataflow.Format[T]
	// memories has the *Memory values for calls of Decode.
	memories sync.Pool
}

// address identifies a schema. The subject is empty if it is not known.
type address struct {
	subject string
	id      uint32
}

// entry is the result of one request for an ID. Its other fields are set when finished is, and then done is closed.
type entry[T any] struct {
	address
	finished atomic.Bool
	done     chan struct{}
	decode   Decode[T]
	err      error
	// expires is zero if the result is final. outage says that err may pass, and earlier is the outage that this request follows.
	expires time.Time
	outage  bool
	earlier error
}

// Check reports mistakes in the settings.
func (f *Format[T]) Check() error { return errors.Join(kafkaclient.CheckRegistry(f.Registry), f.Err) }

// CheckReading returns why T cannot be read. Sources look for this method.
func (f *Format[T]) CheckReading() error { return f.check(f.Readable) }

// CheckWriting returns why T cannot be written. Sinks look for this method.
func (f *Format[T]) CheckWriting() error { return f.check(f.Writable) }

func (f *Format[T]) check(direction func() error) error {
	if direction == nil || f.Err != nil {
		return nil //nolint:nilerr // Err is reported on its own.
	}
	return direction()
}

// entryOf returns nil if data has no header. It starts a request if none has a result that is still valid.
func (f *Format[T]) entryOf(data []byte, subject string, last *atomic.Pointer[entry[T]]) *entry[T] {
	if len(data) < headerBytes || data[0] != 0 {
		return nil
	}
	id := binary.BigEndian.Uint32(data[1:])
	if e := last.Load(); e != nil && e.id == id {
		return e
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	at := address{subject, id}
	e := f.entries[at]
	switch {
	case e != nil && !e.finished.Load():
	case e != nil && e.expires.IsZero():
		last.Store(e)
	case e == nil || time.Now().After(e.expires):
		next := &entry[T]{address: at, done: make(chan struct{})}
		if e != nil && e.outage {
			next.earlier = e.err
		}
		if f.entries == nil || len(f.entries) >= maxCached {
			f.entries = map[address]*entry[T]{}
		}
		e = next
		f.entries[at] = next
		go f.fetch(next) // The timeouts of its requests end it.
	}
	return e
}

func (f *Format[T]) fetch(e *entry[T]) {
	defer close(e.done)
	defer e.finished.Store(true)
	schema, referenced, err := f.download(e.address)
	switch {
	case unreachable(err):
		e.err, e.outage, e.expires = fmt.Errorf("%w: get the schema %d from the registry: %w", dataflow.ErrUnavailable, e.id, err), true, time.Now().Add(retryAfter)
	case err != nil:
		e.err, e.expires = fmt.Errorf("the registry does not know its schema %d: %w", e.id, err), time.Now().Add(recheckAfter)
	case schema.Type != f.Type:
		e.err = fmt.Errorf("its schema %d has the type %v, and not %v", e.id, schema.Type, f.Type)
	default:
		if e.decode, err = f.Decoder(schema.Schema, referenced); err != nil {
			e.err = fmt.Errorf("its schema %d: %w", e.id, err)
		}
	}
}

func (f *Format[T]) download(at address) (schema sr.Schema, referenced []string, err error) {
	if err := f.Check(); err != nil {
		return schema, nil, err
	}
	client, err := newClient(f.Registry)
	if err != nil {
		return schema, nil, err
	}
	ctx, seen := context.Background(), map[sr.SchemaReference]bool{}
	var follow func(references []sr.SchemaReference) error
	follow = func(references []sr.SchemaReference) error {
		for _, r := range references {
			if seen[r] {
				continue
			}
			if seen[r] = true; len(seen) > maxReferences {
				return fmt.Errorf("it refers to more than %d others", maxReferences)
			}
			if ContextOf(r.Subject) == "" {
				r.Subject = ContextOf(at.subject) + r.Subject
			}
			found, err := client.SchemaByVersion(sr.WithParams(ctx, sr.ShowDeleted), r.Subject, r.Version)
			if _, isAnswer := errors.AsType[*sr.ResponseError](err); isAnswer && f.Type == sr.TypeProtobuf { // Its records can be read without it, with fewer checks.
				continue
			}
			if err == nil {
				err = follow(found.References)
			}
			if err != nil {
				return err
			}
			referenced = append(referenced, found.Schema.Schema)
		}
		return nil
	}
	if schema, err = schemaByID(ctx, client, at.subject, int(at.id)); err == nil {
		err = follow(schema.References)
	}
	return schema, referenced, err
}

// Ready reports whether Decode would not wait, and would not fail for want of the registry. The error is that of the last request.
func (f *Format[T]) Ready(data []byte) (bool, error) {
	return f.entryOf(data, f.Subject, &f.last).ready()
}

func (e *entry[T]) ready() (bool, error) {
	switch {
	case e == nil:
		return true, nil
	case !e.finished.Load():
		return false, e.earlier
	case e.outage:
		return false, e.err
	}
	return true, nil
}

// Decode implements dataflow.Format.
func (f *Format[T]) Decode(data []byte, value *T) error {
	m, ok := f.memories.Get().(*Memory)
	if !ok {
		m = new(Memory)
	}
	defer f.memories.Put(m)
	return f.entryOf(data, f.Subject, &f.last).read(data, value, m)
}

// ForPartition returns a faster form of the format, for one goroutine at a time, which looks for schemas in the subject of a topic.
func (f *Format[T]) ForPartition(topic string) dataflow.Format[T] {
	return &partitionFormat[T]{Format: f, subject: cmp.Or(f.Subject, topic+"-value")}
}

type partitionFormat[T any] struct {
	*Format[T]
	subject string
	last    atomic.Pointer[entry[T]]
	memory  Memory
}

func (f *partitionFormat[T]) Ready(data []byte) (bool, error) {
	return f.entryOf(data, f.subject, &f.last).ready()
}

func (f *partitionFormat[T]) Decode(data []byte, value *T) error {
	return f.entryOf(data, f.subject, &f.last).read(data, value, &f.memory)
}

func (e *entry[T]) read(data []byte, value *T, m *Memory) error {
	if e == nil {
		return errors.New("it does not begin with the ID of a schema")
	}
	if !e.finished.Load() {
		<-e.done
	}
	if e.err != nil {
		return e.err
	}
	return e.decode(data[headerBytes:], value, m)
}

var errNoSubject = errors.New("the format needs the option Subject, except in a Kafka sink")

// ForSink returns the format for a sink other than Kafka's, which was opened with ctx. Such sinks look for this method.
func (f *Format[T]) ForSink(ctx context.Context) (dataflow.Format[T], error) {
	if f.Subject == "" {
		return nil, dataflow.Halt(errNoSubject)
	}
	return f.ForTopic(ctx, "")
}

// Append implements dataflow.Format, outside a Kafka sink.
func (f *Format[T]) Append(dst []byte, value *T) (_ []byte, err error) {
	if f.Subject == "" {
		return dst, errNoSubject
	}
	f.mu.Lock()
	if f.own == nil {
		f.own, err = f.ForTopic(context.Background(), "")
	}
	own := f.own
	if f.mu.Unlock(); err != nil {
		return dst, err
	}
	return own.Append(dst, value)
}

// ForTopic registers the schema of T, and returns the format that writes with it.
func (f *Format[T]) ForTopic(ctx context.Context, topic string) (dataflow.Format[T], error) {
	if err := f.Check(); err != nil {
		return nil, err
	}
	client, err := newClient(f.Registry)
	if err != nil {
		return nil, err
	}
	sink := Sink{Calendars: gotype.CalendarsFrom(ctx)}
	id, encode, err := f.Encoder(cmp.Or(f.Subject, topic+"-value"), newRegistrar(ctx, client, f.Type, !f.LookUp), sink)
	if err != nil {
		return nil, err
	}
	return &writing[T]{f, uint32(id), encode}, nil
}

type writing[T any] struct {
	dataflow.Format[T]
	id     uint32
	encode func([]byte, *T) ([]byte, error)
}

func (w *writing[T]) Append(dst []byte, value *T) ([]byte, error) {
	return w.encode(binary.BigEndian.AppendUint32(append(dst, 0), w.id), value)
}
