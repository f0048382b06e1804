// SPDX-License-Identifier: Apache-2.0

package multisite

import (
	"fmt"
	"strings"
	"testing"
)

func TestNoSubmitStartsATaskEmpty(t *testing.T) {
	t.Parallel()
	holding := func(site, forSite string) Holding {
		return Holding{Site: site, For: forSite, Home: "eu", Topology: "sums", Component: "sum/window", Tasks: 2, Histories: map[int32]uint64{1: 7}}
	}
	others := holding("us", "")
	others.Home = "asia"
	for name, c := range map[string]struct {
		holdings    []Holding
		sites       []string
		local, drop bool
		want        string
	}{
		"no state":                   {sites: []string{"eu", "eu"}},
		"where the task runs":        {holdings: []Holding{holding("us", "")}, sites: []string{"eu", "us"}},
		"in another site":            {holdings: []Holding{holding("us", "")}, sites: []string{"us", "eu"}, want: "task 1, lies in site us"},
		"of another home":            {holdings: []Holding{others}, sites: []string{"eu", "eu"}},
		"of no component":            {holdings: []Holding{holding("us", "")}},
		"a replica that is fetched":  {holdings: []Holding{holding("us", "eu")}, sites: []string{"eu", "eu"}},
		"a replica without sites":    {holdings: []Holding{holding("us", "eu")}, sites: []string{"eu", "eu"}, local: true, want: "gateway of site us"},
		"a replica of another site":  {holdings: []Holding{holding("us", "asia")}, sites: []string{"eu", "eu"}, want: "Run it in site asia"},
		"a primary beside a replica": {holdings: []Holding{holding("us", "eu"), holding("asia", "")}, sites: []string{"eu", "eu"}, want: "begin empty"},
		"other tasks":                {holdings: []Holding{holding("us", "eu")}, sites: []string{"eu", "eu", "eu"}, want: "and 2 tasks"},
		"other tasks, dropped":       {holdings: []Holding{holding("us", "")}, sites: []string{"eu", "eu", "eu"}, drop: true},
	} {
		s := Submission{Home: "eu", Topology: "sums", Spans: !c.local, DropsChanged: c.drop, Sites: func(id string) []string {
			return map[string][]string{"sum": c.sites}[id]
		}}
		if err := s.Check(c.holdings); (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestAPeerHearsOnlyOfStatesThatConcernIt(t *testing.T) {
	t.Parallel()
	own := []Holding{
		{Site: "eu", Home: "eu", Topology: "private"},
		{Site: "eu", Home: "eu", Topology: "replicated"},
		{Site: "eu", Home: "us", Topology: "theirs"},
		{Site: "eu", For: "us", Home: "asia", Topology: "kept"},
		{Site: "eu", For: "asia", Home: "eu", Topology: "replicated"},
	}
	var reported []string
	for _, h := range HoldingsFor("us", own, []Holding{{Site: "us", For: "eu", Home: "eu", Topology: "replicated"}}) {
		reported = append(reported, h.Topology)
	}
	if got := strings.Join(reported, " "); got != "replicated theirs kept" {
		t.Error(got)
	}
}
