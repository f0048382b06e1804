// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates the dataflow over three sites to builds that must not replace it.

package dataflow

import (
	"testing"
	"time"
)

func TestSitesRefuseOrUndoBadUpdates(t *testing.T) {
	s := startSites(t, "sites-numbers", []string{"one"}, nil)
	s.flows()
	update := func(variant string, args ...string) error {
		return s.submit(variant, append([]string{"--update", "-c", "gust.update.healthy.secs=5"}, args...)...)
	}
	expectRefusal(t, update("sites-uncombined", "--remove", "extra", "--remove", "extra.us.outbox", "--remove", "extra.us.inbox"), "needs outbox/1; records")
	expectRefusal(t, update("sites-sliding"), "has the type")
	expectRefusal(t, update("sites-texts"), "could not read the records that are on their way to extra.us.inbox")

	t.Log("a build crashes only in a member")
	err := update("sites-crashing")
	t.Log(err)
	expectRefusal(t, err, "in site us, its worker on")
	s.AwaitEvery(time.Second, "the rollback to end", func() bool { return update("sites-numbers", "--dry-run") == nil })
	s.flows()

	t.Log("the type of a drained edge changes")
	turn := func(command string) {
		if out, err := s.gust("eu", "storm", command, s.name); err != nil {
			t.Fatal(out, err)
		}
	}
	turn("deactivate")
	s.AwaitEvery(time.Second, "the edge to drain", func() bool { return update("sites-texts", "--dry-run") == nil })
	s.Must(update("sites-texts"))
	turn("activate")
	s.flows()
	s.expectExact()
}
