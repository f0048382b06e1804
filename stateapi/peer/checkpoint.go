// SPDX-License-Identifier: Apache-2.0

// This file writes a replica host's checkpoint, which lets its journal be truncated, and removes the files that no replica uses any more.
//
// Both follow the same rule: nothing is removed until whatever replaces it is durable. A crash therefore leaves at worst some surplus
// files, which sweep removes at the next start.

package peer

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	checkpointFile = "checkpoint.json"
	basePrefix     = "base-"
	// sumLine is the format of the checksum after the checkpoint.
	sumLine = "\n%08x"
	// layout is the version of a ReplicaHost's directory. Version 2 added pieces, and version 3 a checksum after the checkpoint. Older versions
	// are read as they are.
	layout = 3
)

// checkpoint is the content of the checkpoint file: the metadata of all replicas as of one position in the journal.
type checkpoint struct {
	Version  int
	From     uint64 // the journal position at which the replay begins at startup
	BaseFile uint64
	Tasks    []savedTask
	Records  []*replica.SetRecord `json:",omitempty"`
}

type savedTask struct {
	Task   stateapi.Definition
	Fence  uint64 `json:",omitempty"`
	Shards map[int]savedShard
}

// savedShard is one replica's metadata in the checkpoint.
type savedShard struct {
	hostedShard
	// LastWrite stores the replica's Position.Written. That field is missing from the JSON, because hostedShard.Written has the same name.
	LastWrite uint64 `json:",omitempty"`
}

// loadCheckpoint reads the checkpoint, and returns the position from which to replay the journal. It treats a damaged checkpoint as a
// missing one.
func (k *ReplicaHost) loadCheckpoint() (from uint64, err error) {
	path := filepath.Join(k.dir, checkpointFile)
	data, err := regularfile.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", path, err)
	}
	var c checkpoint
	text, _, summed := bytes.Cut(data, []byte("\n"))
	if summed && !bytes.Equal(data, withSum(text)) || json.Unmarshal(text, &c) != nil {
		k.log.Error("the checkpoint of the replica store is damaged and is ignored", zap.String("file", path))
		return 0, nil //nolint:nilerr // the primaries send the replicas again
	}
	if c.Version < 1 || c.Version > layout {
		return 0, fmt.Errorf("%s has layout version %d, but this release reads only up to %d; "+
			"start the newer release again, or move %s away to have its replicas rebuilt",
			path, c.Version, layout, k.dir)
	}
	k.baseFile, k.saved = c.BaseFile, c.From
	for _, saved := range c.Tasks {
		t := &hostedTask{def: saved.Task, fence: saved.Fence, shards: map[int]*hostedShard{}}
		for i, s := range saved.Shards {
			s.Position.Written = s.LastWrite
			t.shards[i] = &s.hostedShard
		}
		k.tasks[saved.Task.Name] = t
	}
	for _, w := range c.Records {
		if w != nil {
			k.records.put(w.Def.Name, w)
		}
	}
	return c.From, nil
}

// withSum returns text followed by a line with its CRC-32C.
func withSum(text []byte) []byte { return fmt.Appendf(nil, "%s"+sumLine, text, sum(text)) }

// write writes what withSum returns for the checkpoint's JSON. It encodes one task at a time, because the whole text can take more memory
// than everything else on the host.
func (c checkpoint) write(f *os.File) error {
	tasks := c.Tasks
	c.Tasks = []savedTask{}
	frame, err := json.Marshal(c)
	if err != nil {
		return err
	}
	inList := bytes.IndexByte(frame, '[') + 1 // Only numbers come before the list of tasks.
	checksum := crc32.New(crc32.MakeTable(crc32.Castagnoli))
	out := bufio.NewWriter(io.MultiWriter(f, checksum)) // Flush reports the errors of its writes.
	_, _ = out.Write(frame[:inList])
	for i, task := range tasks {
		text, err := json.Marshal(task)
		if err != nil {
			return err
		}
		if i > 0 {
			_ = out.WriteByte(',')
		}
		_, _ = out.Write(text)
	}
	_, _ = out.Write(frame[inList:])
	if err := out.Flush(); err != nil {
		return err
	}
	_, err = fmt.Fprintf(f, sumLine, checksum.Sum32())
	return err
}

