// SPDX-License-Identifier: Apache-2.0

// This file reports machines of the cluster that its daemons refuse.

package problems

import "github.com/gust-stream/gust/thrift/monitor"

// Refusal is a machine whose Address a daemon has refused in the last minute. By names the daemon.
type Refusal struct {
	Host, Address, By string
}

func (l check) refusals() {
	for _, r := range l.Refusals {
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemHostRefused, Severity: monitor.Critical, Host: r.Host, Key: r.Address,
			What:   r.By + " refuses the machine " + r.Host,
			Why:    "its address " + r.Address + " is not in gust.trusted.networks",
			Advice: "Add that address to gust.trusted.networks on each machine, and restart the daemons and then the workers.",
		})
	}
}
