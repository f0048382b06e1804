// SPDX-License-Identifier: Apache-2.0

// This file reports the state that running topologies keep in the fields of their Java components.

package doctor

import (
	"context"
	"strings"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/blobs"
	"github.com/gust-stream/gust/internal/state/discovery"
)

// checkFields has a finding for each topology with Java components. Storm loses the same fields, so none of them is a difference.
func (s snapshot) checkFields(ctx context.Context, in Input) (findings []Finding, state map[string]discovery.Report) {
	state = map[string]discovery.Report{}
	for _, t := range s.topologies {
		if in.SkipFields || t.fault != nil {
			continue
		}
		f := Finding{Area: Fields, Subject: t.summary.Name, Verdict: Works}
		nimbus, err := in.Dial(ctx) // A download that fails may leave its connection unusable.
		if err != nil {
			f.note(Unchecked, "its fields and those of the remaining topologies were not analysed: "+stormcli.Explain(err).Error(), "")
			return append(findings, f), state
		}
		report := discovery.Discover(ctx, discovery.Input{
			OnStorm: s.confFault == nil && !s.isGust(), ID: t.summary.ID, Conf: t.conf, Topology: t.system,
			Sources: in.Sources, Download: blobs.Client{Nimbus: nimbus, Progress: in.Progress}.SaveJar,
			Downloaded: func(jars []string) { findings = append(findings, checkLinkage(t, jars, in)...) },
		})
		_ = nimbus.Close() // All answers have been read.
		if !report.Complete() {
			f.Verdict = Unchecked
		}
		f.Detail = strings.Join(report.Lines(in.AllFields), "\n")
		if f.Detail != "" {
			findings, state[f.Subject] = append(findings, f), report
		}
	}
	return findings, state
}
