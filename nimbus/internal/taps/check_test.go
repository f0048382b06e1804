// SPDX-License-Identifier: Apache-2.0

// This file tests which stages of a dataflow can be sampled.

package taps

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/topology"
)

func TestStages(t *testing.T) {
	t.Parallel()
	count := config.Conf{topology.OperatorsKey: []any{"count"}}
	for _, c := range []struct {
		conf         config.Conf
		stream, want string
	}{
		{count, "", "<nil>"},
		{count, "count#2", "<nil>"},
		{count, "sum", `has no operator "sum"`},
		{config.Conf{topology.InboxKey: "count.us.inbox"}, "", "tap count.us.inbox in the site that receives them"},
	} {
		if err := checkStage(c.conf, tap.Query{Component: "stage", Stream: c.stream}); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v and the stream %q: got %v, want %q", c.conf, c.stream, err, c.want)
		}
	}
}
