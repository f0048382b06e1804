// SPDX-License-Identifier: Apache-2.0

// This file tests what a removal on one machine reports.

package statectl

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/stateapi"
)

func TestARemovalNamesWhatIsLeft(t *testing.T) {
	line := func(host, topology, component string, tasks ...int32) stateview.Line {
		return stateview.Line{Host: host, Topology: topology, Component: component, Here: tasks}
	}
	reports := []stateview.Line{
		line("here", "words", "count/fields", 0), line("there", "words", "count/fields", 1, 2),
		line("there", "words", "rank", 0), line("there", "other", "count", 0),
	}
	left := LeftAfter(reports, Filter{Topology: "words", Component: "count", Task: -1}, []stateapi.Name{reports[0].Name(0)})
	if got := DescribeLeft(left, nil); len(got) != 3 || !slices.Contains(got, "  2 tasks of count/fields on there") {
		t.Errorf("got %q", got)
	}
	if got := DescribeLeft(nil, io.EOF); !strings.Contains(got[0], "may be left") {
		t.Errorf("without reports: %q", got)
	}
}
