// SPDX-License-Identifier: Apache-2.0

// This file tests executor counts that apply to one site.

package multisite

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/topology"
)

func TestExecutorsOfOneSite(t *testing.T) {
	tasks := topology.Tasks{"__acker", "count", "count", "count", "count", "spout", "spout"}
	for _, c := range []struct {
		sites    []string
		all, us  int32
		eu, inUS string
	}{
		{[]string{"eu", "us"}, 4, 1, "2-2 3-3 ", "4-5 "},
		{[]string{"eu", "us"}, 1, 9, "2-3 ", "4-4 5-5 "},
		{[]string{"us", "eu"}, 4, 0, "4-4 5-5 ", "2-2 3-3 "},
		{[]string{"us", "eu", "us", "us"}, 4, 1, "3-3 ", "2-2 4-5 "},
		{[]string{"eu"}, 2, 1, "2-3 4-5 ", ""},
	} {
		p := words().Plan
		p.Placement.Sites["count"] = c.sites
		got := map[string]string{}
		for site, executors := range p.Divide("eu", p.Executors(tasks, map[string]int32{"__acker": 1, "spout": 2, "count": c.all, "us/count": c.us, "us/none": 1})) {
			for _, e := range executors {
				if e.Component == "count" {
					got[site] += fmt.Sprintf("%d-%d ", e.Start, e.End)
				}
			}
		}
		if got["eu"] != c.eu || got["us"] != c.inUS {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
