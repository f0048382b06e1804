// SPDX-License-Identifier: Apache-2.0

// Tests of the wait for the members' releases and files.

package rollout

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// stagingHome is the coordinator and the gateway's report of a home.
type stagingHome struct {
	MultiSite
	Sites

	terms  map[string]multisite.Terms
	tooOld error
}

func (*stagingHome) Announce(context.Context, string, *model.Topology) error { return nil }

func (h *stagingHome) CheckReleases(context.Context, *model.Topology) error { return h.tooOld }

func (h *stagingHome) Report(context.Context) (sitestore.Report, error) {
	return sitestore.Report{Terms: h.terms}, nil
}

// stagingOf returns a function that says what an update from a spout in us to next does, some time after its start.
func stagingOf(t *testing.T, home *stagingHome, next *model.Topology) func(after time.Duration) string {
	t.Helper()
	running := spoutIn("a", "us")
	running.MultiSite.Here = "eu"
	next.MultiSite.Here = "eu"
	d := &driver{Controller: &Controller{}, next: next, since: map[string]time.Time{}}
	d.MultiSite = home
	d.Sites = home
	history := &model.Versions{Next: &model.Version{Kind: update.Updated}}
	return func(after time.Duration) string {
		d.Now = func() time.Time { return time.Unix(1, 0).Add(after) }
		waiting, err := d.awaitStaging(t.Context(), running, history)
		switch {
		case err != nil:
			return fmt.Sprint("gives up: ", err)
		case waiting != "":
			return "waits: " + waiting
		}
		return "goes on"
	}
}

func TestAnUnknownReleaseIsNoOlderRelease(t *testing.T) {
	const unknown = "waits: site us has not reported its release yet"
	empty := map[string]multisite.Terms{"us": {}}
	older := map[string]multisite.Terms{"us": {Run: true}}
	current := map[string]multisite.Terms{"us": {Run: true, Protocol: multisite.Protocol}}
	regional := spoutIn("b", "eu")
	regional.MultiSite.Plan.Placement.Regions = map[string][]string{"parse": {"eu"}}
	for name, c := range map[string]struct {
		next  *model.Topology
		later stagingHome
		want  string
	}{
		"it is current":            {spoutIn("b", "us"), stagingHome{terms: current}, "waits: sending its files to site us"},
		"it is older":              {spoutIn("b", "us"), stagingHome{terms: older}, "goes on"},
		"it is too old":            {spoutIn("b", "us"), stagingHome{terms: older, tooOld: errors.New("too old")}, "gives up: too old"},
		"it is too old to leave":   {regional, stagingHome{terms: older}, "gives up: site us runs gust 0.5.0 or older"},
		"it stays silent":          {spoutIn("b", "us"), stagingHome{terms: empty}, "gives up: site us is connected, but has not reported"},
		"it is silent, and leaves": {spoutIn("b", "eu"), stagingHome{terms: empty}, "goes on"},
	} {
		home := &stagingHome{terms: empty}
		step := stagingOf(t, home, c.next)
		for _, after := range []time.Duration{0, silenceFor} {
			if got := step(after); got != unknown {
				t.Errorf("%s: after %v, the update %s", name, after, got)
			}
		}
		*home = c.later
		if got := step(silenceFor + time.Second); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestNothingWaitsForTheReleaseOfALostSite(t *testing.T) {
	if got := stagingOf(t, &stagingHome{}, spoutIn("b", "eu"))(0); got != "goes on" {
		t.Errorf("the update %s", got)
	}
}
