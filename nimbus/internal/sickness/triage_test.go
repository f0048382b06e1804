// SPDX-License-Identifier: Apache-2.0

package sickness_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/sickness"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/monitor"
)

type reports = map[string]monitor.Symptoms

// site assesses a cluster once a second.
type site struct {
	sickness.Triage
	cluster sickness.Cluster
	now     time.Time
	cases   []sickness.Case
}

// newSite returns a cluster that has been healthy for a minute. Each letter names a supervisor.
func newSite(names string) *site {
	all := strings.Split(names, "")
	s := &site{cluster: sickness.Cluster{Supervisors: all, Hosts: all, Timeout: 5 * time.Second}, now: time.Unix(1000, 0)}
	s.after(time.Minute, nil)
	return s
}

// after repeats the reports for a while, and describes the cases at the end.
func (s *site) after(d time.Duration, r reports) string {
	for range d / time.Second {
		s.now = s.now.Add(time.Second)
		s.cases = s.Assess(s.cluster, r, s.now)
	}
	var lines []string
	for _, c := range s.cases {
		line := fmt.Sprint(strings.TrimPrefix(c.From+">"+c.Host, ">"), " ", c.Kind)
		if !c.Lasts() {
			line += " ended"
		}
		if c.Aside {
			line += " aside"
		}
		if c.Evicted {
			line += " evicted"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ", ")
}

func (s *site) expect(t *testing.T, d time.Duration, r reports, want string) {
	t.Helper()
	if got := s.after(d, r); got != want {
		t.Fatalf("got %q, want %q", got, want)
	}
}

func stalled(seconds int64) monitor.Symptoms {
	return monitor.Symptoms{Disk: monitor.DiskSymptoms{StalledMillis: seconds * 1000}}
}

func syncs(millis int64) monitor.Symptoms {
	return monitor.Symptoms{Disk: monitor.DiskSymptoms{SyncMillis: millis}}
}

// primaryReport returns the report of a primary that cannot reach some hosts, waits for others, and gets answers from the rest.
func primaryReport(unreachable, waiting, answering string) (s monitor.Symptoms) {
	for _, name := range unreachable {
		s.Contacts = append(s.Contacts, monitor.Contact{Supervisor: string(name), WaitMillis: 9000, UnreachableMillis: 8000})
	}
	for _, name := range waiting {
		s.Contacts = append(s.Contacts, monitor.Contact{Supervisor: string(name), WaitMillis: 9000})
	}
	for _, name := range answering {
		s.Contacts = append(s.Contacts, monitor.Contact{Supervisor: string(name), LatencyMillis: 3})
	}
	return s
}

// sending adds pending bytes to each contact of a report.
func sending(bytes int64, s monitor.Symptoms) monitor.Symptoms {
	for i := range s.Contacts {
		s.Contacts[i].PendingBytes = bytes
	}
	return s
}

func latencies(b, c, d int64) monitor.Symptoms {
	return monitor.Symptoms{Contacts: []monitor.Contact{
		{Supervisor: "b", LatencyMillis: b}, {Supervisor: "c", LatencyMillis: c}, {Supervisor: "d", LatencyMillis: d},
	}}
}

func TestAssessDiagnosesEachFault(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, hosts string
		reports     reports
		want        string
	}{
		{"a short stall", "abcd", reports{"a": stalled(4)}, ""},
		{"a stall", "abcd", reports{"a": stalled(5)}, "a stalled disk aside evicted"},
		{"a disk explains the waits for it", "abcd", reports{"a": primaryReport("", "b", "cd"), "b": stalled(6)}, "b stalled disk aside evicted"},
		{"the only machine", "a", reports{"a": stalled(60)}, "a stalled disk"},
		{"a shared disk", "abcd", reports{"a": stalled(8), "b": stalled(2), "c": stalled(2)}, "a stalled disk"},
		{"too many disks", "abcde", reports{"a": stalled(8), "b": stalled(8)}, "a stalled disk aside evicted, b stalled disk"},
		{"one link", "abcd", reports{"a": primaryReport("b", "", "cd")}, "a>b silent link aside"},
		{"the only link", "ab", reports{"a": primaryReport("b", "", "")}, "a>b silent link aside"},
		{"a primary that reaches nobody", "abcd", reports{"a": primaryReport("bcd", "", ""), "b": primaryReport("a", "", "cd")}, "a cut off aside evicted"},
		{
			"a primary whose large commit takes long", "abcd",
			reports{"a": sending(10e6, primaryReport("", "bcd", ""))},
			"a>b silent link aside, a>c silent link aside, a>d silent link",
		},
		{"a primary whose small commit reaches nobody", "abcd", reports{"a": primaryReport("", "bcd", "")}, "a cut off aside evicted"},
		{"a primary that waits for two of three", "abcd", reports{"a": primaryReport("", "bc", "d")}, "a>b silent link aside, a>c silent link aside"},
		{
			"a primary that waits for two disks", "abcdef",
			reports{"a": primaryReport("", "bc", ""), "b": stalled(8), "c": stalled(8)},
			"b stalled disk aside evicted, c stalled disk aside evicted",
		},
		{"a lost host", "abc", reports{"a": primaryReport("de", "", "bc")}, ""},
		{"a report of a lost host", "abc", reports{"d": stalled(60)}, ""},
		{"a slow disk", "abcd", reports{"a": latencies(500, 3, 3), "b": syncs(500)}, "b slow disk aside"},
		{"all disks are slow", "abcd", reports{"a": syncs(500), "b": syncs(400), "c": syncs(600), "d": syncs(900)}, ""},
		{"a disk is somewhat slower", "abc", reports{"a": syncs(100), "b": syncs(100), "c": syncs(500)}, ""},
		{"a slow link", "abcd", reports{"a": latencies(500, 3, 3)}, "a>b slow link aside"},
		{"all links of a primary are slow", "abcd", reports{"a": latencies(500, 300, 400)}, "a slow network aside evicted"},
		{"its changes are large", "abcd", reports{"a": sending(100e3, latencies(500, 300, 400))}, ""},
		{"its processor is starved", "abcd", reports{"a": latencies(500, 300, 400), "b": syncs(60)}, ""},
		{"all disks crawl", "abc", reports{"a": syncs(2000), "b": syncs(3000), "c": syncs(2500)}, "a slow disk, b slow disk, c slow disk"},
		{"a hung disk comes before a slow one", "abcd", reports{"a": syncs(500), "b": stalled(8)}, "b stalled disk aside evicted, a slow disk"},
		{"negative values", "abcd", reports{"a": stalled(-9), "b": syncs(math.MinInt64), "c": latencies(-500, -1, math.MinInt64+1)}, ""},
	} {
		if got := newSite(c.hosts).after(30*time.Second, c.reports); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func TestSlownessMustPersist(t *testing.T) {
	t.Parallel()
	s := newSite("abcd")
	for range 40 {
		s.expect(t, 15*time.Second, reports{"a": syncs(900)}, "")
		s.expect(t, time.Second, reports{"a": syncs(30)}, "")
		s.expect(t, 15*time.Second, reports{"a": latencies(500, 300, 400)}, "")
		s.expect(t, time.Second, nil, "")
	}
}

func TestEachRelapseDoublesTheProbation(t *testing.T) {
	t.Parallel()
	s := newSite("abcd")
	for _, minutes := range []time.Duration{1, 2, 4, 8, 16, 32, 32} {
		s.expect(t, time.Second, reports{"a": stalled(8)}, "a stalled disk aside evicted")
		s.expect(t, minutes*time.Minute-time.Second, nil, "a stalled disk ended aside")
		s.expect(t, time.Second, nil, "")
	}
	s.expect(t, time.Hour, nil, "")
	s.expect(t, time.Second, reports{"a": stalled(8)}, "a stalled disk aside evicted")
	s.expect(t, time.Minute, nil, "")
}

func TestASickHostIsSetAsideInsteadOfAHostOnProbation(t *testing.T) {
	t.Parallel()
	s := newSite("abcd")
	s.expect(t, time.Second, reports{"a": stalled(5)}, "a stalled disk aside evicted")
	s.expect(t, time.Second, reports{"b": stalled(5)}, "b stalled disk aside evicted")
}

func TestWaitingForALostHostIsNoLinkFault(t *testing.T) {
	t.Parallel()
	s := newSite("abcd")
	all := s.cluster.Hosts
	waiting := reports{"a": primaryReport("d", "", "bc")}
	s.cluster.Hosts = all[:3]
	s.expect(t, time.Minute, waiting, "")
	s.cluster.Hosts = all
	s.expect(t, 5*time.Second, waiting, "")
	s.expect(t, 2*time.Second, waiting, "a>d silent link aside")
}

func TestMark(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name     string
		reports  reports
		primary  replica.Peer
		replicas int
		full     string
	}{
		{"a hung disk", reports{"b": stalled(5)}, "a", 3, "b"},
		{"a slow disk", reports{"b": syncs(500)}, "a", 2, "b"},
		{"a slow disk that is needed", reports{"b": syncs(500)}, "a", 3, ""},
		{"the primary of a link", reports{"a": primaryReport("b", "", "cd")}, "a", 1, "b"},
		{"another primary", reports{"a": primaryReport("b", "", "cd")}, "c", 1, ""},
		{"a legacy primary", reports{"b": stalled(5)}, "d", 1, ""},
	} {
		s := newSite("abcd")
		s.after(time.Minute, c.reports)
		live := []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}, {Peer: "d", Legacy: true}}
		var full strings.Builder
		for _, host := range sickness.NewAvoidance(s.cases).Mark(live, c.primary, c.replicas) {
			if host.Full {
				full.WriteString(string(host.Peer))
			}
		}
		if full.String() != c.full || slices.ContainsFunc(live, func(c replica.Candidate) bool { return c.Full }) {
			t.Errorf("%s: %q count as full, want %q; the input is %+v", c.name, full.String(), c.full, live)
		}
	}
}

