// SPDX-License-Identifier: Apache-2.0

// The errors that Nimbus returns to clients, with Storm's exception types and texts.

package apierr

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// ErrNotLeader is returned by a Nimbus that is not the leader, for calls that only the leader may serve.
var ErrNotLeader = unavailable("this Nimbus is not the leader")

// NotLeader is ErrNotLeader with the leader's address, which may be "".
func NotLeader(leader string) error {
	if leader == "" {
		return ErrNotLeader
	}
	text := ErrNotLeader.Error() + "; the leader is " + leader
	return &refusalError{thrift.NewTApplicationException(thrift.INTERNAL_ERROR, text), ErrNotLeader, extension.Unavailable}
}

// ErrNotReady is returned until the cluster state has been loaded.
var ErrNotReady = unavailable("the cluster state is not loaded yet")

// refusalError is an error whose text reaches the client. Storm's interface declares no exception for it, so it travels as the
// TApplicationException that Storm uses for internal errors.
type refusalError struct {
	thrift.TApplicationException
	cause error
	code  extension.Code
}

func (e *refusalError) Unwrap() error { return e.cause }

// ErrorCode returns the code that callers of gust's own calls receive, or "" if the refusal has none.
func (e *refusalError) ErrorCode() extension.Code { return e.code }

// unavailable returns a refusal of a call that may succeed later or on another Nimbus.
func unavailable(text string) error {
	return &refusalError{thrift.NewTApplicationException(thrift.INTERNAL_ERROR, text), errors.New(text), extension.Unavailable}
}

// Refuse returns the error for a request that names something unknown or asks for something impossible. The format may contain %w.
func Refuse(format string, args ...any) error {
	cause := fmt.Errorf(format, args...)
	return &refusalError{thrift.NewTApplicationException(thrift.INTERNAL_ERROR, cause.Error()), cause, ""}
}

// UnknownID returns the error for a topology id that does not exist.
func UnknownID(id string) error { return &storm.NotAliveException{Msg: id} }

// UnknownName returns the error for a topology name that does not exist.
func UnknownName(name string) error { return &storm.NotAliveException{Msg: name + " is not alive"} }

// NameTaken returns the error for a submit under a name that is in use.
func NameTaken(name string) error {
	return &storm.AlreadyAliveException{Msg: name + " is already alive"}
}

// Invalid returns Storm's exception for a submit or change that is not acceptable. The text should name what is wrong.
func Invalid(format string, args ...any) error {
	return &storm.InvalidTopologyException{Msg: fmt.Sprintf(format, args...)}
}

// AsInvalid converts a validation error to Storm's exception with the same text. If err is or wraps that exception, it returns the
// exception.
func AsInvalid(err error) error {
	if err == nil {
		return nil
	}
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); ok {
		return invalid
	}
	return &storm.InvalidTopologyException{Msg: err.Error()}
}

// Denied returns the error for a caller that lacks permission.
func Denied(text string) error { return &storm.AuthorizationException{Msg: text} }

// FromBlobStore converts a blob store error about a key to Storm's exception. It returns other errors unchanged.
func FromBlobStore(key string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, blobstore.ErrNotFound):
		return &storm.KeyNotFoundException{Msg: key}
	case errors.Is(err, blobstore.ErrExists):
		return &storm.KeyAlreadyExistsException{Msg: key}
	case errors.Is(err, blobstore.ErrBadKey):
		return Refuse("%w", err)
	default:
		return err
	}
}

// IsKeyNotFound reports whether err is Storm's exception for a missing blob.
func IsKeyNotFound(err error) bool {
	_, ok := errors.AsType[*storm.KeyNotFoundException](err)
	return ok
}

// ErrNoSession is returned while Nimbus has no ZooKeeper session, because its model may then be out of date.
var ErrNoSession = extension.WithCode(extension.Unavailable, fmt.Errorf("no session: %w", cluster.ErrUnreachable))

// Damaged reports whether err was caused by unreadable stored data rather than by the connection.
func Damaged(ctx context.Context, err error) bool {
	return ctx.Err() == nil && cluster.Damaged(err)
}
