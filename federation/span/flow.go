// SPDX-License-Identifier: Apache-2.0

// This file has what people are shown of a border.

package span

// Flow is what passes between this site and another in one topology. Counts are of tuples since the gateway's start.
type Flow struct {
	Topology string `json:"topology"`
	Site     string `json:"site"`
	// Sent went into the upstream buffer; Dropped found no room there and were not acked.
	Sent    int64 `json:"sent"`
	Dropped int64 `json:"dropped"`
	// Waiting is the lag: bytes in that buffer that the other site has not processed. Blocked says that workers are held back.
	Waiting int64 `json:"waiting_bytes"`
	Blocked bool  `json:"blocked"`
	// Received came from the other site; Repeated counts how often one of them failed or got no answer.
	Received int64 `json:"received"`
	Repeated int64 `json:"repeated"`
	// Why says what keeps tuples from flowing, "" for nothing.
	Why string `json:"why,omitempty"`
}
