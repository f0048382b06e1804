// SPDX-License-Identifier: Apache-2.0

package versions

import (
	"testing"

	"github.com/gust-stream/gust/internal/control/update"
)

func TestABuildIsSubmittedOnlyIfItIsNew(t *testing.T) {
	t.Parallel()
	a := Build("a")
	b := Build("b")
	of := func(build Build, status update.Status) update.Version {
		return update.Version{Client: build.Mark(), Status: status}
	}
	first := of(a, update.Replaced)
	back := update.Version{Restores: 1, Status: update.Running}
	scaled := update.Version{By: update.ByAutoscaling, Status: update.Running}
	for name, c := range map[string]struct {
		list     []update.Version
		ofA, ofB string
	}{
		"submitted":          {[]update.Version{of(a, update.Running)}, "runs", "submit"},
		"without a mark":     {[]update.Version{first, {Status: update.Running}}, "submit", "submit"},
		"updated":            {[]update.Version{first, of(b, update.Running)}, "submit", "runs"},
		"in progress":        {[]update.Version{first, of(b, update.Starting)}, "submit", "runs"},
		"scaled":             {[]update.Version{first, scaled, scaled}, "runs", "submit"},
		"abandoned":          {[]update.Version{first, of(b, update.Abandoned)}, "runs", "submit"},
		"failed":             {[]update.Version{first, of(b, update.Failed)}, "submit", "refuse"},
		"failed and back":    {[]update.Version{first, of(b, update.Failed), back, scaled}, "runs", "refuse"},
		"rolled back":        {[]update.Version{first, of(b, update.Replaced), back}, "runs", "refuse"},
		"a later submission": {[]update.Version{first, of(b, update.Failed), back, {Status: update.Running}}, "submit", "submit"},
	} {
		for i := range c.list {
			c.list[i].Number = i + 1
		}
		verdict := func(build Build) string {
			x, err := build.find(update.History{Versions: c.list})
			switch {
			case err != nil:
				return "refuse"
			case x != nil:
				return "runs"
			}
			return "submit"
		}
		if verdict(a) != c.ofA || verdict(b) != c.ofB {
			t.Errorf("%s: got %s and %s, want %s and %s", name, verdict(a), verdict(b), c.ofA, c.ofB)
		}
	}
}
