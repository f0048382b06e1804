// SPDX-License-Identifier: Apache-2.0

// This file has a replica host's store of replicas.
//
// Every request that changes a replica takes one path, applyDurably: it is appended to the journal, applied to the metadata in memory, and
// answered once the journal is synced. The invariant is that whatever a host has confirmed survives its crash, including the epoch that
// fences an old primary. A request that was journaled but not answered may survive too. That is harmless, because a replica recognizes a
// change that the primary sends again.
//
// At startup, Open replays the journal on top of the last checkpoint through the same apply function. A replica whose data is damaged
// becomes incomplete, so that it answers Gap and its primary sends it again.

package peer

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cespare/xxhash/v2"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/table"
)

// ReplicaHost is a replica host: it stores replicas of other machines' shards. Their keys are only on disk, and their metadata is also in
// memory.
type ReplicaHost struct {
	// Table configures the table in which tails are merged. A new primary uses the resulting images as they are. It must be set before Run.
	Table table.Options
	// TLS encrypts the connections of peers. It may be nil, and must be set before Serve.
	TLS *TLS

	dir   string
	log   *zap.Logger
	dirty chan struct{} // signals Run that there may be something to compact or remove

	finder    table.Finder
	indexes   replicaIndexes
	unindexed chan struct{} // signals runIndexer that replicas have changed, so their key indexes are behind

	crowded chan struct{} // signals that a write has found the disk full; see Crowded
	local   *Peers        // the same machine in its role as a primary, or nil; see FeedFrom
	deleted atomic.Bool   // replicas were deleted, so a checkpoint can free their part of the journal
	lookUps atomic.Uint64 // counts look-ups of keys; transfers to a load are paced while the count rises
	fetches atomic.Int32  // the transfers to recoveries in progress; merges pause while there are any

	requests atomic.Int64 // the requests of peers since the last scan for crowded tails

	fault atomic.Pointer[writeFault] // the current series of failed writes to the journal, or nil

	activating sync.Mutex   // held while an import's replicas are renamed or deleted; taken before filesMu
	filesMu    sync.RWMutex // held for reading while files are read, for writing while they are removed

	mu          sync.Mutex // guards the fields below; not held while the journal is synced
	journal     *journal.Journal
	tasks       map[stateapi.Name]*hostedTask
	records     *records
	baseFile    uint64                      // the number of the newest base file
	obsolete    []string                    // the files that are scheduled for removal
	saved       uint64                      // the journal's position at the newest checkpoint, to tell when the next is due
	lastRequest time.Time                   // when a peer last made a request; an idle host merges shorter tails
	sessions    map[replica.Peer][]*session // the open connections of each peer
}

// hostedTask holds the replicas of one task's shards on this host.
type hostedTask struct {
	def         stateapi.Definition
	fence       uint64 // the highest epoch of the task's deleted replicas; new replicas refuse older epochs
	shards      map[int]*hostedShard
	lastRequest time.Time // when a peer last made a request for the task; zero if none has since startup
	checked     time.Time // when Forget last read the task's record to look for obsolete replicas
}

// hostedShard is one replica: a base file or an erasure-coded piece, followed by a tail of parts. The exported fields are stored in the
// checkpoint.
type hostedShard struct {
	replica.Replica
	replica.Shelf
	Base      string `json:",omitempty"` // the name of the replica's base file; empty if it has no full snapshot
	BaseBytes int64  `json:",omitempty"`
	Tail      []part `json:",omitempty"` // the committed parts that follow the base
	Prepared  part   `json:",omitzero"`  // the part of the pending Prepare (Position.Pending)
	Written   part   `json:",omitzero"`  // the part of the Write that is not final (Position.Writing)

	Changed int64          `json:",omitempty"` // when keys last arrived (replica.Age.Time)
	Finals  replica.Finals `json:",omitempty"` // in a replica of shard 0, the final changes since its snapshot

	damaged uint64 // the ID of the stripe whose piece has a bad block here; the host asks for a new piece
	crowded bool   // the host has too many parts, and asks for a new piece to drop this tail's
}

// part locates one shard's part of a batch in the journal.
type part struct {
	Position uint64 // the position of the journal entry that holds the part
	Offset   int    // the part's offset in the body of its journal entry
	Size     int
	Sum      uint32        // the CRC-32C of the part's bytes
	Level    replica.Level `json:",omitzero"`  // for a part in a tail, its batch's level; a snapshot at that level includes the part
	File     string        `json:",omitempty"` // if set, the part was moved from the journal to this file, at Offset
}

// emptyPart is the size of a batch without operations. Shard 0 gets an empty batch as its part when a change has no keys for it.
const emptyPart = 4

