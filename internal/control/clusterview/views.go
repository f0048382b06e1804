// SPDX-License-Identifier: Apache-2.0

// This file binds the calls to their payloads, and removes hidden topologies from a gateway's report.

package clusterview

import (
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/thrift/extension"
)

// Events returns the stored events, the oldest first.
func Events() extension.Method[struct{}, []cluster.Event] {
	return extension.Bind[struct{}, []cluster.Event](extension.GetEvents)
}

// States returns the locations and sizes of keyed states, and never their content.
func States() extension.Method[struct{}, []stateview.Line] {
	return extension.Bind[struct{}, []stateview.Line](extension.GetStates)
}

// Sites returns the last report of the site's gateway.
func Sites() extension.Method[struct{}, sitestore.Report] {
	return extension.Bind[struct{}, sitestore.Report](extension.GetSites)
}

// Narrow removes the topologies from a report for which seen returns false.
func Narrow(report *sitestore.Report, seen func(id string) bool) {
	report.Flows = slices.DeleteFunc(report.Flows, func(f multisite.Flow) bool { return !seen(f.Topology) })
	report.Parts = slices.DeleteFunc(report.Parts, func(p multisite.Part) bool { return !seen(p.Topology) })
	if a := report.Advice; a != nil && a.Slide != nil && !seen(a.Slide.Topology) {
		a.Slide, a.Why = nil, ""
	}
}
