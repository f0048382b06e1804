// SPDX-License-Identifier: Apache-2.0

// This file checks that the tasks of a dataflow stay in their sites.

package multisite_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
)

func TestADataflowNeitherSlidesNorFailsOver(t *testing.T) {
	t.Parallel()
	peers := map[string]multisite.Seen{"us": {Terms: multisite.Terms{Run: true}}, "asia": {Away: time.Hour, Terms: multisite.Terms{Standby: "us"}}}
	for _, dataflow := range []bool{false, true} {
		s := multisite.Record{ID: "job", Home: "eu", Plan: multisite.Plan{
			Dataflow: dataflow, Components: []multisite.Component{{ID: "count", First: 1, Last: 1}},
			Placement: multisite.Placement{Sites: map[string][]string{"count": {"asia"}}, Members: []string{"asia", "eu", "us"}},
		}}
		if due := new(multisite.Watch).Failovers("eu", []multisite.Record{s}, peers, time.Unix(0, 0), 0); (len(due) == 0) != dataflow {
			t.Errorf("dataflow %t: the failovers are %v", dataflow, due)
		}
		_, err := s.Slide("eu", multisite.Slide{Component: "count", To: "us"})
		if (err != nil && strings.Contains(err.Error(), "it is a dataflow")) != dataflow {
			t.Errorf("dataflow %t: a slide gives %v", dataflow, err)
		}
	}
}
