// SPDX-License-Identifier: Apache-2.0

// This file tests that a client closes its idle connections.

package relay

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
)

// rejectingConn answers each call with a refusal, which leaves the connection usable.
type rejectingConn struct{ closed atomic.Bool }

func (*rejectingConn) Call(context.Context, string, thrift.TStruct, thrift.TStruct) (thrift.ResponseMeta, error) {
	return thrift.ResponseMeta{}, Errorf(extension.Conflict, "refused")
}

func (c *rejectingConn) Close() error {
	c.closed.Store(true)
	return nil
}

func TestAnIdleConnectionIsClosed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		conn := &rejectingConn{}
		c := NewClient(func(context.Context) (Conn, error) { return conn, nil })
		if _, err := c.Call(t.Context(), &Request{}); conn.closed.Load() {
			t.Fatalf("the connection was closed at once: %v", err)
		}
		<-time.After(idleTime + 1)
		if !conn.closed.Load() {
			t.Errorf("the connection is open after %v", idleTime)
		}
	})
}
