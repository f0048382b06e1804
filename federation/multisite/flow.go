// SPDX-License-Identifier: Apache-2.0

// This file defines the status of a multi-site topology that commands and the UI show.

package multisite

// Flow is the traffic of one topology between this site and another. Counts are of tuples, since the gateway's start or the last slide.
type Flow struct {
	Topology string `json:"topology"`
	Site     string `json:"site"`
	// Sent counts the tuples that entered the outbound buffer. Dropped counts the tuples that could not be buffered, as when the buffer or
	// the disk was full. They were not acked, so their spouts can replay them.
	Sent    int64 `json:"sent"`
	Dropped int64 `json:"dropped"`
	// SentBytes is the size of the sent tuples. Shed counts, by component/stream, the tuples that were acked and dropped on purpose.
	SentBytes int64            `json:"sent_bytes"`
	Shed      map[string]int64 `json:"shed,omitempty"`
	// Waiting is the number of buffered bytes that the other site has not processed. Blocked means that this site's workers are held back,
	// because a buffer or the disk is full or too many acks are outstanding.
	Waiting int64 `json:"waiting_bytes"`
	Blocked bool  `json:"blocked"`
	// Congested means that a buffer on a cycle of bolts is full, so that all sites must stop the spouts that feed cycles to prevent a
	// deadlock.
	Congested bool `json:"congested,omitempty"`
	// Received counts the tuples from the other site. Repeated counts their repeated deliveries, after a failure, a timeout or a lost
	// connection to a worker.
	Received int64 `json:"received"`
	Repeated int64 `json:"repeated"`
	// Abandoned counts the received tuples that were given up unprocessed. Either bolts failed them gust.topology.border.failures times, or
	// they had to be fetched again and the sending gateway had shed or lost their batch.
	Abandoned int64 `json:"abandoned"`
	// Earlier lists the topology's earlier versions whose buffered tuples the site may still have. It maps each version's id to the bytes
	// of its tuples that fit no input of the current version. It is set only in the Flow from a site to itself.
	Earlier map[string]int64 `json:"earlier,omitempty"`
	// Why says why buffered tuples cannot be sent, such as a broken connection or a full disk. It is empty if they flow.
	Why string `json:"why,omitempty"`
}

// Leftovers returns the bytes of all earlier versions' tuples that fit no input of the current version.
func (f Flow) Leftovers() (bytes int64) {
	for _, n := range f.Earlier {
		bytes += n
	}
	return bytes
}

// Part is the status of one member's site part, as far as this site knows it.
type Part struct {
	Topology string `json:"topology"`
	Home     string `json:"home"`
	Site     string `json:"site"`
	// Tasks is the number of the member's tasks by component.
	Tasks map[string]int `json:"tasks"`
	// Placement is the member's placement version, or empty while it has no site part. Flows has the member's traffic, as the member
	// reports it. Stale means that the member is unreachable, so Placement and Flows are out of date.
	Placement string `json:"placement"`
	Flows     []Flow `json:"flows"`
	Stale     bool   `json:"stale"`
	// Condition is the member's report on its streams, windows and workers. It is out of date if Stale is set.
	Condition Condition `json:"condition,omitzero"`
	// Stats says how current this site's copy of the member's worker statistics is. It is zero in this site's own part.
	Stats Heard `json:"stats,omitzero"`
	// Refused is the reason why the member refuses its site part or a change to it.
	Refused string `json:"refused,omitempty"`
	// Drained means that the member's workers have finished their tuples for an update.
	Drained bool `json:"drained,omitempty"`
	// Inherits means that the member passes its buffers on to the next version, and can convert its keyed states for it.
	Inherits bool `json:"inherits,omitempty"`
	// Unsynced means that one of the member's gateways is unreachable or behind, and may have tuples that the active gateway lacks
	// (Terms.Unsynced).
	Unsynced bool `json:"unsynced,omitempty"`
	// Trouble is what the member reports of its workers during an update.
	Trouble Trouble `json:"trouble,omitzero"`
	// Copies are the member's replicas of other sites' keyed states, by task.
	Copies map[int32]Replica `json:"copies,omitempty"`
	// Awaits is the unreachable standby site for which the member's commits wait, or "" (Keeping.Awaits).
	Awaits string `json:"awaits,omitempty"`
	// These fields show the progress of a slide, and are set only in this site's own part.
	// Bringing means that a slide is announced.
	// Copied is set once that slide is in its synchronous phase, and is the placement version that announced the slide.
	// Brought is the placement version that announced the last completed slide.
	// Why explains the placement's last change.
	Bringing bool   `json:"bringing,omitempty"`
	Copied   string `json:"copied,omitempty"`
	Brought  string `json:"brought,omitempty"`
	Why      string `json:"why,omitempty"`
}
