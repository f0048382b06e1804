// SPDX-License-Identifier: Apache-2.0

// This file defines the messages between supervisors. Each is a frame with a JSON head and a raw body. A replica host's journal stores
// requests with the same head.

package peer

import (
	"errors"
	"fmt"
	"io"

	"github.com/gust-stream/gust/internal/netio/framing"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Version is the version of the protocol, and of the layout of the images in it. Peers of different versions refuse each other.
const Version = 1

const (
	// chunk is how many bytes of images go into one frame.
	chunk = 256 << 10
	// maxChunk is the most bytes of images in one frame of a recovery. It exceeds chunk, so that a frame can usually end where an image
	// ends.
	maxChunk = 2 * chunk
)

// The kinds of requests.
const (
	kindHello   = "hello"   // the first frame, which names both ends and the generation of the connection
	kindSync    = "sync"    // bring replicas in sync without sending keys
	kindAppend  = "append"  // append a change; the body has the shards' parts of its batch, in order
	kindBacklog = "backlog" // append several changes to one shard; the host journals each as a kindAppend
	kindInstall = "install" // replace a replica: frames of images, then a last frame with the prepared part
	kindFetch   = "fetch"   // seal replicas and send them: their metadata, frames of each shard, a last frame
	kindCheck   = "check"   // verify and seal replicas, and say which are damaged (not Complete)
	kindConfirm = "confirm" // ask a primary up to which age it vouches for its state, before a copy is deleted

	// These requests read sealed replicas for a primary that uses a state while it loads it.
	kindUndecided = "undecided" // send the undecided parts: a frame for each, and a last frame
	kindLoad      = "load"      // send one replica without its undecided parts: its frames, and a last frame with the verdict
	kindLookUp    = "lookup"    // read keys of one replica

	// These requests concern erasure-coded snapshots.
	kindStage   = "stage"   // store a piece: frames of its bytes, then a last frame that describes it
	kindAnchor  = "anchor"  // make a staged piece the replica's snapshot
	kindReplace = "replace" // like kindInstall, but with a staged piece instead of images
	kindSurvey  = "survey"  // seal replicas and describe them, so that a recovery can choose among them
	kindBlock   = "block"   // send one block of an erasure-coded piece to a recovery

	// These kinds appear only in a replica host's own journal.
	kindCompact = "compact" // a new base file replaces the old one and the start of the tail
	kindCarry   = "carry"   // an undecided part is written again, so that the journal can be truncated
	kindSpill   = "spill"   // the tail of a coded replica was moved from the journal to a file
	kindForget  = "forget"  // replicas were deleted
	kindRecord  = "record"  // the stored replica-set record of a task was replaced, or removed
)

// head is the JSON part of a request or an answer. Where a field's comment begins with kinds of requests, only these kinds use the field.
type head struct {
	ID    uint64 `json:"id,omitempty"`
	Kind  string `json:"kind,omitempty"`
	Error string `json:"error,omitempty"`
	Last  bool   `json:"last,omitempty"` // marks the last frame of a request or an answer

	Task   stateapi.Definition `json:"task,omitzero"`
	Record replica.Change      `json:"record,omitzero"` // in kindAppend and kindCarry: the change whose parts are in the body
	Items  []item              `json:"items,omitempty"`

	Backlog []backlogEntry `json:"backlog,omitempty"` // in kindBacklog: the changes, in the order of their parts in the body

	// SetRecord is the sender's replica-set record in a request that may begin an epoch, so that the host can check that its data belongs
	// to that record. In kindRecord it is the record to store.
	SetRecord *replica.SetRecord `json:"word,omitempty"`

	Loads bool `json:"loads,omitempty"` // in the answer to kindSurvey: the host's release can serve a load

	Stamp replica.Stamp `json:"stamp,omitzero"` // in kindConfirm: identifies the record under which the sender asks
	Age   replica.Age   `json:"age,omitzero"`   // in the answer to kindConfirm: the confirmed age, or zero

	From       replica.Peer `json:"from,omitempty"`       // in kindHello: the supervisor that has dialed
	To         replica.Peer `json:"to,omitempty"`         // in kindHello: the supervisor that it expects; releases up to 0.6.0 name none
	Generation int64        `json:"generation,omitempty"` // in kindHello: a higher value ends the dialer's older connections

	Migration migrationHead `json:"fed,omitzero"` // in kindFollow, kindTail and their answers: the fields of a migration

	Base string `json:"base,omitempty"` // in the journal: the file that holds the request's snapshot, piece or parts
	Old  string `json:"old,omitempty"`  // in kindCompact: the base file that Base replaces
	Load string `json:"load,omitempty"` // in a journaled kindInstall: the import whose staged replica becomes the real one
	Time int64  `json:"time,omitempty"` // in the journal: when the request's keys arrived, in milliseconds since 1970
}

// item is the part of a head that concerns one shard.
type item struct {
	Shard    int              `json:"shard"`
	Epoch    uint64           `json:"epoch,omitempty"`
	Previous uint64           `json:"previous,omitempty"` // in kindAppend: the number of the shard's preceding change, to detect a gap
	Current  uint64           `json:"current,omitempty"`  // in kindSync: the number of the change in progress, or 0
	Position replica.Position `json:"position,omitzero"`  // the primary's position in kindSync; otherwise the position of a snapshot
	Size     int              `json:"size,omitempty"`     // the size of the shard's part in the body
	What     string           `json:"what,omitempty"`     // in frames for a recovery: what the body is, such as whatImages
	Level    replica.Level    `json:"level,omitzero"`     // in kindLoad and kindLookUp: the batches that the replica must have
	Verdict  replica.Verdict  `json:"verdict,omitempty"`  // in answers: whether the replica has accepted the request
	Replica  replica.Replica  `json:"copy,omitzero"`      // in answers to a recovery: the replica's metadata
	Bytes    int64            `json:"bytes,omitempty"`    // the size of the base file or piece; in answers, the size of the replica
	Parts    int              `json:"parts,omitempty"`    // in kindCompact and kindSpill: how many parts of the tail the file has

	Knows replica.Knowledge `json:"knows,omitzero"` // in kindSync: which changes the primary has, to detect an outdated primary

	Finals replica.Finals `json:"finals,omitempty"` // in the answer to kindSurvey: the final changes that a replica of shard 0 has seen

	// Stripe is the stripe that a request concerns. In kindFetch it is the stripe that the new primary has already decoded, and in answers
	// the stripe in which the replica is anchored.
	Stripe replica.Stripe  `json:"stripe,omitzero"`
	Stale  bool            `json:"stale,omitempty"`  // in answers: the host asks for the shard to be coded again
	Piece  replica.Piece   `json:"piece,omitzero"`   // in kindStage: describes the piece that was sent
	Pieces []replica.Piece `json:"pieces,omitempty"` // in the answer to kindSurvey: the pieces that the host has
	Row    int64           `json:"row,omitempty"`    // in kindBlock: which of the piece's blocks to send
}

// The values of item.What say what the body of a frame for a recovery is: images of the base, committed parts of the tail, the undecided
// Write's part, or the pending Prepare's part.
const (
	whatImages   = "images"
	whatPart     = "part"
	whatWriting  = "writing"
	whatPrepared = "prepared"
)

// WriteFrame writes one frame: the lengths of the head and of the body as u32, the head as JSON, and the body. The head may have up to 1
// MiB, and the body up to 300 MiB.
func WriteFrame(w io.Writer, h any, body ...[]byte) error {
	return frameError(framing.Write(w, h, body...))
}

// writeHead writes the part of a frame that precedes a body of the given size.
func writeHead(w io.Writer, h any, size int) error { return frameError(framing.WriteHead(w, h, size)) }

// ReadFrame reads one frame. It reads the body into spare if that is a suitable size. Its memory use grows with the bytes that have
// arrived, not with the announced length.
func ReadFrame[Head any](r io.Reader, spare []byte) (Head, []byte, error) {
	h, body, err := framing.Read[Head](r, spare)
	return h, body, frameError(err)
}

// readHead reads a frame up to its body, and returns the body's size.
func readHead[Head any](r io.Reader) (Head, int, error) {
	h, size, err := framing.ReadHead[Head](r)
	return h, size, frameError(err)
}

// frameError wraps an error of package framing in stateapi.ErrTooLarge or stateapi.ErrCorrupt, if the frame itself was bad.
func frameError(err error) error {
	switch {
	case errors.Is(err, framing.ErrTooLarge):
		return fmt.Errorf("%w: %w", err, stateapi.ErrTooLarge)
	case errors.Is(err, framing.ErrMalformed):
		return fmt.Errorf("%w: %w", err, stateapi.ErrCorrupt)
	}
	return err
}

// split cuts the raw body of a request into one part for each shard that the request lists in items, by the sizes given there. It fails if
// the sizes do not add up to the body's length.
func split(items []item, body []byte) ([][]byte, error) {
	parts := make([][]byte, len(items))
	for i, it := range items {
		if it.Size < 0 || it.Size > len(body) {
			return nil, fmt.Errorf("part of %d bytes of shard %d in a body of %d: %w", it.Size, it.Shard, len(body), stateapi.ErrCorrupt)
		}
		parts[i], body = body[:it.Size:it.Size], body[it.Size:]
	}
	if len(body) > 0 {
		return nil, fmt.Errorf("%d bytes too many: %w", len(body), stateapi.ErrCorrupt)
	}
	return parts, nil
}

// hasParts reports whether a request of this kind carries a part of a batch for each shard that it lists, which the host must locate in the
// request's body.
func (h head) hasParts() bool {
	return h.Kind == kindAppend || h.Kind == kindInstall || h.Kind == kindReplace || h.Kind == kindCarry
}

// bringsKeys reports whether a request of this kind makes a replica newer.
func (h head) bringsKeys() bool {
	return h.Kind == kindAppend || h.Kind == kindInstall || h.Kind == kindReplace
}

// hasFile reports whether the request uploads a snapshot or a piece, which the host writes to a file from all frames but the last.
func (h head) hasFile() bool { return h.Kind == kindInstall || h.Kind == kindStage }

// isChunk reports whether a frame of an answer has keys that the receiver copies into a table, so that the body's buffer can be reused.
func (h head) isChunk() bool {
	if len(h.Items) == 0 {
		return !h.Last && h.Migration.Change == nil
	}
	return h.Items[0].What == whatImages || h.Items[0].What == whatPart
}

// beginsEpoch reports whether the request can be the first that a replica host gets from a primary in an epoch. Such a request carries the
// replica-set record.
func (h head) beginsEpoch() bool {
	return h.Kind == kindSync || h.Kind == kindFetch || h.Kind == kindSurvey || h.Kind == kindCheck
}

// isOwn reports whether the request comes from the replica host itself, not from a peer.
func (h head) isOwn() bool {
	return h.Kind == kindCompact || h.Kind == kindSpill || h.Kind == kindCarry || h.Kind == kindForget
}

// check validates the shard numbers and pieces in a request, so that they can be used as indexes.
func (h head) check() error {
	if h.Task.Shards < 1 || h.Task.Shards > replica.MaxShards || h.Task.Shards&(h.Task.Shards-1) != 0 {
		return fmt.Errorf("a task of %d shards: %w", h.Task.Shards, stateapi.ErrCorrupt)
	}
	seen := map[int]bool{}
	for _, it := range h.Items {
		if it.Shard < 0 || it.Shard >= int(h.Task.Shards) || seen[it.Shard] {
			return fmt.Errorf("shard %d of %d: %w", it.Shard, h.Task.Shards, stateapi.ErrCorrupt)
		}
		if h.Kind == kindStage && (h.Base == "" || !it.Piece.Valid() || pieceBytes(it.Piece.Stripe) != it.Bytes) {
			return fmt.Errorf("%d bytes as piece %+v: %w", it.Bytes, it.Piece, stateapi.ErrCorrupt)
		}
		seen[it.Shard] = true
	}
	return nil
}
