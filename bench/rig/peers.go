// SPDX-License-Identifier: Apache-2.0

// This file makes sites that are all peers of each other, and loses one.

package rig

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// PeerConfs are, by name, what makes clusters sites that let each other run topologies.
func (s *Site) PeerConfs(names ...string) (map[string][]string, error) {
	ports, err := testbed.Ports(len(names))
	inner, err2 := testbed.PortRanges(len(names), 10)
	if err := errors.Join(err, err2); err != nil {
		return nil, err
	}
	confs := map[string][]string{}
	for i, name := range names {
		if err := sites.NewIdentity(s.identities(), name); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, err
		}
		own, key := sites.Files(s.identities(), name)
		confs[name] = []string{
			"gust.site.name: " + name, fmt.Sprintf("gust.site.certificate: %q", own), fmt.Sprintf("gust.site.key: %q", key),
			fmt.Sprint("gust.federation.port: ", ports[i]), fmt.Sprintf("gust.gateway.ports: [%d, %d]", inner[i], inner[i]+9), "gust.federation.peers:",
		}
		for j, peer := range names {
			if other, _ := sites.Files(s.identities(), peer); j != i {
				confs[name] = append(confs[name], fmt.Sprintf(`  - {name: %s, address: "127.0.0.1:%d", certificate: %q, may: [run]}`, peer, ports[j], other))
			}
		}
	}
	return confs, nil
}

// Crash is kill -9 of all daemons, the last one first, and of the workers.
func (c *Cluster) Crash() error {
	for _, d := range slices.Backward(c.launcher.Daemons()) {
		d.Kill()
	}
	return c.Stop()
}
