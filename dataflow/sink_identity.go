// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file decides whether a transactional sink continues its own checkpoint, a restored one, or a copy of another job's.
//
// A new job and a copy take their ID from the origin that the host provides. A crash does not change that, so they can abort what they
// have left even before a checkpoint has stored the ID.

import (
	"cmp"

	"github.com/gust-stream/gust/dataflow/internal/ambient"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
)

// identity has Task.JobID, and the Home and Load of the worker that stored it. Release 0.2.0 stored only the first.
type identity struct{ job, home, load string }

// identityKeys has the one-letter state key of each field.
const identityKeys = "jol"

func (id *identity) fields() [len(identityKeys)]*string {
	return [...]*string{&id.job, &id.home, &id.load}
}

func readIdentity(state graph.State) (id identity, err error) {
	for i, field := range id.fields() {
		value, _, err := state.Get(nil, []byte{identityKeys[i]})
		if err != nil {
			return id, err
		}
		*field = string(value)
	}
	return id, nil
}

func (id *identity) put(changes *stateapi.Batch) {
	for i, field := range id.fields() {
		if *field != "" {
			changes.Put([]byte{identityKeys[i]}, []byte(*field))
		}
	}
}

// at returns the identity with which a stored one continues in a worker.
func (id *identity) at(w ambient.Worker) (next identity, restored bool) {
	next = identity{id.job, cmp.Or(w.Home, id.home), cmp.Or(w.Load, id.load)}
	loaded := next.load != id.load
	moved := next.home != id.home && (id.home != "" || loaded)
	if id.job == "" || moved {
		next.job = w.Origin
	}
	return next, id.job != "" && (loaded || moved)
}
