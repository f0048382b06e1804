// SPDX-License-Identifier: Apache-2.0

//go:build live

package main

// This file runs the job against a real broker.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

func TestViewsAreCounted(t *testing.T) {
	kafkatest.Need(t)
	testbed.JVMs(t, 1)
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	ad := func(second int, kind, campaign string) string {
		return fmt.Sprintf(`{"time": "2026-01-01T12:00:%02dZ", "type": %q, "campaign": %q}`, second, kind, campaign)
	}
	if err := errors.Join(broker.CreateTopic(ctx, "ads", 2), broker.CreateTopic(ctx, "counts", 1),
		broker.Produce(ctx, "ads", 0, ad(3, "view", "shoes"), ad(2, "view", "hats"), ad(4, "click", "hats"), ad(12, "view", "hats")),
		broker.Produce(ctx, "ads", 1, ad(9, "view", "shoes"), ad(13, "view", "shoes")),
	); err != nil {
		t.Fatal(err)
	}

	ended := make(chan error, 1)
	go func() {
		defer cancel()
		ended <- job(broker.Plain).Run(ctx, dataflow.RunOptions{})
	}()
	var got []string
	err = testbed.Await(ctx, "the counts", 100*time.Millisecond, func() (bool, error) {
		records, err := broker.ReadCommitted(ctx, "counts")
		got = got[:0]
		for _, r := range records {
			got = append(got, string(r.Value))
		}
		return len(got) >= 2, err
	})
	cancel()
	if err := errors.Join(err, <-ended); err != nil {
		t.Fatal(err)
	}
	const count = `{"operator":"count","key":%q,"start":"2026-01-01T12:00:00Z","end":"2026-01-01T12:00:10Z","value":%d}`
	slices.Sort(got)
	if want := []string{fmt.Sprintf(count, "hats", 1), fmt.Sprintf(count, "shoes", 2)}; !slices.Equal(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}
