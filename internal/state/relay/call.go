// SPDX-License-Identifier: Apache-2.0

// This file defines requests, answers and operations.

package relay

import (
	"bytes"
	"compress/flate"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// MaxBody limits the binary data of one answer.
	MaxBody = extension.MaxBody
	// MaxRequestBody limits that of one request.
	MaxRequestBody = extension.MaxRequestBody
	// maxHead limits the JSON of one request or answer. Above maxPlainHead it is deflated, so that a list of many tasks fits a frame.
	maxHead      = 16 << 20
	maxPlainHead = 64 << 10
)

// The first byte of a head says how its JSON is encoded.
const (
	plainHead    = 0
	deflatedHead = 1
)

// Scope names the states of one topology. In a client's request, an empty Owner stands for the owner of the running topology, or else
// for the caller.
type Scope struct {
	Topology string `json:"topology"`
	Owner    string `json:"owner"`
}

// Name returns the name of one of the scope's states.
func (s Scope) Name(component string, task int32) stateapi.Name {
	return stateapi.Name{Topology: s.Topology, Owner: s.Owner, Component: component, Task: task}
}

// Has reports whether a state belongs to the scope.
func (s Scope) Has(n stateapi.Name) bool { return n.Topology == s.Topology && n.Owner == s.Owner }

// Task names a state within a scope.
type Task struct {
	Component string `json:"component"`
	Index     int32  `json:"index"`
}

// TaskOf returns the part of a name that identifies a state within its scope.
func TaskOf(n stateapi.Name) Task { return Task{n.Component, n.Task} }

func (t Task) String() string { return fmt.Sprintf("task %d of %s", t.Index, t.Component) }

// Request is one call.
type Request struct {
	Scope
	Op string `json:"op"`
	// Node is the id of the supervisor that is to answer, or "" for Nimbus.
	Node string          `json:"node,omitempty"`
	Args json.RawMessage `json:"args"`
	// Site asks the Nimbus of a dataflow's home to pass the request on to that site, where it arrives with From. sites.go describes the path.
	Site string  `json:"site,omitempty"`
	From *Origin `json:"from,omitempty"`
	// Internal is set if Nimbus makes the request on its own behalf. Proof is Nimbus's signature.
	Internal bool   `json:"internal,omitempty"`
	Proof    []byte `json:"proof,omitempty"`

	// Changes selects the Thrift call that is audited one by one.
	Changes bool   `json:"-"`
	Body    []byte `json:"-"`
	// Dst is the buffer to which the answer's body may be appended.
	Dst []byte `json:"-"`
}

// Sign marks a request as authorized by Nimbus. The signature does not cover the body, which only the transport protects.
func (r *Request) Sign(key []byte) { r.Proof = r.proof(key) }

// Signed reports whether the request was signed with the key.
func (r *Request) Signed(key []byte) bool { return len(key) > 0 && hmac.Equal(r.Proof, r.proof(key)) }

func (r *Request) proof(key []byte) []byte {
	h := hmac.New(sha256.New, key)
	fmt.Fprintf(h, "state call %q %q %q %q %t %t %s", r.Topology, r.Owner, r.Op, r.Node, r.Internal, r.Changes, r.Args)
	return h.Sum(nil)
}

// Answer is the result of a call.
type Answer struct {
	Result json.RawMessage
	Body   []byte
}

// Caller makes or answers calls.
type Caller interface {
	Call(ctx context.Context, r *Request) (*Answer, error)
}

// Op is an operation with the argument type Q and the result type A.
type Op[Q, A any] struct {
	Name string
	// Changes is set if the audit log should have each call.
	Changes bool
	// Internal is set if only Nimbus may ask for it.
	Internal bool
}

// Ask calls the operation on the supervisor node, or on Nimbus if node is "".
func (o Op[Q, A]) Ask(ctx context.Context, c Caller, scope Scope, node string, q Q) (A, error) {
	result, _, err := o.Exchange(ctx, c, scope, node, q, nil, nil)
	return result, err
}

