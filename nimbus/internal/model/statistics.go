// SPDX-License-Identifier: Apache-2.0

// The statistics of a topology, as package statistics passes them to other parts.

package model

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// CombinedStats holds the statistics of a topology in all its sites. It is immutable.
type CombinedStats struct {
	*stats.Topology
	// Local is this site's part.
	Local *stats.Topology
	// Errors are those of other sites, by component.
	Errors map[string][]*storm.ErrorInfo
	// Sources are those of the regional spouts in other sites.
	Sources []SpoutSource
}

// SpoutSource is what a regional Kafka spout reads in one site.
type SpoutSource struct {
	Site, Spout string
	kafkaspout.Source
}

// WithErrors merges the other sites' errors into a component's own, newest first, and keeps as many as choice asks for.
func (w *CombinedStats) WithErrors(component string, own []*storm.ErrorInfo, choice storm.NumErrorsChoice) []*storm.ErrorInfo {
	all := append([]*storm.ErrorInfo{}, own...)
	if choice == storm.NumErrorsChoice_NONE || len(w.Errors[component]) == 0 {
		return all
	}
	all = append(all, w.Errors[component]...)
	slices.SortStableFunc(all, func(a, b *storm.ErrorInfo) int { return cmp.Compare(b.ErrorTimeSecs, a.ErrorTimeSecs) })
	if choice == storm.NumErrorsChoice_ONE {
		return all[:1]
	}
	return all
}
