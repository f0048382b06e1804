// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes that list the blobs and say which Nimbus holds which version.
//
// As in Storm, /blobstore/KEY has an ephemeral child ID-SEQUENCE for each holder, and /blobstoremaxkeysequencenumber/KEY has the highest
// sequence number. gust also describes the content in the data of /blobstore/KEY, which Storm ignores.

package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

// ErrBlobChanged means that a blob was updated or removed after it was read.
var ErrBlobChanged = errors.New("the blob has changed meanwhile")

// Blob is what the cluster state says about a blob.
type Blob struct {
	Key string
	// Sequence is the number of the latest version.
	Sequence int32
	// Content describes that version. It is nil if Storm's Nimbus has written it, and for the first version of a topology's blob.
	Content *BlobContent
	// Holders may include Nimbuses that have died but whose sessions have not expired.
	Holders []BlobHolder

	// listing and counter are the states of the blob's two znodes. counter is nil if that znode is absent.
	listing, counter *zk.Stat
}

// BlobContent lets a Nimbus tell whether its replica is the latest, even if no other holder is running.
type BlobContent struct {
	Sequence int32 `json:"sequence"`
	Size     int64 `json:"size"`
	// Checksum is the CRC-32C of the content.
	Checksum int64 `json:"checksum"`
	// Meta is the SettableBlobMeta in Thrift's binary encoding.
	Meta []byte `json:"meta"`
	// Writer is the address of the Nimbus that accepted this version.
	Writer string `json:"writer"`
	// Recovered means that no client has written this version: the Writer found it on its disk, so another Nimbus may have a newer one.
	Recovered bool `json:"recovered,omitempty"`
}

// BlobHolder is a Nimbus that has a version of a blob.
type BlobHolder struct {
	Addr     string
	Sequence int32

	name string
}

// Same reports whether nobody has updated the blob, or removed and created it, between two reads. other may be nil.
func (b *Blob) Same(other *Blob) bool {
	return other != nil && b.Sequence == other.Sequence && b.listing.Mzxid == other.listing.Mzxid
}

// BlobKeys returns the keys of all blobs that some Nimbus holds, sorted.
func (s *State) BlobKeys(ctx context.Context) ([]string, error) { return s.sorted(ctx, blobstoreDir) }

// WatchBlobKeys calls changed at once and whenever a blob is added or removed, until ctx ends.
func (s *State) WatchBlobKeys(ctx context.Context, changed func()) error {
	return s.watchChildren(ctx, blobstoreDir, changed)
}

// Blob returns the state of a blob, or nil if it is not listed.
func (s *State) Blob(ctx context.Context, key string) (*Blob, error) {
	node, err := znode.Child(blobstoreDir, key)
	if err != nil {
		return nil, err
	}
	record, listing, err := s.getStat(ctx, node)
	if err != nil || listing == nil {
		return nil, err
	}
	highest, counter, err := s.getStat(ctx, blobSequencesDir+"/"+key)
	if err != nil {
		return nil, err
	}
	names, err := s.children(ctx, node)
	if err != nil {
		return nil, err
	}
	b := &Blob{Key: key, listing: listing, counter: counter}
	if len(highest) == 4 { // Storm creates the znode first and then writes the number.
		b.Sequence = int32(binary.BigEndian.Uint32(highest))
	}
	for _, name := range names {
		at := strings.LastIndexByte(name, '-')
		if sequence, err := strconv.ParseInt(name[at+1:], 10, 32); at > 0 && err == nil {
			b.Holders = append(b.Holders, BlobHolder{Addr: addrOf(name[:at]), Sequence: int32(sequence), name: name})
			b.Sequence = max(b.Sequence, int32(sequence))
		}
	}
	if len(record) > len(nodeMark()) {
		// A description that cannot be decoded counts as none. The replicas are then compared with each other.
		if content, err := znode.UnpackJSON[BlobContent](record); err == nil && content.Sequence == b.Sequence {
			b.Content = &content
		}
	}
	return b, nil
}

// AddBlob registers a Nimbus as a holder of a blob. sequence starts at 1 and grows with each change of the content.
func (s *State) AddBlob(ctx context.Context, key string, id NimbusID, sequence int32) error {
	batch := s.Batch()
	batch.AddBlob(key, id, sequence)
	return batch.Commit(ctx)
}

