// SPDX-License-Identifier: Apache-2.0

// This file defines the calls and their limits.

package tap

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/thrift/extension"
)

// The defaults and limits of a tap. Taps.java, Tap.java and Json.java repeat those that apply to workers.
const (
	DefaultCount = 10
	MaxCount     = 1000
	DefaultWait  = 3 * time.Second
	MaxWait      = 30 * time.Second
	// MaxValue is the length from which a value is cut, and MaxBytes is the size from which a sample takes no more tuples.
	MaxValue = 4 << 10
	MaxBytes = 256 << 10
	// MaxOpen is the number of taps that a worker serves at once. A further one closes the oldest.
	MaxOpen = 8
	// MaxWorkers is the number of workers that one tap asks.
	MaxWorkers = 32
	// Grace is how long after the end of its wait a worker may take to answer.
	Grace = 3 * time.Second
)

// Query selects tuples.
type Query struct {
	Component string `json:"component"`
	// Stream is a stream, or an operator of a dataflow's stage. If it is "", the query takes all but the internal ones.
	Stream string `json:"stream,omitempty"`
	// The tap closes after Count tuples, or after WaitMillis.
	Count      int   `json:"count,omitempty"`
	WaitMillis int64 `json:"wait_ms,omitempty"`
}

// Wait returns WaitMillis as a duration.
func (q Query) Wait() time.Duration { return time.Duration(q.WaitMillis) * time.Millisecond }

// Complete returns the query with its defaults, or an error if it is beyond the limits.
func (q Query) Complete() (Query, error) {
	q.Count, q.WaitMillis = cmp.Or(q.Count, DefaultCount), cmp.Or(q.WaitMillis, DefaultWait.Milliseconds())
	switch {
	case q.Component == "":
		return q, errors.New("a tap needs a component")
	case q.Count < 0 || q.Count > MaxCount:
		return q, fmt.Errorf("a tap takes from 1 to %d tuples, not %d", MaxCount, q.Count)
	case q.WaitMillis < 0 || q.WaitMillis > MaxWait.Milliseconds():
		return q, fmt.Errorf("a tap waits for up to %s, not for %d ms", MaxWait, q.WaitMillis)
	}
	return q, nil
}

// Request is a client's query about a topology, which it names.
type Request struct {
	Topology string `json:"topology"`
	Query
}

// Tuple is one tuple, or one record of a dataflow.
type Tuple struct {
	// Time is when it was emitted, in milliseconds since 1970.
	Time   int64    `json:"time"`
	Task   int32    `json:"task"`
	Stream string   `json:"stream"`
	Fields []string `json:"fields"`
	// Values has one value for each field. Cut says that some are incomplete, because they were too long or too deeply nested.
	Values []json.RawMessage `json:"values"`
	Cut    bool              `json:"cut,omitempty"`
}

// Size returns about as many bytes as the tuple has in JSON.
func (t *Tuple) Size() int {
	size := 80 + len(t.Stream)
	for _, field := range t.Fields {
		size += len(field) + 3
	}
	for _, value := range t.Values {
		size += len(value) + 1
	}
	return size
}

// Sample is the answer to a Request.
type Sample struct {
	// Tuples are ordered by time.
	Tuples []Tuple `json:"tuples"`
	// Warnings say which workers were not sampled, and why a sample has no tuples or was cut short.
	Warnings []string `json:"warnings,omitempty"`
}

// Call returns the call that Nimbus answers. It fails if no worker can be sampled.
func Call() extension.Method[Request, Sample] { return extension.Bind[Request, Sample](extension.Tap) }

// Order asks a supervisor to sample one of its workers.
type Order struct {
	Query
	// Topology is a topology's id, and Node the supervisor's.
	Topology string `json:"topology"`
	Node     string `json:"node"`
	Port     int    `json:"port"`
	// Proof shows that Nimbus has authorized the order, because a supervisor's port may be open to everybody.
	Proof []byte `json:"proof"`
}

// Sign sets Proof with the key that Nimbus and the supervisors share.
func (o *Order) Sign(key []byte) { o.Proof = o.proof(key) }

// Signed reports whether the order was signed with the key.
func (o *Order) Signed(key []byte) bool { return len(key) > 0 && hmac.Equal(o.Proof, o.proof(key)) }

func (o *Order) proof(key []byte) []byte {
	h := hmac.New(sha256.New, key)
	fmt.Fprintf(h, "tap %q %q %d %q %q %d %d", o.Topology, o.Node, o.Port, o.Component, o.Stream, o.Count, o.WaitMillis)
	return h.Sum(nil)
}

// WorkerCall returns the call that supervisors answer.
func WorkerCall() extension.Method[Order, []Tuple] {
	return extension.Bind[Order, []Tuple](extension.TapWorkers)
}
