// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

// saving is a store whose prepares take three checkpoint timeouts.
type saving struct {
	engine.Stores
	engine.Store

	advances bool
}

func (s saving) Open(ctx context.Context, stage, task int) (_ engine.Store, err error) {
	s.Store, err = s.Stores.Open(ctx, stage, task)
	return s, err
}

func (s saving) Prepare(txid int64, batch []byte) error {
	<-time.After(3 * time.Minute)
	return s.Store.Prepare(txid, batch)
}

func (s saving) Advanced() bool { return s.advances }

func TestACheckpointWaitsForAStoreThatAdvances(t *testing.T) {
	t.Parallel()
	for _, advances := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			j := newJob(1, 1, time.Microsecond)
			stores := saving{Stores: new(engine.Memory).Stores(j.graph), advances: advances}
			err := alone(t, j, engine.Config{Stores: stores}).Run(t.Context())
			if advances && err != nil {
				t.Errorf("with a store that advances: %v", err)
			}
			if !advances && (err == nil || !strings.Contains(err.Error(), "has made no progress")) {
				t.Errorf("with a store that is stuck: %v", err)
			}
		})
	}
}