// NewReplicaHost returns a ReplicaHost that stores its replicas in dir.
func NewReplicaHost(dir string, log *zap.Logger) *ReplicaHost {
	return &ReplicaHost{
		dir: dir, log: log.Named("copies"), dirty: make(chan struct{}, 1), crowded: make(chan struct{}, 1), unindexed: make(chan struct{}, 1),
		tasks: map[stateapi.Name]*hostedTask{}, records: newRecords(), sessions: map[replica.Peer][]*session{},
	}
}

// Open loads the replicas that an earlier process has left. The caller must keep other processes out of the directory.
func (k *ReplicaHost) Open() error {
	if err := os.MkdirAll(k.dir, 0o700); err != nil {
		return fmt.Errorf("open the replica store: %w", err)
	}
	if err := k.removeScratch(); err != nil {
		return fmt.Errorf("open the replica store: %w", err)
	}
	from, err := k.loadCheckpoint()
	if err != nil {
		return err
	}
	j, err := journal.Open(filepath.Join(k.dir, "journal"), journal.Options{Start: from}, k.log)
	if err != nil {
		return fmt.Errorf("open the replica store: %w", err)
	}
	k.journal = j
	for r, err := range j.Read(max(from, j.Start())) {
		if damage, ok := errors.AsType[*journal.DamageError](err); ok {
			k.damaged(damage)
			continue
		}
		if err != nil {
			return fmt.Errorf("read the journal of the replica store: %w", err)
		}
		h, body, err := readEntry(r.Body)
		if err != nil {
			return fmt.Errorf("read the journal of the replica store at %d: %w", r.Position, err)
		}
		if n, err := strconv.ParseUint(strings.TrimPrefix(h.Base, basePrefix), 16, 64); err == nil {
			k.baseFile = max(k.baseFile, n)
		}
		if _, err := k.apply(h, body, part{Position: r.Position, Offset: len(r.Body) - len(body)}); err != nil {
			return fmt.Errorf("read the journal of the replica store at %d: %w", r.Position, err)
		}
	}
	// The journal has been truncated beyond the position at which the replay must begin, so a checkpoint was lost. All replicas are marked
	// incomplete, and a new checkpoint is written so that the next startup does not discard them again.
	if j.Start() > from {
		k.damaged(&journal.DamageError{File: filepath.Join(k.dir, checkpointFile), End: j.Start()})
		if err := k.withReserve(func() error { return k.saveCheckpoint(context.Background()) }); err != nil {
			return err
		}
	}
	k.reserve()
	return errors.Join(k.loadRollback(), k.sweep())
}

// Close makes the replicas and the stored records durable, and closes the journal.
func (k *ReplicaHost) Close(ctx context.Context) error {
	return errors.Join(k.saveRecords(ctx), k.journal.Close(ctx))
}

// damaged marks as incomplete the replicas that a damaged stretch of the journal may have concerned. Their primaries send them again.
func (k *ReplicaHost) damaged(d *journal.DamageError) {
	k.log.Error("replicas are damaged; their primaries have to send them again", zap.Error(d))
	for name, t := range k.tasks {
		if d.Known && d.Tag != tagOf(name) {
			continue
		}
		for _, s := range t.shards {
			*s = hostedShard{Epoch: s.Epoch, Pieces: s.Pieces}
		}
	}
}

// tagOf returns the tag of a task's journal entries. With the tag, damage in the journal makes only that task's replicas incomplete.
func tagOf(n stateapi.Name) uint64 {
	return xxhash.Sum64String(fmt.Sprintf("%q %q %q %d", n.Topology, n.Owner, n.Component, n.Task))
}

// apply applies a journaled request to the replicas, both while serving and during the replay at startup. at is the position of the body in
// the journal. The caller holds mu, or is Open.
func (k *ReplicaHost) apply(h head, body []byte, at part) ([]item, error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	if h.Kind == kindRecord {
		k.records.put(h.Task.Name, h.SetRecord)
		return nil, nil
	}
	own := make([]part, len(h.Items))
	if h.hasParts() {
		parts, err := split(h.Items, body)
		if err != nil {
			return nil, err
		}
		for i, p := range parts {
			own[i] = part{Position: at.Position, Offset: at.Offset, Size: len(p), Sum: sum(p)}
			at.Offset += len(p)
		}
	}
	t := k.define(h)
	answers := make([]item, len(h.Items))
	for i, it := range h.Items {
		if t.def != h.Task {
			answers[i] = item{Shard: it.Shard, Epoch: t.newest(), Verdict: replica.Refused}
			continue
		}
		s := t.shards[it.Shard]
		if h.Kind == kindForget {
			if s != nil {
				t.fence = max(t.fence, s.Epoch)
				k.obsolete = append(k.obsolete, s.files()...)
				delete(t.shards, it.Shard)
			}
			continue
		}
		if s == nil {
			s = &hostedShard{Epoch: t.fence}
			t.shards[it.Shard] = s
		}
		old := *s
		v, err := s.apply(h, it, own[i])
		if err != nil {
			return nil, err
		}
		if h.bringsKeys() && v == replica.Taken {
			s.Changed = h.Time
		}
		if h.Load != "" && v == replica.Taken {
			k.unstage(h, it.Shard)
		}
		if h.Kind != kindAppend { // Appends skip the search for files that have become obsolete, as they are frequent and free no file.
			kept := s.files()
			freed := slices.DeleteFunc(old.files(), func(name string) bool { return slices.Contains(kept, name) })
			k.obsolete = append(k.obsolete, freed...)
		}
		answers[i] = item{Shard: it.Shard, Epoch: s.Epoch, Verdict: v, Stripe: s.Stripe, Stale: s.needsNewPiece()}
	}
	return answers, nil
}