// saveCheckpoint writes the checkpoint, and truncates the journal to the parts that are still needed.
func (k *ReplicaHost) saveCheckpoint(ctx context.Context) error {
	k.mu.Lock()
	c := checkpoint{Version: layout, From: k.journal.End(), BaseFile: k.baseFile}
	c.Records = slices.Collect(maps.Values(k.records.byName))
	keep := min(c.From, k.oldestNeeded())
	for _, t := range k.tasks {
		saved := savedTask{Task: t.def, Fence: t.fence, Shards: map[int]savedShard{}}
		for i, s := range t.shards {
			saved.Shards[i] = savedShard{*s, s.Position.Written}
		}
		c.Tasks = append(c.Tasks, saved)
	}
	k.mu.Unlock()
	// Sync the journal first, so that the checkpoint refers to no entry that a power loss could take away.
	if err := k.journal.Sync(ctx, c.From); err != nil {
		return fmt.Errorf("write the checkpoint of the replica store: %w", err)
	}
	// Encoding happens outside mu, because there may be 100,000 parts and commits need the lock. That is safe because tails and pieces are
	// never changed in place.
	path := filepath.Join(k.dir, checkpointFile)
	if err := atomicfile.Replace(path, path+".new", 0o600, c.write); err != nil {
		return fmt.Errorf("write the checkpoint of the replica store: %w", err)
	}
	k.mu.Lock()
	k.saved = c.From
	k.mu.Unlock()
	// The journal is not truncated while replicas are being read, because waiting for filesMu would block further readers. The next
	// checkpoint truncates it instead.
	if !k.filesMu.TryLock() {
		return nil
	}
	defer k.filesMu.Unlock()
	return k.journal.Truncate(keep)
}

// oldestNeeded returns the position up to which no replica needs the journal. The caller holds mu.
func (k *ReplicaHost) oldestNeeded() uint64 {
	needed := k.journal.End()
	for _, t := range k.tasks {
		for _, s := range t.shards {
			needed = s.oldest(needed)
		}
	}
	return needed
}

// oldest returns the journal position of the oldest part that the replica still needs, or the argument if the replica needs no earlier
// part. The journal may be truncated up to that position.
func (s *hostedShard) oldest(none uint64) uint64 {
	if first := s.spilled(); first < len(s.Tail) {
		none = min(none, s.Tail[first].Position)
	}
	for _, x := range s.undecided() {
		none = min(none, x.part.Position)
	}
	return none
}

// sweep runs at startup. It removes the files that no replica uses, and marks the replicas whose files are missing, so that their primaries
// send them again.
func (k *ReplicaHost) sweep() error {
	entries, err := os.ReadDir(k.dir)
	if err != nil {
		return fmt.Errorf("open the replica store: %w", err)
	}
	// The list of obsolete files is rebuilt from the directory, because the journal's replay has listed files that may be gone already.
	k.obsolete = nil
	exists := map[string]bool{}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), basePrefix) {
			exists[e.Name()] = true
		}
	}
	for name, t := range k.tasks {
		for i, s := range t.shards {
			for _, file := range s.files() {
				if !exists[file] {
					k.log.Error("a file of a replica is missing; its primary has to send it again",
						zap.String("file", file), zap.Int("shard", i), zap.Any("state", name))
					s.lose(file)
				}
				delete(exists, file)
			}
		}
	}
	for name := range exists {
		k.obsolete = append(k.obsolete, name)
	}
	k.removeObsolete()
	return nil
}

// scheduleRemoval asks Run to remove a file that no replica uses any more. The caller must not hold mu.
func (k *ReplicaHost) scheduleRemoval(name string) {
	if name == "" {
		return
	}
	k.mu.Lock()
	k.obsolete = append(k.obsolete, name)
	k.mu.Unlock()
	k.wakeCompactor()
}

// removeIfUnused schedules the removal of the file that was written for a request (h.Base), unless a replica now uses it. That cleans up
// after a request that failed or was refused.
func (k *ReplicaHost) removeIfUnused(h head) {
	k.mu.Lock()
	t := k.tasks[h.Task.Name]
	taken := t != nil && slices.ContainsFunc(h.Items, func(it item) bool {
		return t.shards[it.Shard] != nil && slices.Contains(t.shards[it.Shard].files(), h.Base)
	})
	k.mu.Unlock()
	if !taken {
		k.scheduleRemoval(h.Base)
	}
}

// removeObsolete deletes the files that are scheduled for removal. It does nothing while files are being read, because waiting for filesMu
// would block all new readers too. A file that is left behind is found at the next start.
func (k *ReplicaHost) removeObsolete() {
	if !k.filesMu.TryLock() {
		return
	}
	defer k.filesMu.Unlock()
	k.mu.Lock()
	names := k.obsolete
	k.obsolete = nil
	k.mu.Unlock()
	if len(names) == 0 || k.journal.Sync(context.Background(), k.journal.End()) != nil {
		return // Obsolete files stay until the journal entries that replace them are durable, as a restart would need them.
	}
	for _, name := range names {
		if name == "" { // a shard without keys has no file
			continue
		}
		if err := os.Remove(filepath.Join(k.dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			k.log.Warn("cannot remove an obsolete file of a replica", zap.Error(err))
		}
	}
}

// newBase creates a new base file. After a restart it may reuse the number of a file that no journal entry names, but sweep has removed
// that file by then.
func (k *ReplicaHost) newBase() (*os.File, error) {
	k.mu.Lock()
	k.baseFile++
	name := fmt.Sprintf("%s%016x", basePrefix, k.baseFile)
	k.mu.Unlock()
	return os.OpenFile(filepath.Join(k.dir, name), os.O_CREATE|os.O_EXCL|os.O_RDWR, 0o600)
}
