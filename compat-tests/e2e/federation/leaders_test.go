// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file kills or pauses the leading Nimbus of the home, the source and the target at each step of a slide.

package federation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

// withTwoNimbuses gives a site a second Nimbus, and starts its UI.
func withTwoNimbuses(t *testing.T, s *gustcluster.Site) *pair {
	t.Helper()
	editConf(t, filepath.Join(s.Dir, "conf"), filepath.Join(s.Dir, "conf"), "nimbus.seeds: "+bothHosts)
	for _, daemon := range []string{"one", gustcluster.Gateway, gustcluster.UI} {
		editConf(t, confOf(s, daemon), confOf(s, daemon), "nimbus.seeds: "+bothHosts)
	}
	s.Daemon("one").Stop()
	s.Daemon(gustcluster.Gateway).Stop()
	nimbuses := startPair(t, s, gustcluster.Nimbus, "nimbus.seeds: "+bothHosts, "storm.zookeeper.session.timeout: 6000")
	testbed.Must(t, s.StartDaemon(t.Context(), gustcluster.UI))
	awaitLeader(t, s, "Not a Leader")
	_, err := s.Launch("one")
	testbed.Must(t, err, s.StartDaemon(t.Context(), gustcluster.Gateway))
	return nimbuses
}

// awaitLeader waits until the site's UI shows one leader, and the other Nimbus with the given status, or with any if that is "".
// It returns the leader's index.
func awaitLeader(t *testing.T, s *gustcluster.Site, other string) (leader int) {
	t.Helper()
	poll().Check(t, "the UI to show a leader", func() (bool, error) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/api/v1/nimbus/summary", s.UIPort), nil)
		testbed.Must(t, err)
		response, err := http.DefaultClient.Do(request)
		testbed.Must(t, err)
		var page struct {
			Nimbuses []struct{ Host, Status string }
		}
		testbed.Must(t, json.NewDecoder(response.Body).Decode(&page), response.Body.Close())
		status := map[string]string{}
		for _, n := range page.Nimbuses {
			status[n.Host] = n.Status
		}
		for leader = range 2 {
			if second := status[hostOf(1-leader)]; status[hostOf(leader)] == "Leader" && second != "Leader" && (other == "" || second == other) {
				return true, nil
			}
		}
		return false, nil
	})
	return leader
}

// stepOf returns the index in slideSteps of the last step that a slide of "linked" to a site has reached, or -1.
func stepOf(p multisite.Placement, to string) int {
	switch {
	case slices.Equal(p.Sites["linked"], []string{to}):
		return 4
	case p.Decided():
		return 3
	case p.InLastStep():
		return 2
	case p.Bringing != nil:
		return 1
	case p.Has(to):
		return 0
	}
	return -1
}

func slideSteps() []string {
	return []string{"invitation", "announcement", "synchronous phase", "decision", "switch", "arrival"}
}

// awaitStep waits until a site has stored a placement of at least the given step.
func awaitStep(t *testing.T, s *gustcluster.Site, to string, step int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	state, err := s.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	testbed.Must(t, testbed.Await(ctx, slideSteps()[step], 2*time.Millisecond, func() (bool, error) {
		records, err := sitestore.New(state).Topologies(ctx)
		return len(records) == 1 && stepOf(records[0].Plan.Placement, to) >= step, err
	}))
}

func TestSlidesOutlastTheLeaders(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget)
	program := buildCounting(t)
	for _, role := range []string{"home", "source", "target"} {
		for _, fault := range []string{"killed", "paused"} {
			t.Run(role+" "+fault, func(t *testing.T) {
				t.Parallel()
				slideUnderFaults(t, program, role, fault)
			})
		}
	}
}

// slideUnderFaults slides a stateful bolt back and forth between us and asia, with the fault at another step each time.
func slideUnderFaults(t *testing.T, program, role, fault string) {
	t.Helper()
	sites, nimbuses := map[string]*gustcluster.Site{}, map[string]*pair{}
	for _, s := range start(t, countingConf, "eu", "us", "asia") {
		name := filepath.Base(s.Dir)
		sites[name] = s
		if (name == "eu") == (role == "home") {
			nimbuses[name] = withTwoNimbuses(t, s)
		}
	}
	_, counts := submitCounting(t, sites["eu"], program)
	counts()
	poll().Check(t, "the home to be ready for the slide", func() (bool, error) {
		text, _ := try(t, sites["eu"], "slide counting linked --to asia --dry-run")
		return strings.Contains(text, "keyed state is replicated"), nil
	})
	from, to := "us", "asia"
	for step, name := range slideSteps() {
		victim := nimbuses[map[string]string{"home": "eu", "source": from, "target": to}[role]]
		leader, began := awaitLeader(t, victim.site, "Not a Leader"), time.Now()
		result := make(chan error, 1)
		go func() {
			text, err := try(t, sites["eu"], "slide counting linked --to "+to)
			if err != nil {
				err = fmt.Errorf("the slide with a fault in the %s: %w: %s", name, err, text)
			}
			result <- err
		}()
		if name == "arrival" {
			awaitStep(t, sites[to], to, step-1)
		} else {
			awaitStep(t, sites["eu"], to, step)
		}
		if fault == "killed" {
			victim.processes[leader].Kill()
		} else {
			victim.processes[leader].Signal(syscall.SIGSTOP)
		}
		testbed.Must(t, <-result)
		counts()
		if awaitLeader(t, victim.site, "") == leader {
			t.Errorf("the UI still shows the %s Nimbus as the leader", fault)
		}
		t.Logf("%s: the state is whole in %s after %v", name, to, time.Since(began).Round(time.Second/10))
		if fault == "killed" {
			victim.start(t, leader)
		} else {
			victim.processes[leader].Signal(syscall.SIGCONT)
		}
		from, to = to, from
	}
}
