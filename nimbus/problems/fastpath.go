// SPDX-License-Identifier: Apache-2.0

// This file reports Java workers that have turned their fast path off.

package problems

import (
	"fmt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

// FastPathNotice says why a worker has turned its fast path off.
type FastPathNotice struct {
	Host   string
	Port   int32
	Reason string
}

// fastPathOff reports one problem for a topology, because its workers usually have the same reason.
func (l check) fastPathOff(t *Topology) {
	if len(t.FastPathNotices) == 0 {
		return
	}
	n := t.FastPathNotices[0]
	l.add(t, monitor.Problem{
		Kind: monitor.ProblemFastPathOff, Severity: monitor.Notice,
		What:   "Java workers run without the fast path, at Storm's speed",
		Why:    rootcause.Abridged(fmt.Sprintf("the worker on %s:%d has turned it off, because %s", n.Host, n.Port, n.Reason), monitor.LongestWhy),
		Advice: "remove the cause, which can take another release of Storm or gust, or update the topology with " + config.GustWorkerJavaFast + " set to false",
	})
}
