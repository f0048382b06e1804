// SPDX-License-Identifier: Apache-2.0

// The errors that clients receive when Nimbus cannot reach ZooKeeper, or loses the leadership during their call.

package nimbus

import (
	"context"
	"errors"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// The texts name no server and no znode, since any client may read them. The log has the whole error.
const (
	unreachableText = "Nimbus cannot reach ZooKeeper (storm.zookeeper.servers); try again when ZooKeeper is back"
	unknownText     = "Nimbus lost its connection to ZooKeeper during this request, so its outcome is unknown: it may or may not have " +
		"taken effect. Check with \"storm list\" when ZooKeeper is back, before you repeat it"
	fencedText  = "this Nimbus is not the leader any more; try again"
	deposedText = "this Nimbus is not the leader any more, and the outcome of this request is unknown: it may or may not have taken " +
		"effect. Check with the new leader before you repeat it"
)

// explain returns the text for an error that ZooKeeper or the election has caused, and "" for any other.
func explain(err error) string {
	unknown := errors.Is(err, cluster.ErrOutcomeUnknown)
	switch {
	case errors.Is(err, cluster.ErrUnreachable) && unknown:
		return unknownText
	case errors.Is(err, cluster.ErrUnreachable):
		return unreachableText
	case unknown && (errors.Is(err, cluster.ErrFenced) || errors.Is(err, apierr.ErrNotLeader)):
		return deposedText
	case errors.Is(err, cluster.ErrFenced):
		return fencedText
	default:
		return ""
	}
}

// explainUnreachable gives the calls of a processor an error that names ZooKeeper where that is the cause. Storm's interface declares no
// exception for it, so it is the TApplicationException of an internal error, as with Storm's Nimbus, with a more useful text.
func explainUnreachable(p thrift.TProcessor) thrift.TProcessor {
	return thrift.WrapProcessor(p, func(method string, next thrift.TProcessorFunction) thrift.TProcessorFunction {
		process := func(ctx context.Context, seq int32, in, out thrift.TProtocol) (bool, thrift.TException) {
			ok, err := next.Process(ctx, seq, in, out)
			if err == nil {
				return ok, nil
			}
			text := explain(err)
			if text == "" {
				return ok, err
			}
			explained := thrift.NewTApplicationException(thrift.INTERNAL_ERROR, method+": "+text)
			return ok, thrift.WrapTException(errors.Join(explained, err))
		}
		return thrift.WrappedTProcessorFunction{Wrapped: process}
	})
}
