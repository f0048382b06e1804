// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file fails over into a site whose own standby is the site that was lost.

package federation

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestASlideFailsWhileCommitsWaitForALostSite(t *testing.T) {
	all := startWithoutJava(t, "gust.site.failover.secs: 3600", "us", "asia")
	us := all[0]
	asia := all[1]
	configure(t, us, "gust.site.standby: asia")
	configure(t, asia, "gust.site.standby: us")
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	awaitText(t, us, "site ls", replicatedOnce)
	command(t, us, "slide rows keep --to asia")
	r.countsTo(30)
	awaitText(t, asia, "events", "site us stores replicas of the keyed states of site asia")
	r.countsTo(40)
	testbed.Must(t, us.Crash())

	var said string
	poll().Check(t, "asia to take the tasks", func() (bool, error) {
		var err error
		said, err = try(t, asia, "slide us/rows --from us --to asia")
		if err == nil {
			t.Fatalf("the slide reports success: %s", said)
		}
		return strings.Contains(said, "the commits in site asia need its standby us"), nil
	})
	t.Log(said)
	acked := r.allow(10)
	awaitText(t, asia, "top --json", "commits wait for site us")
	t.Log(command(t, asia, "top"))

	t.Log("the remedy lets the commits go on")
	conf := confOf(asia, gustcluster.Gateway)
	editConf(t, conf, conf, `gust.site.standby: ""`)
	asia.Daemon(gustcluster.Gateway).Stop()
	testbed.Must(t, asia.StartDaemon(t.Context(), gustcluster.Gateway))
	poll().Check(t, "the rows to be acked", func() (bool, error) { return r.acked() > int64(acked)+10, nil })
}
