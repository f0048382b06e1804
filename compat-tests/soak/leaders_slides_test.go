// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file has the second site of TestLeaders, and the slides between the two.

package soak

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// sliding is the topology whose bolt slides. Its spout stays in the fleet's site, where a slide may restart its worker.
const sliding = "t0"

// startPeer starts the site us, and returns the conf that makes the fleet its peer eu.
func (f *fleet) startPeer(t *testing.T) []string {
	t.Helper()
	dir, names := t.TempDir(), []string{"eu", "us"}
	ports, err := testbed.Ports(len(names))
	testbed.Must(t, err)
	inner, err := testbed.PortRanges(len(names), 10)
	testbed.Must(t, err)
	var confs [2][]string
	for i, name := range names {
		testbed.Must(t, sites.NewIdentity(dir, name))
		certificate, key := sites.Files(dir, name)
		peers, _ := sites.Files(dir, names[1-i])
		confs[i] = []string{
			"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.gateway.buffer.mb: 1",
			fmt.Sprintf("gust.gateway.ports: [%d, %d]", inner[i], inner[i]+9), fmt.Sprint("gust.federation.port: ", ports[i]),
			fmt.Sprintf(`gust.federation.peers: [{name: %s, address: "localhost:%d", certificate: %q, may: [run]}]`, names[1-i], ports[1-i], peers),
		}
	}
	f.peer = gustcluster.Prepare(t, gustcluster.Options{Dir: filepath.Join(dir, "us"), Supervisors: map[string]string{"one": "localhost"}, Slots: 2, More: confs[1]})
	testbed.Must(t, f.peer.Start(t.Context()))
	testbed.Must(t, f.peer.StartDaemon(t.Context(), gustcluster.Gateway))
	return confs[0]
}

// slide slides the bolt to the site in which it does not run. Whatever becomes of that slide, a repetition must then succeed.
func (f *fleet) slide(ctx context.Context) error {
	workers, err := f.peer.Workers()
	if err != nil {
		return err
	}
	to, want := "us", 1
	if len(workers) > 0 {
		to, want = "eu", 0
	}
	last := f.gust(ctx, "slide", sliding, "log", "--to", to)
	if unclear(last) != nil {
		return last
	}
	return eventually(ctx, "the slide to "+to, func(ctx context.Context) error {
		workers, err := f.peer.Workers()
		if err != nil || len(workers) == want {
			return err
		}
		if last != nil {
			last = f.gust(ctx, "slide", sliding, "log", "--to", to)
		}
		return errors.Join(fmt.Errorf("%d workers run in us", len(workers)), last)
	})
}
