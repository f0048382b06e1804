// SPDX-License-Identifier: Apache-2.0

// This file has a site whose machines go by names.

package goworker

import (
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
)

// named is a site whose supervisors have one slot each, and names in a hosts file that all daemons see.
type named struct {
	*rig
	site    *gustcluster.Site
	network *netns.Network
	hosts   string
}

func (n *named) writeHosts() {
	text := []byte("127.0.0.1 localhost\n")
	machine, err := os.Hostname()
	testbed.Must(n.t, err)
	text = fmt.Appendln(text, "127.0.0.1", machine)
	for _, name := range slices.Sorted(maps.Keys(n.network.Hosts)) {
		text = fmt.Appendln(text, n.network.Hosts[name], name+".test")
	}
	testbed.Must(n.t, os.WriteFile(n.hosts, text, 0o644))
}

func (n *named) workerOn(supervisor string) gustcluster.Worker {
	n.t.Helper()
	workers, err := n.site.Workers()
	testbed.Must(n.t, err)
	i := slices.IndexFunc(workers, func(w gustcluster.Worker) bool { return w.Supervisor == supervisor })
	if i < 0 {
		n.t.Fatalf("%s has no worker\n%s", supervisor, n.logs())
	}
	return workers[i]
}
