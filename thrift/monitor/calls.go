// SPDX-License-Identifier: Apache-2.0

// This file binds the calls that only read to their payloads.

package monitor

import (
	"context"
	"errors"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Query selects the subject of a call. Calls about the whole site take an empty one.
type Query struct {
	// ID matches only a topology's id, so that a permission that was checked for that id holds. Name is a name, SITE/NAME or an id.
	ID   string `json:"id,omitempty"`
	Name string `json:"name,omitempty"`
	// Component and After, in seconds since 1970, narrow a history down.
	Component string `json:"component,omitempty"`
	After     int64  `json:"after,omitempty"`
	// Supervisor and Host select workers for [GetUsage].
	Supervisor string `json:"supervisor,omitempty"`
	Host       string `json:"host,omitempty"`
}

// UnknownError says that there is no such topology or component.
type UnknownError string

func (e UnknownError) Error() string { return string(e) }

// ErrorCode returns [extension.NotFound].
func (UnknownError) ErrorCode() extension.Code { return extension.NotFound }

// Call is a call that returns an A. It only reads, and the prefix "get" of its name tells clients that they may repeat it after a broken
// connection.
type Call[A any] string

// The calls.
const (
	GetOverview = Call[Overview](extension.GetOverview)
	GetFlow     = Call[Flow](extension.GetFlow)
	GetHistory  = Call[History](extension.GetHistory)
	GetMarks    = Call[Marks](extension.GetMarks)
)

type reply[A any] struct {
	Value   A            `json:"value"`
	Unknown UnknownError `json:"unknown,omitempty"`
}

func (c Call[A]) method() extension.Method[Query, reply[A]] {
	return extension.Bind[Query, reply[A]](extension.Call(c))
}

// Ask makes the call. Its error may be an UnknownError.
func (c Call[A]) Ask(ctx context.Context, nimbus *storm.NimbusClient, q Query) (A, error) {
	r, err := c.method().Ask(ctx, nimbus, q)
	if err == nil && r.Unknown != "" {
		err = r.Unknown
	}
	return r.Value, err
}

// Serve registers do as the handler of the call. An UnknownError travels in the answer instead of as a refusal, where older clients expect
// it.
func (c Call[A]) Serve(p thrift.TProcessor, do func(context.Context, Query) (A, error)) {
	c.method().Serve(p, func(ctx context.Context, q Query) (reply[A], error) {
		value, err := do(ctx, q)
		if unknown, ok := errors.AsType[UnknownError](err); ok {
			return reply[A]{Unknown: unknown}, nil
		}
		return reply[A]{Value: value}, err
	})
}