// define returns the hostedTask that a request concerns, creates it if necessary, and gives it the request's definition. If the number of
// shards differs, a request from an older epoch leaves the task unchanged, and any other request deletes the task's old replicas.
func (k *ReplicaHost) define(h head) *hostedTask {
	t := k.tasks[h.Task.Name]
	switch {
	case t == nil:
		t = &hostedTask{shards: map[int]*hostedShard{}}
	case t.def.Shards == h.Task.Shards:
	case len(h.Items) == 0 || h.Items[0].Epoch < t.newest():
		return t
	default: // the state was removed, and has begun again with a different number of shards
		for _, s := range t.shards {
			k.obsolete = append(k.obsolete, s.files()...)
		}
		t = &hostedTask{fence: t.newest(), shards: map[int]*hostedShard{}}
	}
	t.def, k.tasks[h.Task.Name] = h.Task, t
	return t
}

func sum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// applyDurably journals and applies a request, and returns when it is on disk. If also is not nil, it runs under mu directly after the
// request is applied, before any other request.
func (k *ReplicaHost) applyDurably(ctx context.Context, h head, body []byte, also func()) ([]item, error) {
	answers, end, err := k.applyUnsynced(h, body, also)
	if err != nil {
		return nil, err
	}
	return k.answerAfterSync(ctx, answers, end)
}

// applyUnsynced journals and applies a request without waiting for the disk. It returns the answers, and the journal position up to which
// the caller must sync before it sends them.
func (k *ReplicaHost) applyUnsynced(h head, body []byte, also func()) ([]item, uint64, error) {
	h.ID = 0
	if h.bringsKeys() && h.Load == "" { // A staged replica keeps its time when it takes its real name.
		h.Time = time.Now().UnixMilli()
	}
	encoded, err := json.Marshal(h)
	if err != nil {
		return nil, 0, fmt.Errorf("encode a journal entry of a replica: %w", err)
	}
	if err := h.check(); err != nil {
		return nil, 0, err
	}
	if h.hasParts() {
		if _, err := split(h.Items, body); err != nil {
			return nil, 0, err
		}
	}
	k.mu.Lock()
	start, end, err := k.journal.Append(tagOf(h.Task.Name), binary.LittleEndian.AppendUint32(nil, uint32(len(encoded))), encoded, body)
	k.noteWrite(err)
	if err != nil {
		k.mu.Unlock()
		return nil, 0, fmt.Errorf("write to the journal of the replica store: %w", k.signalIfFull(err))
	}
	answers, err := k.apply(h, body, part{Position: start, Offset: 4 + len(encoded)})
	if t := k.tasks[h.Task.Name]; t != nil && !h.isOwn() {
		t.lastRequest = time.Now()
		k.lastRequest = t.lastRequest
		k.requests.Add(1)
	}
	if err == nil && also != nil {
		also()
	}
	k.mu.Unlock()
	return answers, end, err
}

// answerAfterSync returns answers once the journal is on disk up to end.
func (k *ReplicaHost) answerAfterSync(ctx context.Context, answers []item, end uint64) ([]item, error) {
	if err := k.journal.Sync(ctx, end); err != nil {
		return nil, fmt.Errorf("sync the journal of the replica store: %w", err)
	}
	k.wakeCompactor()
	return answers, nil
}

// readEntry splits a journal entry into its head and its body.
func readEntry(entry []byte) (head, []byte, error) {
	if len(entry) < 4 {
		return head{}, nil, stateapi.ErrCorrupt
	}
	n := uint64(binary.LittleEndian.Uint32(entry))
	if n > uint64(len(entry)-4) {
		return head{}, nil, stateapi.ErrCorrupt
	}
	var h head
	if err := json.Unmarshal(entry[4:4+n], &h); err != nil {
		return head{}, nil, fmt.Errorf("%w: %w", stateapi.ErrCorrupt, err)
	}
	return h, entry[4+n:], nil
}

// wakeCompactor asks Run to check for something to compact or remove, and for key indexes to update.
func (k *ReplicaHost) wakeCompactor() {
	signal(k.dirty)
	signal(k.unindexed)
}
