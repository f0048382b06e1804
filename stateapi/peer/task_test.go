// SPDX-License-Identifier: Apache-2.0

package peer

import (
	"context"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// emptyControl is a Nimbus that knows of no state. asked receives a value for each read of a record.
type emptyControl struct{ asked chan struct{} }

func (s emptyControl) Word(context.Context, stateapi.Name) (replica.SetRecord, error) {
	s.asked <- struct{}{}
	return replica.SetRecord{}, nil
}

func (emptyControl) Report(context.Context, replica.Report) error { return nil }

func (emptyControl) Addr(context.Context, replica.Peer) (string, error) { return "", nil }

// TestRetiredTaskEnds redefines an idle state.
func TestRetiredTaskEnds(t *testing.T) {
	t.Parallel()
	nimbus := emptyControl{make(chan struct{})}
	state := New(Config{Self: "a", Control: nimbus}, zap.NewNop()).task(stateapi.Definition{Shards: 1})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		state.run(ctx)
	}()
	<-nimbus.asked
	state.retire()
	select {
	case <-ended:
	case <-time.After(10 * time.Second):
		t.Error("it waits for ever")
	}
}
