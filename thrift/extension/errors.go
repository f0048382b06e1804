// SPDX-License-Identifier: Apache-2.0

// This file defines the error codes, and derives a code from the error of a handler.

package extension

import (
	"errors"

	"github.com/gust-stream/gust/thrift/storm"
)

// Code tells a program why Nimbus refused a call. Later releases may add codes, so treat an unknown one like Failed.
type Code string

// The error codes. The empty code means that the server is of a release that sends none.
const (
	// Invalid means that the request is malformed, too large or impossible. Repeating it will not help.
	Invalid Code = "invalid"
	// NotFound means that the request names a topology, component or other thing that does not exist.
	NotFound Code = "not_found"
	// Denied means that the caller may not make this call.
	Denied Code = "denied"
	// Conflict means that the request contradicts the current state of the cluster.
	Conflict Code = "conflict"
	// Unavailable means that this Nimbus is not the leader or is not ready. The call may succeed later, or on another Nimbus.
	Unavailable Code = "unavailable"
	// Failed is the code of every other error.
	Failed Code = "failed"
)

// Error is a refusal as the client receives it.
type Error struct {
	Code Code
	// Message is written for people, and may change between releases.
	Message string
}

func (e *Error) Error() string { return e.Message }

// ErrorCode returns the code.
func (e *Error) ErrorCode() Code { return e.Code }

// coded is an error that knows its code. Error types of other packages may implement it.
type coded interface {
	error
	ErrorCode() Code
}

// CodeOf returns the code of the first error in err's chain that has a method ErrorCode. It returns the empty code if there is
// none, as after a broken connection.
func CodeOf(err error) Code {
	if e, ok := errors.AsType[coded](err); ok {
		return e.ErrorCode()
	}
	return ""
}

// WithCode attaches a code to a handler's error without changing its text. It returns nil if err is nil.
func WithCode(code Code, err error) error {
	if err == nil {
		return nil
	}
	return &codedError{err, code}
}

type codedError struct {
	error
	code Code
}

func (e *codedError) ErrorCode() Code { return e.code }
func (e *codedError) Unwrap() error   { return e.error }

// exception is implemented by all of Storm's exceptions.
type exception interface {
	error
	GetMsg() string
}

// messageOf returns the text that the client receives for a handler's error.
func messageOf(err error) string {
	if e, ok := errors.AsType[exception](err); ok {
		return e.GetMsg()
	}
	return err.Error()
}

// classify returns the code that the client receives for a handler's error.
func classify(err error) Code {
	if code := CodeOf(err); code != "" {
		return code
	}
	switch {
	case is[*storm.NotAliveException](err), is[*storm.KeyNotFoundException](err):
		return NotFound
	case is[*storm.AuthorizationException](err):
		return Denied
	case is[*storm.InvalidTopologyException](err):
		return Invalid
	case is[*storm.AlreadyAliveException](err), is[*storm.KeyAlreadyExistsException](err):
		return Conflict
	default:
		return Failed
	}
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
