// SPDX-License-Identifier: Apache-2.0

// This file reports keyed state that has more than one history, or has lost its topology.

package problems

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/monitor"
)

// idleConflicts reports the conflicts and the gaps of topologies that are not running, as problems of the site.
func (l check) idleConflicts() {
	for topology, states := range l.Idle {
		for _, s := range states {
			where := monitor.Where{Component: topology + "/" + s.Component}
			if s.Gapped > 0 {
				l.add(nil, s.gap(termtext.ShellWord(topology), where))
				continue
			}
			l.add(nil, s.conflict(topology, where))
		}
	}
}

func (s State) conflict(topology string, where monitor.Where) monitor.Problem {
	p := monitor.Problem{
		Kind: monitor.ProblemStateConflict, Severity: monitor.Critical, Where: where,
		What:   fmt.Sprintf("the keyed state of %s of %q in topology %s has conflicting histories", count(s.Conflicting, "task"), s.Component, topology),
		Why:    fmt.Sprintf("the cluster state does not account for the data on %s; nothing was deleted", strings.Join(s.Holders, ", ")),
		Advice: fmt.Sprintf("compare them with gust state conflicts %s, then choose one with gust state resolve %[1]s --keep current|other", topology),
	}
	if s.Unrecorded > 0 {
		p.Why += fmt.Sprintf(", and %s cannot start", count(s.Unrecorded, "task"))
		p.Advice = fmt.Sprintf("compare them with gust state conflicts %s, then name the holder of the right one with gust state resolve %[1]s --keep NODE", topology)
	}
	return p
}

func (l check) orphans() {
	for _, topology := range l.Vanished {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemStateOrphaned, Severity: monitor.Critical, Component: topology,
			What:   fmt.Sprintf("topology %s has keyed state, but is missing from the cluster state", topology),
			Why:    "ZooKeeper has lost its data or was restored from a backup",
			Advice: "submit it again, or give the state up with: gust state rm " + topology + " --all-machines",
		})
	}
}
