// SPDX-License-Identifier: Apache-2.0

// Reading the errors that a topology's components have reported.

package statistics

import (
	"context"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Errors reads the errors of all components that have tasks, in all sites.
func (st *Cache) Errors(ctx context.Context, t *model.Topology, now *model.CombinedStats, choice storm.NumErrorsChoice) (map[string][]*storm.ErrorInfo, error) {
	faulty, err := st.Store.Faulty(ctx, t.ID)
	if err != nil && !apierr.Damaged(ctx, err) {
		return nil, err
	}
	out := map[string][]*storm.ErrorInfo{}
	for _, component := range t.Code.Tasks {
		if _, done := out[component]; done || topology.AtGateway(component) {
			continue
		}
		var list []*storm.ErrorInfo
		switch {
		case choice == storm.NumErrorsChoice_NONE || !faulty[component]:
		case choice == storm.NumErrorsChoice_ONE:
			last, err := st.lastError(ctx, t.ID, component)
			if err != nil && !apierr.Damaged(ctx, err) {
				return nil, err
			}
			if last != nil {
				list = append(list, last)
			}
		default:
			all, err := st.Store.Errors(ctx, t.ID, component)
			if err != nil && !apierr.Damaged(ctx, err) {
				return nil, err
			}
			list = WithoutNotices(all)
		}
		out[component] = now.WithErrors(component, list, choice)
	}
	return out, nil
}
