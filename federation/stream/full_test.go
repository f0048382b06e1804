// SPDX-License-Identifier: Apache-2.0

// This file fills the disk of a stream's owner.

package stream

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAFullDiskTakesNoRowAndLosesNone(t *testing.T) {
	eu, us := pair(t)
	ctx, disk := t.Context(), eu.hub.cfg.Dir
	eu.stop()
	testbed.SmallDisk(t, disk, "1m")
	eu.start()
	testbed.Must(t, eu.Create(ctx, "notes", notes()), eu.Grant(ctx, "notes", query.Grant{Site: "us", Fields: []string{"n"}}))
	eu.publish("notes", 0, 3, 1)
	filler := testbed.Fill(t, disk)

	p, err := eu.Publish(ctx, "notes")
	testbed.Must(t, err)
	defer p.Close()
	_, err = p.Add(-1, strings.Repeat(".", 20<<10))
	testbed.Must(t, err)
	for what, err := range map[string]error{"publish": p.send(ctx), "create": eu.Create(ctx, "more", notes()), "grant": eu.Grant(ctx, "notes", query.Grant{Site: "us"})} {
		if !strings.Contains(fmt.Sprint(err), "no space left") {
			t.Errorf("%s: %v", what, err)
		}
	}
	eu.restart()
	same(t, upTo(t, us.subscribe("eu/notes", Subscription{}), 3).Rows, "[[0] [1] [2]]")

	testbed.Must(t, os.Remove(filler), eu.Create(ctx, "more", notes()))
	eu.publish("notes", 3, 4, 1)
	all := upTo(t, us.subscribe("eu/notes", Subscription{}), 4)
	same(t, []any{all.Rows, all.Missed}, "[[[0] [1] [2] [3]] 0]")
}
