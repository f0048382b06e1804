// SPDX-License-Identifier: Apache-2.0

// This file tests gateways that have the disk or the place of another.

package gateway

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode/claim"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAClonedGatewayRefusesToRun(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t)
	refuse := func(original *site, host string, withDisk bool) {
		t.Helper()
		cfg := original.gateway.cfg
		cfg.Dir = t.TempDir()
		cfg.Hostname = host
		if cfg.Election.Host != "" {
			cfg.Election.Host = host
		}
		if withDisk {
			text, err := os.ReadFile(filepath.Join(original.gateway.cfg.Dir, diskFile))
			testbed.Must(t, err, os.WriteFile(filepath.Join(cfg.Dir, diskFile), text, 0o600))
		}
		err := New(cfg, original.gateway.Deps).Run(t.Context())
		if _, ok := errors.AsType[*claim.DuplicateError](err); !ok {
			t.Errorf("a gateway on %s, with the same disk: %t, ends with %v", host, withDisk, err)
		}
	}
	refuse(eu, hostB, true)
	refuse(eu, hostB, false)
	client := eu.Client(t)
	nimbustest.Until(t, "the problem", func() bool {
		overview, _ := monitor.GetOverview.Ask(t.Context(), client, monitor.Query{})
		return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == "daemon-duplicate" && p.Host == hostB })
	})

	eu.stop()
	a := eu.startOn(t, hostA)
	active := a.awaitRole(t, roleActive)
	refuse(a, hostA, true)
	refuse(a, hostA, false)
	refuse(a, hostB, true)
	if a.gateway.candidate.active() != active {
		t.Error("the original has lost its term")
	}
}

func TestAnAcceptedImageReplacesNoNewerMirror(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	d := startTwoDisks(t)
	d.awaitInSync(t)
	d.work(t)
	d.active.stop()
	d.standby.stop()
	cfg := d.active.gateway.cfg
	images := map[string]string{cfg.Dir: t.TempDir(), cfg.Streams.Dir: t.TempDir()}
	for dir, image := range images {
		testbed.Must(t, os.CopyFS(image, os.DirFS(dir)))
	}
	restart := func() {
		d.active = d.eu.startOn(t, hostA)
		d.active.awaitRole(t, roleActive)
		d.standby = d.eu.startOn(t, hostB)
		d.awaitInSync(t)
	}
	restart()
	d.work(t)
	d.standby.stop()
	d.active.loseDisk(t)
	for dir, image := range images {
		testbed.Must(t, os.CopyFS(dir, os.DirFS(image)))
	}
	testbed.Must(t, os.WriteFile(filepath.Join(cfg.Dir, "claim.accept"), nil, 0o600))
	restart()
	d.checkRows(t)
}