// Exchange is like Ask, but also sends body, and appends the answer's body to dst.
func (o Op[Q, A]) Exchange(ctx context.Context, c Caller, scope Scope, node string, q Q, body, dst []byte) (result A, _ []byte, _ error) {
	args, err := json.Marshal(q)
	if err != nil {
		return result, nil, fmt.Errorf("encode the request %s: %w", o.Name, err)
	}
	answer, err := c.Call(ctx, &Request{Scope: scope, Op: o.Name, Node: node, Args: args, Changes: o.Changes, Body: body, Dst: dst})
	if err != nil {
		return result, nil, err
	}
	if err := json.Unmarshal(answer.Result, &result); err != nil {
		return result, nil, fmt.Errorf("read the answer to %s: %w", o.Name, err)
	}
	return result, answer.Body, nil
}

// Handle registers the handler of the operation.
func (o Op[Q, A]) Handle(m *Mux, do func(context.Context, Scope, Q) (A, error)) {
	o.HandleBody(m, func(ctx context.Context, scope Scope, q Q, _ []byte) (A, []byte, error) {
		result, err := do(ctx, scope, q)
		return result, nil, err
	})
}

// HandleBody registers a handler that receives or returns binary data. The request's body is valid only during the call.
func (o Op[Q, A]) HandleBody(m *Mux, do func(ctx context.Context, scope Scope, q Q, body []byte) (A, []byte, error)) {
	if m.handlers == nil {
		m.handlers = map[string]func(context.Context, *Request) (*Answer, error){}
	}
	m.handlers[o.Name] = func(ctx context.Context, r *Request) (*Answer, error) {
		if r.Changes != o.Changes || o.Internal && !r.Internal {
			return nil, Errorf(extension.Denied, "the operation %s cannot be requested in this way", o.Name)
		}
		var q Q
		if err := decodeStrictly(r.Args, &q); err != nil {
			return nil, Errorf(extension.Invalid, "read the request %s: %w", o.Name, err)
		}
		result, body, err := do(ctx, r.Scope, q, r.Body)
		if err != nil {
			return nil, err
		}
		text, err := json.Marshal(result)
		return &Answer{Result: text, Body: append(r.Dst, body...)}, err
	}
}

// Mux is a Caller that passes each request to the handler of its operation. The zero value has no handlers.
type Mux struct {
	handlers map[string]func(context.Context, *Request) (*Answer, error)
}

// Call implements Caller.
func (m *Mux) Call(ctx context.Context, r *Request) (*Answer, error) {
	handler := m.handlers[r.Op]
	if handler == nil {
		return nil, Errorf(extension.Invalid, "this release of gust does not know the operation %.100q on keyed state", r.Op)
	}
	return handler(ctx, r)
}

// Errorf returns an error whose code reaches the client.
func Errorf(code extension.Code, format string, args ...any) error {
	return extension.WithCode(code, fmt.Errorf(format, args...))
}

// decodeStrictly refuses unknown fields, because an option of a newer client must not be ignored silently.
func decodeStrictly(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

func packHead(text []byte) ([]byte, error) {
	if len(text) <= maxPlainHead {
		return append([]byte{plainHead}, text...), nil
	}
	packed := bytes.NewBuffer([]byte{deflatedHead})
	w, err := flate.NewWriter(packed, flate.BestSpeed)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(text)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}

func unpackHead(head []byte) ([]byte, error) {
	switch {
	case len(head) == 0 || head[0] > deflatedHead:
		return nil, errors.New("the message has an unknown encoding")
	case head[0] == plainHead:
		return head[1:], nil
	}
	text, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(head[1:])), maxHead+1))
	if len(text) > maxHead {
		return nil, fmt.Errorf("the message is larger than %d MB", maxHead>>20)
	}
	return text, err
}
