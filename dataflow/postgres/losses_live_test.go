// SPDX-License-Identifier: Apache-2.0

//go:build live

package postgres

// This file tests a JSON column that would lose fields within an interface.

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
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

func TestAJobStopsBeforeItLosesFields(t *testing.T) {
	d := start(t, "CREATE TABLE visits (details jsonb)")
	df := jobtest.New("visits")
	visits := dataflow.From(df, "in", dataflow.Slice([]boxedVisit{{[]any{datedVisit{Page: "home"}}}}))
	dataflow.To(visits, "out", Insert[boxedVisit](d.address, "visits"))
	if err := df.Run(t.Context(), dataflow.RunOptions{}); !strings.Contains(fmt.Sprint(err), "give that field a name") {
		t.Errorf("the run gives %v", err)
	}
	d.expect("SELECT count(*) FROM visits", "0")
}
