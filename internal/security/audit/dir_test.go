// SPDX-License-Identifier: Apache-2.0

// This file tests who may write to the directory of the audit logs. It needs root.

package audit

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestRootLeavesTheDirectoryToTheOtherDaemons(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	const uid, gid = 61001, 61002
	for parent, want := range map[fs.FileMode]fs.FileMode{0o755: 0o700, 0o775: 0o770, 0o777 | fs.ModeSticky: 0o777 | fs.ModeSticky} {
		logs := t.TempDir()
		if err := errors.Join(os.Chown(logs, uid, gid), os.Chmod(logs, parent)); err != nil {
			t.Fatal(err)
		}
		var daemons errgroup.Group
		for _, daemon := range []string{"supervisor", "logviewer"} {
			daemons.Go(func() error {
				l, err := Open(config.Conf{config.GustAuditEnabled: true, config.StormLogDir: logs}, daemon, "", zap.NewNop())
				return errors.Join(err, l.Close())
			})
		}
		err := daemons.Wait()
		info, err2 := os.Stat(filepath.Join(logs, "audit"))
		entries, err3 := os.ReadDir(logs)
		if err := errors.Join(err, err2, err3); err != nil {
			t.Fatal(err)
		}
		if stat, _ := info.Sys().(*syscall.Stat_t); stat.Uid != uid || stat.Gid != gid || info.Mode() != want|fs.ModeDir || len(entries) != 1 {
			t.Errorf("below %v, the directory belongs to %d:%d with the mode %v, and is among %v", parent, stat.Uid, stat.Gid, info.Mode(), entries)
		}
	}
}
