// SPDX-License-Identifier: Apache-2.0

// This file checks that the tasks of a dataflow stay in their sites.

package span_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/span"
)

func TestADataflowNeitherSlidesNorFailsOver(t *testing.T) {
	t.Parallel()
	peers := map[string]span.Seen{"us": {Terms: span.Terms{Run: true}}, "asia": {Away: time.Hour, Terms: span.Terms{Standby: "us"}}}
	for _, dataflow := range []bool{false, true} {
		s := span.Span{ID: "job", Home: "eu", Plan: span.Plan{
			Dataflow: dataflow, Components: []span.Component{{ID: "count", First: 1, Last: 1}},
			Placement: span.Placement{Sites: map[string][]string{"count": {"asia"}}, Members: []string{"asia", "eu", "us"}},
		}}
		if due := new(span.Watch).Failovers("eu", []span.Span{s}, peers, time.Unix(0, 0), 0); (len(due) == 0) != dataflow {
			t.Errorf("dataflow %t: the failovers are %v", dataflow, due)
		}
		_, err := s.Slide("eu", span.Slide{Component: "count", To: "us"})
		if (err != nil && strings.Contains(err.Error(), "it is a dataflow")) != dataflow {
			t.Errorf("dataflow %t: a slide gives %v", dataflow, err)
		}
	}
}
