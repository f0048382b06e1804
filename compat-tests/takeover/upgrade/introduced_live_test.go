// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file upgrades a federation in which release 0.4.0 has given rights to introduced sites, which needed no acceptance then.

package upgrade

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

// hub invites all others. The topology of east runs in west, and south reads a stream of east. west and south have nothing in common.
func TestIntroducedSitesKeepTheirRights(t *testing.T) {
	today := testbed.Gust(t)
	released := releasedapi.Binary(t, "0.4.0")
	dir := t.TempDir()
	out := newNotes(t)
	site := func(name string, port int, supervisors map[string]string) *gustcluster.Site {
		writeLastingIdentity(t, dir, name)
		certificate, key := sites.Files(dir, name)
		s := open(t, gustcluster.Options{
			Dir: filepath.Join(dir, name), Binary: released, FirstPort: port + 20, Slots: 2, Supervisors: supervisors,
			More: []string{
				"gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key,
				fmt.Sprintf("gust.gateway.ports: [%d, %d]", port+1, port+9), fmt.Sprint("gust.federation.port: ", port),
			},
		})
		start(t, s)
		awaitOutput(t, s, "This is site", "site", "ls")
		return s
	}
	hub := site("hub", firstPort+500, nil)
	east := site("east", firstPort+600, map[string]string{"one": "localhost"})
	west := site("west", firstPort+700, map[string]string{"one": "localhost"})
	south := site("south", firstPort+800, nil)
	for _, s := range []*gustcluster.Site{east, west, south} {
		token, err := command(t, hub, "", "site", "invite", "--address", fmt.Sprint("127.0.0.1:", firstPort+500))
		testbed.Must(t, err)
		run(t, s, "site", "join", regexp.MustCompile(`gust1-\S+`).FindString(token), "--address", fmt.Sprint("127.0.0.1:", s.FirstPort-20))
	}
	awaitOutput(t, west, "may: run", "site", "grant", "east", "run")
	awaitOutput(t, east, "west", "site", "ls")
	run(t, east, "submit", "testdata/numbers.yaml", "-c", `gust.topology.sites={"sink": "west"}`)
	run(t, east, "stream", "create", "trades", "symbol:string", "price:float")
	run(t, east, "stream", "grant", "trades", "south")
	_, err := command(t, east, rows, "stream", "publish", "trades")
	testbed.Must(t, err)
	awaitOutput(t, south, rows, "stream", "tail", "east/trades", "--json")

	upgrade := func(s *gustcluster.Site, daemons ...string) {
		s.Binary = today
		for _, name := range daemons {
			testbed.Must(t, s.Kill(name), s.StartDaemon(t.Context(), name))
		}
	}
	upgrade(east, gustcluster.Gateway)
	awaitOutput(t, east, "site west, which site hub has introduced, is a member of the topology numbers", "events")
	awaitOutput(t, east, "site south, which site hub has introduced, is a reader of the stream east/trades", "events")
	run(t, east, "site", "grant", "hub", "relay") // The old Nimbus writes the roster.
	awaitOutput(t, south, rows, "stream", "tail", "east/trades", "--json")
	upgrade(east, gustcluster.Nimbus)
	upgrade(west, gustcluster.Nimbus, gustcluster.Gateway)
	upgrade(south, gustcluster.Nimbus, gustcluster.Gateway)
	awaitOutput(t, west, "site east, which site hub has introduced, is the holder of a grant", "events")
	out.emit(t, "sent", numbers)
	out.await(t, "received", numbers)
	awaitOutput(t, south, rows, "stream", "tail", "east/trades", "--json")

	if text, err := command(t, west, "", "site", "grant", "south", "run"); err == nil || !strings.Contains(text+err.Error(), "gust site accept south") {
		t.Errorf("a grant to a site on which nothing relied: %s, %v", text, err)
	}
	awaitOutput(t, west, "not accepted", "site", "ls")
	awaitOutput(t, west, "go with it: south.", "site", "rm", "hub", "--dry-run")
	shown, err := command(t, south, "", "site", "ls")
	testbed.Must(t, err)
	run(t, west, "site", "accept", "south", regexp.MustCompile(`[0-9a-f]{32}`).FindString(shown))
	run(t, west, "site", "grant", "south", "run")

	token, err := command(t, west, "", "site", "invite", "--name", "north")
	testbed.Must(t, err)
	awaitOutput(t, west, "north", "site", "invitations")
	awaitOutput(t, west, "is withdrawn", "site", "invitations", "--withdraw", regexp.MustCompile(`gust1-\S+`).FindString(token))
}
