// SPDX-License-Identifier: Apache-2.0

// This file adds to a report what the workers have noted about the costs of their kept fields.

package discovery

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
)

// Cost is what a field costs the task for which it is most expensive.
type Cost struct {
	fieldstate.Cost
	// InSnapshot says that the worker keeps it in the snapshot, whatever the analysis has expected.
	InSnapshot bool `json:"in_snapshot"`
	// How is the worker's own description of the way in which it keeps the field.
	How string `json:"how,omitempty"`
}

func (c *Cost) String() string {
	took := time.Duration(c.Micros) * time.Microsecond
	if c.InSnapshot {
		return fmt.Sprintf("%d bytes of a snapshot; a commit encodes that for %v and writes %d bytes", c.Size, took, c.Bytes)
	}
	return fmt.Sprintf("%d entries; a commit encodes them for %v and writes %d bytes", c.Size, took, c.Bytes)
}

// AddCosts reads the catalogs of a topology's field states. It adds nothing if the caller may not read them.
func (r Report) AddCosts(ctx context.Context, nimbus relay.Caller, scope relay.Scope) {
	found, err := inspect.Get().Ask(ctx, nimbus, scope, "", inspect.GetRequest{Keys: [][]byte{[]byte(fieldstate.CatalogKey)}})
	if err == nil {
		r.addCosts(found.Parts)
	}
}

func (r Report) addCosts(parts []inspect.Part) {
	for _, part := range parts {
		c := r.Components[fieldstate.BoltOf(part.Component, part.Encoder)]
		if c == nil || part.Encoder != fieldstate.Encoder || len(part.Entries) == 0 {
			continue
		}
		catalog, _ := fieldstate.ParseCatalog(part.Entries[0].Value) // The worker reports damage.
		for _, stored := range catalog {
			c.addCost(stored)
		}
	}
}

func (c *Component) addCost(stored fieldstate.Field) {
	for i := range c.Fields {
		f := &c.Fields[i]
		if f.Path == stored.Path && stored.Cost != (fieldstate.Cost{}) && (f.Cost == nil || f.Cost.Micros < stored.Cost.Micros) {
			f.Cost = &Cost{Cost: stored.Cost, InSnapshot: stored.Map == 0, How: stored.How}
		}
	}
}

// surprises reports whether the worker gives a reason for a snapshot, or for values on the heap, that the analysis has not given.
func (f Field) surprises() bool {
	if f.Cost == nil || f.How == "snapshot" {
		return false
	}
	return errcode.AddsReason(f.Cost.How, f.Reason)
}
