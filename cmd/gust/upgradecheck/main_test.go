// SPDX-License-Identifier: Apache-2.0

// This file tests which upgrades are refused. compat-tests/install/manual tests the packages themselves.

package main

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestWhichUpgradesAreRefused(t *testing.T) {
	t.Parallel()
	const named = "nimbus.seeds: [192.0.2.7]\n"
	const line = `gust.trusted.networks: ["`
	nimbus := func(args ...string) []daemon { return []daemon{{kinds: config.DaemonNimbus, args: args}} }
	packaged, err := os.ReadFile("../../../packaging/storm.yaml")
	testbed.Must(t, err)
	for name, c := range map[string]struct {
		conf, environment string
		daemons           []daemon
		want              string
	}{
		"the packaged conf":         {conf: string(packaged), daemons: nimbus()},
		"another host":              {conf: named, daemons: nimbus(), want: `"192.0.2.7"`},
		"no unit":                   {conf: named, want: line},
		"the key":                   {conf: named + "gust.trusted.networks: [10.0.0.0/8]", daemons: nimbus()},
		"a bad entry":               {conf: named + "gust.trusted.networks: [10.0.0.0/99]", daemons: nimbus(), want: "10.0.0.0/99"},
		"the variable":              {conf: named, environment: `GUST_TRUSTED_NETWORKS="10.0.0.0/8"`, daemons: nimbus()},
		"the variable in a comment": {conf: named, environment: "#GUST_TRUSTED_NETWORKS=10.0.0.0/8", daemons: nimbus(), want: line},
		"an address in the unit":    {daemons: nimbus("/usr/bin/gust", "nimbus", "--other", "--bind", "0.0.0.0", ""), want: line},
		"a host in the unit":        {daemons: nimbus("-c", "storm.local.hostname=192.0.2.7"), want: line},
		"a secured client":          {conf: named + "nimbus.thrift.client.use.tls: true"},
		"only a daemon with a login": {
			conf: named + "gust.zookeeper.login.required: true", daemons: []daemon{{kinds: config.DaemonZookeeper}},
		},
	} {
		dir := t.TempDir()
		testbed.Must(t,
			os.WriteFile(filepath.Join(dir, "storm.yaml"), []byte(c.conf), 0o600),
			os.WriteFile(filepath.Join(dir, "default"), []byte("STORM_CONF_DIR="+dir+"\n"+c.environment), 0o600))
		offline, cancel := context.WithCancel(t.Context())
		cancel() // No Nimbus is dialled.
		got := ""
		if err := checkAll(offline, c.daemons, readEnvironmentFile(filepath.Join(dir, "default"))); err != nil {
			got = err.Error()
		}
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
