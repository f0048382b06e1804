// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// allowedHosts returns the indices of the hosts that each replica may use. A host is written as its machine, its zone and the replica
// that runs on it.
func allowedHosts(name string, hosts ...string) (allowed [2]string) {
	var all []sidedHost
	for _, h := range hosts {
		all = append(all, sidedHost{machine: h[:1], zone: h[1:2], runs: strings.Index("01-", h[2:3]), full: len(h) > 3})
	}
	for side := range allowed {
		for i, avoided := range avoidedHosts(name, side, all, 2) {
			if !avoided {
				allowed[side] += strconv.Itoa(i)
			}
		}
	}
	return allowed
}

func TestTheReplicasOfADataflowDivideTheHosts(t *testing.T) {
	t.Parallel()
	for hosts, wants := range map[string][]string{
		"aa0 bb1":             {"[01 01]"},
		"aa0 bb1 cc-":         {"[02 12]"},
		"aa0 bb1 cc- dd-":     {"[02 13]", "[03 12]"},
		"aa0 bb1 cc0 dd1":     {"[02 13]"},
		"aa0 bb1 aa- bb-":     {"[0123 0123]"},
		"aa0 bb1 cc-full":     {"[012 012]"},
		"ax0 by1 cy- dx- ex-": {"[034 12]"},
		"ax0 bx1 cx- dx-":     {"[02 13]", "[03 12]"},
	} {
		for i := range 20 {
			if got := fmt.Sprint(allowedHosts(fmt.Sprint("job", i), strings.Fields(hosts)...)); !slices.Contains(wants, got) {
				t.Fatalf("among %s, the replicas may use %s, want one of %s", hosts, got, wants)
			}
		}
	}
}

func TestAStateLeavesTheOtherReplicasMachineOnlyWhenItHasAnother(t *testing.T) {
	t.Parallel()
	m, _ := modeltest.Dataflow("a:1", "c:1", "b:1", "d:1")
	def := stateapi.Definition{Topology: "flow", Component: "count", Shards: 1, Encoder: stateapi.DataflowEncoder}
	live := (&sides{find: m.ByName, infos: m.Supervisors()}).mark(&def, []replica.Candidate{{Peer: "a"}, {Peer: "b"}, {Peer: "c"}, {Peer: "d"}}, 1)
	site := replica.Site{Shards: 1, Copies: 1, Live: live}
	c, _ := replica.Config{Epoch: 1, Owner: "a", Opened: true, Copies: [][]replica.Peer{{"b"}}, Learners: [][]replica.Peer{nil}}.Repair(site)
	if got := fmt.Sprint(c.Copies, c.Learners); got != "[[b]] [[c]]" {
		t.Fatalf("the replicas and the learners are %s", got)
	}
	c, _ = c.Reported("a", map[int][]replica.Peer{0: {"c"}})
	if c, _ = c.Repair(site); fmt.Sprint(c.Copies) != "[[c]]" {
		t.Errorf("the replicas are %v once the learner has caught up", c.Copies)
	}
}
