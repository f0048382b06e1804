// SPDX-License-Identifier: Apache-2.0

// This file puts whole sites into namespaces, with a long line between each two.

package netns

import (
	"fmt"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed/netem"
)

// Sites has a namespace for each site. Their gateways reach each other only over the lines.
type Sites struct {
	*Network
	trip  time.Duration
	lines map[[2]string]*netem.Link
	conf  map[string][]string
}

// NewSites makes the namespaces, and lines with a round trip. Each site lets the others run topologies.
func NewSites(t *testing.T, trip time.Duration, names ...string) *Sites {
	t.Helper()
	s, dir := &Sites{Network: New(t, names...), trip: trip, lines: map[[2]string]*netem.Link{}, conf: map[string][]string{}}, t.TempDir()
	for _, name := range names {
		if err := sites.NewIdentity(dir, name); err != nil {
			t.Fatal(err)
		}
		certificate, key := sites.Files(dir, name)
		s.conf[name] = []string{"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.federation.peers:"}
	}
	meet := func(name, peer, address string) {
		certificate, _ := sites.Files(dir, peer)
		s.conf[name] = append(s.conf[name], fmt.Sprintf(`  - {name: %s, address: "%s:6629", certificate: %q, may: [run]}`, peer, address, certificate))
	}
	for i, a := range names {
		for _, b := range names[i+1:] {
			line, ofA, ofB := s.Link(a, b, 0)
			s.lines[[2]string{a, b}], s.lines[[2]string{b, a}] = line, line
			s.set(a, b, 0)
			meet(a, b, ofB)
			meet(b, a, ofA)
		}
	}
	return s
}

func (s *Sites) set(a, b string, loss float64) {
	each := netem.Conditions{Delay: s.trip / 2, Loss: loss}
	s.lines[[2]string{a, b}].Set(each, each)
}

// CutLine drops all packets between two sites until heal is called.
func (s *Sites) CutLine(a, b string) (heal func()) {
	s.set(a, b, 1)
	return func() { s.set(a, b, 0) }
}

// Place makes the options those of a site, with all its daemons in its namespace.
func (s *Sites) Place(name string, o *gustcluster.Options) {
	// Unlike "ip netns exec", nsenter keeps the mounts shared, so that a test can unmount a disk.
	under := []string{"nsenter", "--net=/var/run/netns/" + s.space(name)}
	o.Center, o.More = s.Hosts[name], append(o.More, s.conf[name]...)
	o.Under = map[string][]string{gustcluster.ZooKeeper: under, gustcluster.Nimbus: under, gustcluster.Gateway: under, gustcluster.UI: under}
	supervisors := map[string]string{}
	for supervisor := range o.Supervisors {
		supervisors[supervisor], o.Under[supervisor] = o.Center, under
	}
	o.Supervisors = supervisors
}
