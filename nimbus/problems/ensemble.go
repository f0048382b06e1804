// SPDX-License-Identifier: Apache-2.0

// This file reports the members of the ZooKeeper ensemble that are down.

package problems

import (
	"fmt"

	"github.com/gust-stream/gust/thrift/monitor"
)

// Ensemble is the ZooKeeper ensemble as Nimbus sees it.
type Ensemble struct {
	Size int
	Down []Member
}

// Member is a server of the ensemble that does not serve. Server is its host and port.
type Member struct{ Server, Why string }

func (l check) ensemble() {
	if l.Ensemble == nil {
		return
	}
	size := l.Ensemble.Size
	serving := size - len(l.Ensemble.Down)
	for _, m := range l.Ensemble.Down {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemZooKeeperDown, Severity: monitor.Warning, Key: m.Server, What: "the ZooKeeper server " + m.Server + " is down",
			Why:    fmt.Sprintf("%s; %d of %d members serve, and the cluster stops with fewer than %d", m.Why, serving, size, size/2+1),
			Advice: "start it again, or read its log and check that Nimbus reaches it; stop no other member until then",
		})
	}
}
