// SPDX-License-Identifier: Apache-2.0

// This file tests the selection of rows.

package main

import (
	"testing"

	"github.com/gust-stream/gust/bench/measure"
)

func TestReadmeSelectsExistingRows(t *testing.T) {
	t.Parallel()
	groups := measure.Groups()
	wanted, err := choose(groups, readmeID)
	if err != nil {
		t.Fatal(err)
	}
	selected := map[string]bool{}
	for _, row := range (&measure.Run{Wanted: wanted}).Rows(groups) {
		selected[row.ID] = true
	}
	for _, id := range readmeRows() {
		if !selected[id] {
			t.Errorf("%q names the row %q, which no group has", readmeID, id)
		}
	}
}
