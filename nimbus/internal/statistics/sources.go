// SPDX-License-Identifier: Apache-2.0

// This file collects the notices in which regional Kafka spouts say what they read.

package statistics

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// splitSources separates those notices from the errors of a site's components.
func splitSources(site string, reported map[string][]*storm.ErrorInfo) (errors map[string][]*storm.ErrorInfo, sources []model.SpoutSource) {
	errors = map[string][]*storm.ErrorInfo{}
	for component, list := range reported {
		for _, e := range list {
			if source, is := kafkaspout.ParseSource(e.Error); is {
				sources = append(sources, model.SpoutSource{Site: site, Spout: component, Source: source})
			} else {
				errors[component] = append(errors[component], e)
			}
		}
	}
	return errors, sources
}

// SpoutSources returns what the regional spouts of all sites read, as far as they have said so.
func (st *Cache) SpoutSources(ctx context.Context, t *model.Topology, now *model.CombinedStats) ([]model.SpoutSource, error) {
	if t.MultiSite == nil {
		return nil, nil
	}
	own := map[string][]*storm.ErrorInfo{}
	for id := range t.MultiSite.Plan.Placement.Regions {
		if t.Code.User.Spouts[id] == nil {
			continue
		}
		reported, err := st.Store.Errors(ctx, t.ID, id)
		if err != nil && !apierr.Damaged(ctx, err) {
			return nil, err
		}
		own[id] = reported
	}
	_, sources := splitSources(t.MultiSite.Here, own)
	return slices.Concat(sources, now.Sources), nil
}
