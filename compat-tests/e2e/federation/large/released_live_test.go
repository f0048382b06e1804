// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file lets a site join one that has a peer with the gateway of a release.

package large

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// list writes the peers into a site's storm.yaml, in place of those that it had.
func (s *site) list(peers ...*site) {
	s.t.Helper()
	var entries []string
	for _, p := range peers {
		certificate, _ := sites.Files(p.Dir, p.name)
		entries = append(entries, fmt.Sprintf(`{name: %s, address: "%s:6629", certificate: %q, may: [run]}`, p.name, p.public[0], certificate))
	}
	for _, daemon := range []string{gustcluster.Nimbus, gustcluster.Gateway} {
		s.MoreOf[daemon] = []string{"gust.federation.peers: [" + strings.Join(entries, ", ") + "]"}
		testbed.Must(s.t, s.WriteConfOf(daemon))
	}
}

func (s *site) awaitUp(peer string) {
	s.t.Helper()
	s.awaitReport(peer+" as up", time.Now(), func(r sitestore.Report) error {
		if p := peerIn(r, peer); !p.Up {
			return fmt.Errorf("it has %+v", p)
		}
		return nil
	})
}

func TestASiteJoinsBesideAReleasedGateway(t *testing.T) {
	program := buildProgram(t)
	gustcluster.Need(t, 2)
	for _, version := range []string{releasedapi.First, "0.3.0"} { // Later releases accept introductions.
		binary := releasedapi.Binary(t, version)
		t.Run(version, func(t *testing.T) {
			wan := netns.NewWAN(t, "eu", "old", "new")
			for _, ends := range [][2]string{{"eu", "old"}, {"eu", "new"}, {"old", "new"}} {
				wan.Connect(ends[0], ends[1], 50*time.Millisecond)
			}
			eu := startSite(t, wan, "eu", equipment{})
			old := startSite(t, wan, "old", equipment{})
			joiner := startSite(t, wan, "new", equipment{})
			old.Binary = binary
			old.Home = testbed.Storm2Home(t)
			eu.list(old)
			old.list(eu)
			for _, s := range []*site{eu, old, joiner} {
				s.startGateways()
			}
			joiner.joinThrough(eu, "--may", "run")
			eu.awaitUp("old")

			t.Log("the new site learns of the old one, which accepts no introductions")
			joiner.awaitText("site old rejects this site", "top")
			old.Daemon(gustcluster.Gateway).Stop()
			old.list(eu, joiner)
			old.startGateways()
			joiner.awaitUp("old")
			path, _ := sites.Files(old.Dir, old.name) // The first release shows no fingerprint.
			certificate, err := os.ReadFile(path)
			testbed.Must(t, err)
			joiner.gust("site", "accept", "old", roster.FingerprintOf(string(certificate)))
			submitIDs(t, eu.Site, program, 3, `gust.topology.sites={"*": ["eu", "old", "new"]}`).expectWhole()
		})
	}
}
