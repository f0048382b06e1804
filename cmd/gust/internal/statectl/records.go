// SPDX-License-Identifier: Apache-2.0

// This file reads replica-set records.

package statectl

import (
	"context"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Records returns the replica-set records of the states that match a filter.
func Records(ctx context.Context, state *cluster.State, filter Filter) (map[stateapi.Name]*replica.SetRecord, error) {
	all, _, err := statestore.New(state).Records(ctx)
	if err != nil {
		return nil, err
	}
	records := map[stateapi.Name]*replica.SetRecord{}
	for i := range all {
		if filter.Matches(all[i].Def.Name) {
			records[all[i].Def.Name] = &all[i].Word
		}
	}
	return records, nil
}
