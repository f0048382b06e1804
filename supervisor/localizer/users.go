// SPDX-License-Identifier: Apache-2.0

package localizer

// This file opens a topology's files to the user that its workers run as. They stay root's, so that the user cannot plant links
// where root writes.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/stateapi"
)

// readable returns the permission bits that are added to the modes of blobs. If workers run as other users, the directory of the topology or of
// the owner restricts access instead.
func (c Config) readable() fs.FileMode {
	if c.Users == nil {
		return 0
	}
	return 0o044
}

// admit opens the directories of a topology and of its owner's blobs, and makes the one in which its workers share
// files.
func (c Config) admit(user *osuser.Account, t *Topology) error {
	if user != nil {
		// Anybody can send an assignment, whereas the conf comes from Nimbus.
		if submitter := t.Conf.String(config.TopologySubmitterUser, ""); stateapi.UserOf(submitter) != user.Name {
			return fmt.Errorf("its assignment names the owner %q, its conf %q", user.Name, submitter)
		}
		blobs, files, archives := filepath.Join(c.Layout.Users(), user.Name), c.Layout.UserFiles(user.Name), c.Layout.UserArchives(user.Name)
		if err := errors.Join(os.MkdirAll(files, 0o700), os.MkdirAll(archives, 0o700)); err != nil {
			return err
		}
		for _, dir := range []string{t.Dir, blobs, filepath.Dir(files), files, archives} {
			if err := user.Admit(dir); err != nil {
				return err
			}
		}
	}
	return user.Give(filepath.Join(t.Dir, sharedDir))
}
