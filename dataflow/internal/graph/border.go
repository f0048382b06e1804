// SPDX-License-Identifier: Apache-2.0

package graph

// This file describes the edges between the parts of a dataflow that runs in several sites.

import "github.com/gust-stream/gust/internal/format/statetype"

// Border describes an edge between two sites. It begins at an outbox, which is a sink of the sending part, and ends at an inbox, which is a
// source of the receiving part. Both have the same number of tasks, and each task of the inbox reads the task of the outbox with its index.
type Border struct {
	// Outbox and Inbox name the two stages, and From and To their sites.
	Outbox, Inbox, From, To string
	// Operator names the stage to which the inbox leads, and Keyed says that it is not a sink.
	Operator string
	Keyed    bool
	// Combined says that the edge carries partial results in place of records.
	Combined bool
	// Type is the signature of what it carries. Migrations are those of Operator, with which the inbox reads other types.
	Type       string
	Migrations []statetype.Migration
}

// IsOutbox reports whether the stage is the beginning of an edge between sites.
func (s *Stage) IsOutbox() bool { return s.Border != nil && s.Kind == Sink }

// IsInbox reports whether the stage is the end of an edge between sites.
func (s *Stage) IsInbox() bool { return s.Border != nil && s.Kind == Source }

// Running returns the graphs that run on clusters: the parts, or g itself if it names no sites.
func (g *Graph) Running() []*Graph {
	if g.Parts == nil {
		return []*Graph{g}
	}
	return g.Parts
}

// BorderReport is the state of one task of an outbox or an inbox.
type BorderReport struct {
	// Bytes counts what the receiver has acknowledged or, in an inbox, has read. It is part of the state, so a restart does not reset it.
	Bytes int64
	// BacklogBytes and BacklogRecords are what an outbox has not had acknowledged, and Full says that this has reached its limit.
	BacklogBytes, BacklogRecords int64
	Full                         bool
	// Connected says that the other end is connected and has the same history. Otherwise Reason may say why it is not.
	Connected bool
	// Halted says that the edge cannot continue by itself, for the Reason given.
	Halted bool
	Reason string
}
