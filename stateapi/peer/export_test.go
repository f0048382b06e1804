// SPDX-License-Identifier: Apache-2.0

package peer

import "github.com/gust-stream/gust/stateapi/journal"

// SetQueueMemory sets how many bytes of changes a transfer queues in memory. It must be called before a transfer begins.
func (p *Peers) SetQueueMemory(bytes int) { p.queueMemory = bytes }

// SpilledBytes returns the size of the changes that the transfers in progress have queued in files.
func (p *Peers) SpilledBytes() (bytes int64) {
	for _, t := range p.all() {
		t.mu.Lock()
		for _, in := range t.installs {
			bytes += in.file.size
		}
		t.mu.Unlock()
	}
	return bytes
}

// Indexed returns the number of replicas that have an index, and the number of indexed parts.
func (k *ReplicaHost) Indexed() (replicas, parts int) {
	k.indexes.mu.Lock()
	defer k.indexes.mu.Unlock()
	for _, x := range k.indexes.all {
		x.mu.Lock()
		parts += x.parts
		x.mu.Unlock()
	}
	return len(k.indexes.all), parts
}

// Parts returns the number of parts in all tails.
func (k *ReplicaHost) Parts() (parts int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, t := range k.tasks {
		for _, s := range t.shards {
			parts += len(s.Tail)
		}
	}
	return parts
}

// PadJournal appends more than a file's worth of entries that no replica needs.
func (k *ReplicaHost) PadJournal() error {
	padding := make([]byte, 1<<20)
	for range journal.DefaultFileSize/len(padding) + 16 {
		if _, _, err := k.journal.Append(1, padding); err != nil {
			return err
		}
	}
	return nil
}

// JournalStart returns the position up to which the journal has been truncated.
func (k *ReplicaHost) JournalStart() uint64 { return k.journal.Start() }
