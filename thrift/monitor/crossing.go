// SPDX-License-Identifier: Apache-2.0

// This file defines the statistics of a dataflow's edges between sites.

package monitor

import (
	"fmt"
	"slices"
	"strings"
)

// The kinds of the stages at which an edge between sites begins and ends.
const (
	Outbox = "outbox"
	Inbox  = "inbox"
)

// CrossingState says whether records can pass an edge between sites.
type CrossingState string

// The states, from the least severe to the most. An edge is unknown if neither end has current statistics.
const (
	CrossingUnknown     CrossingState = "unknown"
	CrossingConnected   CrossingState = "connected"
	CrossingUnreachable CrossingState = "unreachable"
	CrossingHalted      CrossingState = "halted"
)

// Severity ranks the states. It returns -1 for a text that is none.
func (s CrossingState) Severity() int {
	return slices.Index([]CrossingState{CrossingUnknown, CrossingConnected, CrossingUnreachable, CrossingHalted}, s)
}

// Crossing is the condition of an edge between two sites, or of some tasks at one of its ends.
type Crossing struct {
	// Outbox and Inbox are the components at its ends, and From and To their sites. Operator is the stage to which it leads.
	Outbox   string `json:"outbox"`
	Inbox    string `json:"inbox"`
	From     string `json:"from"`
	To       string `json:"to"`
	Operator string `json:"operator"`
	// Combined says that it carries partial results in place of records.
	Combined bool `json:"combined"`

	State CrossingState `json:"state"`
	// Reason says why it is unreachable or halted, and DownMillis for how long it has had no connection.
	Reason     string `json:"reason,omitempty"`
	DownMillis int64  `json:"down_ms,omitempty"`
	// Bytes counts what it has delivered since the job first started, before any compression. ByteRate is per second.
	Bytes    int64   `json:"bytes"`
	ByteRate float64 `json:"byte_rate"`
	// BacklogBytes and BacklogRecords are what the receiving site has not acknowledged. They are nil without statistics of the sending site.
	BacklogBytes   *int64 `json:"backlog_bytes,omitempty"`
	BacklogRecords *int64 `json:"backlog_records,omitempty"`
	// Full says that the backlog has reached its limit, so the sources that feed the edge are paused.
	Full bool `json:"full"`
	// Progress is that of the inbox, and Holding says that no other input of the operator is further behind. Nimbus sets both.
	Progress
	Holding bool `json:"holding"`
}

// Add includes further tasks of the same end. It changes nothing that part points to.
func (c *Crossing) Add(part *Crossing) {
	c.Bytes, c.ByteRate = c.Bytes+part.Bytes, c.ByteRate+part.ByteRate
	c.addCondition(part)
}

// Join includes the other end, which counts the same bytes.
func (c *Crossing) Join(other *Crossing) {
	c.Bytes, c.ByteRate = max(c.Bytes, other.Bytes), max(c.ByteRate, other.ByteRate)
	c.addCondition(other)
}

func (c *Crossing) addCondition(part *Crossing) {
	if worse := part.State.Severity() - c.State.Severity(); worse > 0 || worse == 0 && c.Reason == "" {
		c.State, c.Reason = part.State, part.Reason
	}
	c.Full, c.DownMillis = c.Full || part.Full, max(c.DownMillis, part.DownMillis)
	c.BacklogBytes, c.BacklogRecords = sumOfKnown(c.BacklogBytes, part.BacklogBytes), sumOfKnown(c.BacklogRecords, part.BacklogRecords)
}

func sumOfKnown(a, b *int64) *int64 {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return new(*a + *b)
}

// Undelivered describes the records that wait for another site, as a clause. It returns "" if there are known to be none.
func (d *Dataflow) Undelivered() string {
	var parts []string
	for i := range d.Crossings {
		switch c := &d.Crossings[i]; {
		case c.BacklogRecords == nil:
			parts = append(parts, fmt.Sprintf("an unknown number from %s for %s in %s", c.From, c.Operator, c.To))
		case *c.BacklogRecords > 0:
			parts = append(parts, fmt.Sprintf("%d from %s for %s in %s", *c.BacklogRecords, c.From, c.Operator, c.To))
		}
	}
	if parts == nil {
		return ""
	}
	return "records that were not delivered stay in the state until it is submitted again: " + strings.Join(parts, ", ")
}
