// SPDX-License-Identifier: Apache-2.0

package blobstore

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestPowerLoss cuts the power right after each kind of write, because the sync of a later write could hide a missing one.
func TestPowerLoss(t *testing.T) {
	t.Parallel()
	disk := testbed.NewPowerDisk(t)
	dir, large := filepath.Join(disk.Dir, "local", "blobs"), strings.Repeat("x", 4<<20)
	meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{{Type: storm.AccessControlType_OTHER, Access: 1}}}
	upload := func(u *Upload, err error, text string) error {
		if err != nil {
			return err
		}
		_, err = u.Write([]byte(text))
		return errors.Join(err, u.Commit())
	}
	s := open(t, dir)
	for _, step := range []struct {
		key, want string // an empty want means that the blob is gone
		write     func() error
	}{
		{"small", "1", func() error { return s.Put(t.Context(), Content{Key: "small", Meta: meta, Data: []byte("1")}) }},
		{"large", large, func() error { return s.Put(t.Context(), Content{Key: "large", Meta: meta, Data: []byte(large)}) }},
		{"uploaded", "2", func() error { u, err := s.Create(t.Context(), "uploaded", meta); return upload(u, err, "2") }},
		{"small", "3", func() error { u, err := s.Update("small"); return upload(u, err, "3") }},
		{"uploaded", "", func() error { return s.Delete("uploaded") }},
	} {
		if err := step.write(); err != nil {
			t.Fatal(err)
		}
		disk.Cut()
		disk.Reboot()
		s = open(t, dir)
		if got, err := s.Read(step.key, 8<<20); string(got) != step.want || s.Has(step.key) != (step.want != "") {
			t.Fatalf("blob %s is %.10q after the power loss, want %.10q: %v", step.key, got, step.want, err)
		}
		if got, err := s.Meta(t.Context(), step.key); step.want != "" && !meta.Equals(got) {
			t.Fatalf("the access list of blob %s is %v after the power loss: %v", step.key, got, err)
		}
	}
}

func TestAFailedSyncDoesNotEmptyTheJournalOfUnwrittenBlobs(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewThinDisk(t)
	dir := filepath.Join(disk.Dir, "blobs")
	meta := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}}
	content := strings.Repeat("kept", 64<<10)
	s := open(t, dir)
	testbed.Must(t, s.Put(t.Context(), Content{Key: "kept", Meta: meta, Data: []byte(content)}, Content{Key: "deleted", Meta: meta, Data: []byte("x")}))
	testbed.Must(t, s.Delete("deleted"))
	repair := disk.FailSyncs()
	testbed.Must(t, s.rewriteJournaled()) // FailSyncs has synced the files, so this leaves them as the Put did.
	if s.renewJournal() == nil {
		t.Fatal("the sync has not failed")
	}
	repair()
	testbed.Must(t, s.renewJournal())
	testbed.Must(t, s.journal.file.Close())
	disk.Remount()

	s = open(t, dir)
	if got, err := s.Read("kept", 1<<20); string(got) != content || s.Has("deleted") {
		t.Errorf("the blob is %.10q, and the deleted one exists: %t; %v", got, s.Has("deleted"), err)
	}
}