// PublishBlob registers the next version of a blob, with this Nimbus as its only holder. content may be nil if it is unknown. Its
// Sequence and Writer are ignored.
func (s *State) PublishBlob(ctx context.Context, key string, id NimbusID, content *BlobContent) error {
	before, err := s.Blob(ctx, key)
	if err != nil {
		return err
	}
	batch, sequence, record := s.Batch(), int32(1), nodeMark()
	if before != nil {
		sequence = before.Sequence + 1
		batch.Nodes().Touch(blobChangesNode)
		for _, h := range before.Holders {
			if h.Addr == id.Addr() {
				batch.remove(blobstoreDir+"/"+key, h.name)
			}
		}
	}
	if content != nil {
		described := *content
		described.Sequence, described.Writer = sequence, id.Addr()
		if record, err = znode.PackJSON(described); err != nil {
			return err
		}
	}
	batch.addBlob(key, id, sequence, write{data: record})
	return batch.Commit(ctx)
}

// HoldBlob registers this Nimbus as a holder of the version that b describes, in place of any other version. It is not fenced. It
// returns [ErrBlobChanged] if that version is no longer the latest.
func (s *State) HoldBlob(ctx context.Context, b *Blob, id NimbusID) error {
	node, name := blobstoreDir+"/"+b.Key, fmt.Sprintf("%s-%d", id, b.Sequence)
	ops := []any{&zk.CheckVersionRequest{Path: s.root + node, Version: b.listing.Version}}
	if b.counter != nil {
		ops = append(ops, &zk.CheckVersionRequest{Path: s.root + blobSequencesDir + "/" + b.Key, Version: b.counter.Version})
	}
	for _, h := range b.Holders {
		if h.Addr != id.Addr() {
			continue
		}
		_, stat, err := s.getStat(ctx, node+"/"+h.name)
		switch {
		case err != nil:
			return err
		case stat == nil:
		case h.name == name && stat.EphemeralOwner == s.conn.SessionID():
			return nil
		default: // It is of an older version, or would vanish with an earlier session.
			ops = append(ops, &zk.DeleteRequest{Path: s.root + node + "/" + h.name, Version: -1})
		}
	}
	return s.changeBlob(ctx, b.Key, append(ops, s.creation(s.root+node+"/"+name, nodeMark(), zk.FlagEphemeral))...)
}

// ReleaseBlob withdraws this Nimbus's claim to hold the version that b describes. It is not fenced.
func (s *State) ReleaseBlob(ctx context.Context, b *Blob, id NimbusID) error {
	return s.unfenced().drop(ctx, blobstoreDir+"/"+b.Key, fmt.Sprintf("%s-%d", id, b.Sequence))
}

// ForgetBlobContent removes the description of a version that Storm's Nimbus has overwritten without a new sequence number, as its
// rebalance does. It is not fenced, and returns [ErrBlobChanged] like HoldBlob.
func (s *State) ForgetBlobContent(ctx context.Context, b *Blob) error {
	return s.changeBlob(ctx, b.Key, &zk.SetDataRequest{Path: s.root + blobstoreDir + "/" + b.Key, Data: nodeMark(), Version: b.listing.Version})
}

// changeBlob performs a standby's conditional transaction on the znodes of a blob.
func (s *State) changeBlob(ctx context.Context, key string, ops ...any) error {
	err := s.call(ctx, func() error {
		_, err := s.unfenced().multi(ops...)
		return err
	})
	if errors.Is(err, zk.ErrBadVersion) || errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrNodeExists) {
		err = ErrBlobChanged
	}
	if err != nil {
		return fmt.Errorf("register a replica of blob %q: %w", key, err)
	}
	return nil
}

// RemoveBlob unregisters a blob.
func (s *State) RemoveBlob(ctx context.Context, key string) error {
	if err := s.drop(ctx, blobstoreDir, key); err != nil {
		return err
	}
	return s.drop(ctx, blobSequencesDir, key)
}

// BlobSequence returns the highest sequence number of a blob's content, 0 when it has none.
func (s *State) BlobSequence(ctx context.Context, key string) (int32, error) {
	node, err := znode.Child(blobSequencesDir, key)
	if err != nil {
		return 0, err
	}
	data, err := s.get(ctx, node)
	if err != nil || data == nil {
		return 0, err
	}
	if len(data) != 4 {
		return 0, fmt.Errorf("read %s: a sequence number has 4 bytes, not %d", node, len(data))
	}
	return int32(binary.BigEndian.Uint32(data)), nil
}
