// SPDX-License-Identifier: Apache-2.0

// This file reports daemons that refuse to run because another has their identity.

package problems

import "github.com/gust-stream/gust/thrift/monitor"

// Duplicate is such a daemon. Why names the other, and Remedy says how this one gets an identity of its own.
type Duplicate struct {
	Kind, Host, Why, Remedy string
	// Superseded is set if it is the original, and may have data that the other lacks.
	Superseded bool
}

func (l check) duplicates() {
	for _, d := range l.Duplicates {
		severity := monitor.Warning
		if d.Superseded {
			severity = monitor.Critical
		}
		l.add(nil, monitor.Problem{
			Kind: monitor.ProblemDaemonDuplicate, Severity: severity, Host: d.Host, Key: d.Kind + "/" + d.Host,
			What: "a " + d.Kind + " on " + d.Host + " refuses to run", Why: d.Why, Advice: d.Remedy,
		})
	}
}
