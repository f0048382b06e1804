// SPDX-License-Identifier: Apache-2.0

// Tests of the refusals that concern states in other sites.

package replication

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAMovedOperatorGetsAdviceThatADataflowCanFollow(t *testing.T) {
	t.Parallel()
	s := multisite.Submission{Home: "eu", Topology: "t", Sites: func(string) []string { return []string{"us"} }}
	moved := s.Check([]multisite.Holding{{Site: "asia", Home: "eu", Topology: "t", Component: "count", Tasks: 1, Histories: map[int32]uint64{0: 1}}})
	for _, dataflow := range []bool{false, true} {
		refusal, _ := errors.AsType[*storm.InvalidTopologyException](refuseMove("t", dataflow, moved))
		if text := refusal.Msg; !strings.Contains(text, "count, task 0, lies in site asia") ||
			strings.Contains(text, "Dataflow.Removed") != dataflow || strings.Contains(text, config.GustTopologySites) == dataflow {
			t.Error(text)
		}
	}
}

// laggingSites reports the state of the task of "count" in the next site of its list at each call.
type laggingSites struct {
	Sites

	holders []string
}

func (s *laggingSites) Report(context.Context) (sitestore.Report, error) {
	holding := multisite.Holding{Site: s.holders[0], Home: "eu", Topology: "t", Component: "count", Tasks: 1, Histories: map[int32]uint64{0: 1}}
	s.holders = s.holders[1:]
	return sitestore.Report{Holdings: []multisite.Holding{holding}}, nil
}

func countIn(site string) *model.Topology {
	t := &model.Topology{Base: &storm.StormBase{Name: "t"}, Code: &model.Code{}, MultiSite: &model.MultiSite{}}
	t.MultiSite.Plan.Components = []multisite.Component{{ID: "count", First: 1, Last: 1}}
	t.MultiSite.Plan.Placement.Sites = map[string][]string{"count": {site}}
	return t
}

func TestAnUpdateWaitsForReportsThatLagBehindASlide(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		running *model.Topology
		want    string
	}{
		"the task has slid":     {countIn("asia"), "asia"},
		"the task has not slid": {countIn("us"), "us"},
		"a first submit":        {nil, "us"},
	} {
		rc := &Controller{}
		rc.cfg.SiteName = "eu"
		rc.Sites = &laggingSites{holders: []string{"us", "us", "asia"}}
		all, err := rc.settledHoldings(t.Context(), countIn("asia"), c.running)
		if err != nil {
			t.Fatal(err)
		}
		if got := all[0].Site; got != c.want {
			t.Errorf("%s: the check finds the state in %s, want %s", name, got, c.want)
		}
	}
}
