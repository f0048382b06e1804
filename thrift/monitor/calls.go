// SPDX-License-Identifier: Apache-2.0

// This file is both ends of the calls.

package monitor

import (
	"context"
	"errors"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Query says what a call is about. Those of the whole site take an empty one.
type Query struct {
	// ID is a topology's id and nothing else, so that a right that was checked for it holds. Name is a name, SITE/NAME or an id.
	ID   string `json:"id,omitempty"`
	Name string `json:"name,omitempty"`
	// Component and After, in seconds since 1970, narrow a history down.
	Component string `json:"component,omitempty"`
	After     int64  `json:"after,omitempty"`
}

// UnknownError says that there is no such topology or component.
type UnknownError string

func (e UnknownError) Error() string { return string(e) }

// ErrorCode returns [extension.NotFound].
func (UnknownError) ErrorCode() extension.Code { return extension.NotFound }

// Call is one that gives an A. It only reads, which its name tells clients that ask again after a broken connection.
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

// Serve has a processor answer the call by do.
func (c Call[A]) Serve(p thrift.TProcessor, do func(context.Context, Query) (A, error)) {
	c.method().Serve(p, func(ctx context.Context, q Query) (reply[A], error) {
		value, err := do(ctx, q)
		if unknown, ok := errors.AsType[UnknownError](err); ok {
			return reply[A]{Unknown: unknown}, nil
		}
		return reply[A]{Value: value}, err
	})
}
