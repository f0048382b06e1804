// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

// This file tests a JSON column that loses fields within an interface. All open tasks of a process may hear of that, so the test is not parallel.

import (
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/internal/testbed"
)

// datedVisit has the method MarshalJSON of its time, which leaves the page out.
type datedVisit struct {
	time.Time
	Page string
}

// boxedVisit can cross workers, although it has an interface.
type boxedVisit struct{ Details []any }

func (boxedVisit) MarshalBinary() ([]byte, error) { return nil, nil }

func (b *boxedVisit) UnmarshalBinary([]byte) error {
	b.Details = []any{datedVisit{Page: "home"}}
	return nil
}

func TestAJobWarnsOfLostFieldsAndGoesOn(t *testing.T) {
	d := start(t, "CREATE TABLE visits (details jsonb)")
	core, logs := observer.New(zap.WarnLevel)
	df := jobtest.New("visits")
	visits := dataflow.From(df, "in", dataflow.Slice([]boxedVisit{{[]any{datedVisit{Page: "home"}}}}))
	dataflow.To(visits, "out", Insert[boxedVisit](d.address, "visits"))
	testbed.Must(t, df.Run(t.Context(), dataflow.RunOptions{Log: zap.New(core)}))
	d.expect("SELECT count(*) FROM visits", "1")
	if logs.FilterMessageSnippet("does not write all of a record").Len() == 0 {
		t.Errorf("the run warned: %v", logs.All())
	}
}
