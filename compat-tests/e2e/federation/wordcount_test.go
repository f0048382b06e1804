// SPDX-License-Identifier: Apache-2.0

// This file has a word count with spouts in two sites and counts in a third.

package federation

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// poll has the settings of this package's waits.
func poll() testbed.Poll { return testbed.Poll{Limit: 2 * time.Minute, Every: 250 * time.Millisecond} }

// start brings up sites that let each other run topologies.
func start(t *testing.T, conf string, names ...string) []*gustcluster.Site {
	t.Helper()
	return startWith(t, map[string]string{"one": "localhost"}, conf, names...)
}

// startWith is start for sites with certain supervisors.
func startWith(t *testing.T, supervisors map[string]string, conf string, names ...string) []*gustcluster.Site {
	t.Helper()
	return startSites(t, 0, supervisors, conf, names...)
}

// startSites starts sites on loopback. If GUST_TEST_ROUND_TRIP has a duration, it puts them into namespaces that are so far apart. jvms is
// the value of gustcluster.Options.JVMs.
func startSites(t *testing.T, jvms int, supervisors map[string]string, conf string, names ...string) (all []*gustcluster.Site) {
	t.Helper()
	dir := t.TempDir()
	ports, err := testbed.Ports(len(names))
	inner, err2 := testbed.PortRanges(len(names), 10)
	testbed.Must(t, err, err2)
	for _, name := range names {
		testbed.Must(t, sites.NewIdentity(dir, name))
	}
	var apart *netns.Sites
	if text := os.Getenv("GUST_TEST_ROUND_TRIP"); text != "" {
		trip, err := time.ParseDuration(text)
		testbed.Must(t, err)
		apart = netns.NewSites(t, trip, names...)
	}
	for i, name := range names {
		certificate, key := sites.Files(dir, name)
		lines := []string{
			conf, "gust.site.name: " + name, "gust.site.certificate: " + certificate, "gust.site.key: " + key, "gust.gateway.buffer.mb: 1",
			fmt.Sprintf("gust.gateway.ports: [%d, %d]", inner[i], inner[i]+9), fmt.Sprint("gust.federation.port: ", ports[i]), "gust.federation.peers:",
		}
		for j, peer := range names {
			if certificate, _ := sites.Files(dir, peer); j != i {
				lines = append(lines, fmt.Sprintf(`  - {name: %s, address: "localhost:%d", certificate: %q, may: [run]}`, peer, ports[j], certificate))
			}
		}
		options := gustcluster.Options{Dir: filepath.Join(dir, name), Supervisors: supervisors, Slots: 1, JVMs: jvms, More: lines}
		if apart != nil {
			options.More = []string{conf, "gust.gateway.buffer.mb: 1"}
			apart.Place(name, &options)
		}
		s := gustcluster.Prepare(t, options)
		t.Cleanup(func() {
			testbed.Must(t, s.Stop())
			if t.Failed() {
				t.Log(name, testbed.Tail(filepath.Join(s.Dir, gustcluster.Gateway+".out")))
			}
		})
		testbed.Must(t, s.Start(t.Context()), s.StartDaemon(t.Context(), gustcluster.Gateway))
		all = append(all, s)
	}
	return all
}

// wordsOf is the length of a sentence of the class Rows, by the arithmetic of java.util.Random.
func wordsOf(index uint64) int {
	const multiplier, mask = 0x5DEECE66D, 1<<48 - 1
	seed := (0x67757374*31 + index*0x9E3779B97F4A7C15) ^ multiplier
	return 1 + int((seed*multiplier+11)&mask>>17%6)
}

// books is the folder of the tasks' ledgers.
type books string

// acked waits until each of the two spouts has had more acks.
func (b books) acked(t *testing.T) {
	t.Helper()
	var before map[int]int
	poll().Check(t, "more acks in both sites", func() (bool, error) {
		book, err := ledger.Read(string(b))
		now, grown := map[int]int{}, 0
		for _, line := range book.Verb("sentences", "acked") {
			now[line.Task]++
		}
		if before == nil {
			before = now
		}
		for task := range now {
			if now[task] > before[task]+300 { // more than may be pending
				grown++
			}
		}
		return grown == 2, err
	})
}

// counted waits until each word of every sentence that is acked by now has been counted, and says how many words came twice.
func (b books) counted(t *testing.T) (twice int) {
	t.Helper()
	then, err := ledger.Read(string(b))
	testbed.Must(t, err)
	acked := then.Verb("sentences", "acked")
	poll().Check(t, "all acked words to be counted", func() (bool, error) {
		book, err := ledger.Read(string(b))
		seen := map[[2]string]bool{}
		for _, line := range book["count"] {
			seen[[2]string(line.Cells[2:])] = true
		}
		twice = len(book["count"]) - len(seen)
		for _, line := range acked {
			index, err := strconv.ParseUint(line.Cells[0], 10, 64)
			testbed.Must(t, err)
			for position := range wordsOf(index) {
				if !seen[[2]string{line.Cells[0], strconv.Itoa(position)}] {
					return false, nil
				}
			}
		}
		return true, err
	})
	t.Logf("%d sentences acked and counted, %d words twice", len(acked), twice)
	return twice
}
