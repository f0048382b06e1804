// SPDX-License-Identifier: Apache-2.0

// This file tests opens that wait for a recovery and finish out of order.

package shard

import (
	"context"
	"errors"
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

// overtaken lets something happen while the first open waits.
type overtaken struct {
	Replicator
	meanwhile func()
}

func (o *overtaken) Ready(_ context.Context, d stateapi.Definition) (stateapi.Definition, error) {
	if do := o.meanwhile; do != nil {
		o.meanwhile = nil
		do()
	}
	return d, nil
}

func TestAnOpenThatWaitedFencesNoLaterOne(t *testing.T) {
	t.Parallel()
	r := start(t, folders(t))
	defer r.end(t)
	var later Opened
	r.SetReplicator(&overtaken{meanwhile: func() { later = r.session(t, "count") }})
	if _, err := r.Open(t.Context(), definition("count"), 0); !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("the earlier open: %v", err)
	}
	if _, _, err := r.Get(t.Context(), later.Session, nil, []byte("key")); err != nil {
		t.Errorf("the later session: %v", err)
	}
}
