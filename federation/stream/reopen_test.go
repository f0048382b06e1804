// SPDX-License-Identifier: Apache-2.0

// This file lets the kernel fail a sync of a stream.

package stream

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestAStreamTakesRowsAgainAfterAFailedSync(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewThinDisk(t)
	base := nimbustest.Start(t, nimbustest.Options{Quiet: true})
	conf := config.Merge(base.Conf, config.Conf{config.GustSiteName: "eu", config.StormLocalDir: disk.Dir})
	eu := &site{t: t, Client: NewClient(conf)}
	_, stop := eu.boot(t, base, conf)
	testbed.Must(t, eu.Create(t.Context(), "notes", notes()))
	eu.publish("notes", 0, 1, 0)

	p, err := eu.Publish(t.Context(), "notes")
	testbed.Must(t, err)
	defer p.Close()
	for range 4 {
		_, err = p.Add(-1, strings.Repeat(".", 20<<10))
		testbed.Must(t, err)
	}
	repair := disk.FailSyncs()
	// The first batches may fit into blocks that have been written before.
	nimbustest.Until(t, "a sync fails", func() bool { return p.send(t.Context()) != nil })
	repair()
	eu.publish("notes", 1, 2, 0)

	stop()
	disk.Remount()
	hub, _ := eu.boot(t, base, conf)
	rows := upTo(t, eu.subscribe("notes", Subscription{}), hub.list("eu")[0].Published).Rows
	same(t, []any{rows[0], rows[len(rows)-1]}, "[[0 hush0] [1 hush1]]")
}
