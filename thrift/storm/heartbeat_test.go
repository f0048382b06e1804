// SPDX-License-Identifier: Apache-2.0

// This file tests that heartbeats carry their time in the types of both Storm 2 and Storm 3.

package storm_test

import (
	"context"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// timeAs reads a struct as Storm's generated code does: it takes the field with the given id and type, and skips all others.
func timeAs(ctx context.Context, beat thrift.TStruct, id int16, kind thrift.TType) (seconds int64, err error) {
	protocol := thrift.NewTBinaryProtocolConf(thrift.NewTMemoryBuffer(), nil)
	for err = beat.Write(ctx, protocol); err == nil; {
		_, haveKind, haveID, fault := protocol.ReadFieldBegin(ctx)
		switch {
		case fault != nil || haveKind == thrift.STOP:
			return seconds, fault
		case haveID != id || haveKind != kind:
			err = protocol.Skip(ctx, haveKind)
		case kind == thrift.I64:
			seconds, err = protocol.ReadI64(ctx)
		default:
			var narrow int32
			narrow, err = protocol.ReadI32(ctx)
			seconds = int64(narrow)
		}
	}
	return 0, err
}

func TestHeartbeatTimesReachStorm2AndStorm3(t *testing.T) {
	t.Parallel()
	const now = 1_790_000_000
	for beat, id := range map[thrift.TStruct]int16{
		&storm.ClusterWorkerHeartbeat{TimeSecs: now}: 3, &storm.SupervisorWorkerHeartbeat{TimeSecs: now}: 3, &storm.LSWorkerHeartbeat{TimeSecs: now}: 1,
	} {
		for _, kind := range []thrift.TType{thrift.I32, thrift.I64} {
			if got, err := timeAs(t.Context(), beat, id, kind); got != now || err != nil {
				t.Errorf("%T, read as %s: %d, %v", beat, kind, got, err)
			}
		}
	}
}
