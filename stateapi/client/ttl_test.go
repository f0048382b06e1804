// SPDX-License-Identifier: Apache-2.0

package client_test

// This file tests what the contract's cases cannot express about a time to live.

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
	"github.com/gust-stream/gust/stateapi/statetest"
)

func expiring(t *testing.T, b *bed) {
	t.Helper()
	d := stateapi.Definition{Topology: "expiring", Component: "count", Tasks: 1, Shards: 32, Encoder: "bytes"}
	clock, socket := new(statetest.Clock), filepath.Join(b.dir, "state.sock")
	core, logs := observer.New(zap.WarnLevel)
	cfg := client.Config{Socket: socket, TTL: time.Hour, Clock: clock, Log: zap.New(core)}
	s, err := client.Open(t.Context(), cfg, d)
	if err != nil {
		t.Fatal(err)
	}
	// OpenBatches sends the request that clients of release 0.1.0 send.
	if _, err := client.OpenBatches(t.Context(), client.Config{Socket: socket}, d); !errors.Is(err, stateapi.ErrEncoder) || !strings.Contains(err.Error(), "upgrade the client") {
		t.Errorf("a client that knows no deadlines: %v", err)
	}
	// A client without a time to live would turn it off, and so fence s, if its encoder were not refused.
	other := d
	other.Encoder = "text"
	if _, err := client.Open(t.Context(), client.Config{Socket: socket}, other); !errors.Is(err, stateapi.ErrEncoder) {
		t.Errorf("another encoder: %v", err)
	}
	if err := errors.Join(s.Put([]byte("k"), nil), s.CommitNow()); err != nil {
		t.Errorf("a commit after those clients were refused: %v", err)
	}
	if err := errors.Join(s.Delete([]byte(statettl.Key)), s.CommitNow(), s.Close()); !errors.Is(err, stateapi.ErrDenied) {
		t.Errorf("a delete of the record: %v", err)
	}

	clock.Adjust(48 * time.Hour)
	if s, err = client.Open(t.Context(), cfg, d); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil || logs.FilterMessageSnippet("entries have expired").Len() != 1 {
		t.Errorf("after a jump of two days: %v, and the log has %v", err, logs.All())
	}
}