func TestFullDisksAreRelievedOnlyIfTheOthersSuffice(t *testing.T) {
	t.Parallel()
	// A capital letter is a host with a full disk.
	for hosts, want := range map[string]string{"abc": "[]", "Abc": "[A]", "Ab": "[]", "ABcde": "[]", "ABcdef": "[A B]", "A": "[]"} {
		var live []replica.Candidate
		for _, name := range hosts {
			live = append(live, replica.Candidate{Peer: replica.Peer(name), Full: name < 'a'})
		}
		if got := fmt.Sprint(sickness.FullToRelieve(live, 1)); got != want {
			t.Errorf("%s: got %s, want %s", hosts, got, want)
		}
	}
}

func TestWaitingForARecoveredDiskIsNoLinkFault(t *testing.T) {
	t.Parallel()
	s := newSite("abcd")
	waiting := monitor.Symptoms{Supervisor: "a", Contacts: []monitor.Contact{{Supervisor: "b", WaitMillis: 14_000}}}
	s.expect(t, 10*time.Second, reports{"a": waiting, "b": stalled(14)}, "b stalled disk aside evicted")
	s.expect(t, 2*time.Second, reports{"a": waiting}, "b stalled disk ended aside")
}

func TestAReplacedHostDoesNotCountTowardsTheLimits(t *testing.T) {
	t.Parallel()
	s := newSite("abcde")
	hung := reports{"a": stalled(8), "b": stalled(8)}
	s.expect(t, time.Second, hung, "a stalled disk aside evicted, b stalled disk")
	s.cluster.Replaced = []string{"a"}
	s.expect(t, time.Second, hung, "a stalled disk aside evicted, b stalled disk aside evicted")
	hung["c"] = stalled(8)
	s.expect(t, time.Second, hung, "a stalled disk aside evicted, b stalled disk aside evicted, c stalled disk")
	s.cluster.Replaced = []string{"a", "b"}
	s.expect(t, time.Second, hung, "a stalled disk aside evicted, b stalled disk aside evicted, c stalled disk aside evicted")
	hung["d"] = stalled(8)
	hung["e"] = stalled(8)
	s.cluster.Replaced = []string{"a", "b", "c"}
	s.expect(t, time.Second, hung,
		"a stalled disk aside evicted, b stalled disk aside evicted, c stalled disk aside evicted, d stalled disk, e stalled disk")
}
