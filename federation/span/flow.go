// SPDX-License-Identifier: Apache-2.0

// This file has what people are shown of a border.

package span

// Flow is what passes between this site and another in one topology. Counts are of tuples since the gateway's start or the last slide.
type Flow struct {
	Topology string `json:"topology"`
	Site     string `json:"site"`
	// Sent went into the upstream buffer; Dropped found no room there and were not acked.
	Sent    int64 `json:"sent"`
	Dropped int64 `json:"dropped"`
	// SentBytes is the size of those sent. Shed were acked and given up, by component/stream.
	SentBytes int64            `json:"sent_bytes"`
	Shed      map[string]int64 `json:"shed,omitempty"`
	// Waiting is the lag: bytes in that buffer that the other site has not processed. Blocked says that workers are held back.
	Waiting int64 `json:"waiting_bytes"`
	Blocked bool  `json:"blocked"`
	// Received came from the other site; Repeated counts how often one of them failed or got no answer.
	Received int64 `json:"received"`
	Repeated int64 `json:"repeated"`
	// Abandoned failed gust.topology.border.failures times.
	Abandoned int64 `json:"abandoned"`
	// Why says what keeps tuples from flowing, "" for nothing.
	Why string `json:"why,omitempty"`
}

// Part is what one member has of a topology, as far as this site knows.
type Part struct {
	Topology string `json:"topology"`
	Home     string `json:"home"`
	Site     string `json:"site"`
	// Tasks counts them by component.
	Tasks map[string]int `json:"tasks"`
	// Placement is the version that it follows, "" while it has no share; Flows are its own. Stale says that it is away, and both are old.
	Placement string `json:"placement"`
	Flows     []Flow `json:"flows"`
	Stale     bool   `json:"stale"`
	// Stats is of the numbers that this site's pages show of it; zero in this site's own part.
	Stats Heard `json:"stats,omitzero"`
	// Refused says why it does not do what this site wants.
	Refused string `json:"refused,omitempty"`
	// Copies are those that it keeps of other sites' keyed states, by task.
	Copies map[int32]Copy `json:"copies,omitempty"`
	// Bringing, its Copied, Brought and Why are those of the placement, in this site's own part.
	Bringing bool   `json:"bringing,omitempty"`
	Copied   string `json:"copied,omitempty"`
	Brought  string `json:"brought,omitempty"`
	Why      string `json:"why,omitempty"`
}
