// SPDX-License-Identifier: Apache-2.0

package drain

import (
	"testing"

	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

func TestWhenANewSupervisorIsSettled(t *testing.T) {
	t.Parallel()
	both := []string{"new", "old"}
	for name, c := range map[string]struct {
		safety model.Safety
		going  string
		want   bool
	}{
		"in an empty cluster":                 {want: true},
		"while a replica is being built":      {safety: model.Safety{Live: both, Short: true, Improving: true}},
		"before the records know of it":       {safety: model.Safety{Live: []string{"old"}, Short: true}},
		"in a cluster that is too small":      {safety: model.Safety{Live: both, Short: true}, want: true},
		"while a replica host is leaving":     {safety: model.Safety{Live: both}, going: "old"},
		"while a supervisor without one is":   {safety: model.Safety{Live: append(both, "empty")}, going: "empty", want: true},
		"after a replica host has been lost":  {safety: model.Safety{Live: []string{"new"}, Short: true}, going: "old", want: true},
		"when all states have their replicas": {safety: model.Safety{Live: []string{"old"}}, want: true},
	} {
		holdings := &model.Holdings{ByNode: map[string]*model.Holding{"old": {Used: 1}}, Safety: c.safety}
		request := machines.StandingRequest{Supervisor: "new", HostsState: true}
		if got := settled(request, holdings, func(node string) bool { return node == c.going }); got != c.want {
			t.Errorf("%s, it is settled: %t", name, got)
		}
	}
}
