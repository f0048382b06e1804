// SPDX-License-Identifier: Apache-2.0

package localizer

// This file compares a topology's unpacked resources with its jar.
//
// The resources are the working directory of components, which may keep data in a file that the jar has brought. A write sets a file's
// modification time, and damage does not. A file that is newer than the unpacking is therefore never replaced.

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
)

// resourceFiles returns the files below resources/ by their names there. Of two entries with one name the last counts.
func resourceFiles(jar *zip.Reader) map[string]*zip.File {
	files := map[string]*zip.File{}
	for _, entry := range jar.File {
		if name, ok := strings.CutPrefix(entry.Name, localstate.Resources+"/"); ok && !strings.HasSuffix(entry.Name, "/") {
			files[name] = entry
		}
	}
	return files
}

// resourceNames lists the resources of a jar that are not empty. The list is nil only with an error.
func resourceNames(jar string) ([]string, error) {
	z, err := zip.OpenReader(jar)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, err
	}
	defer z.Close() //nolint:errcheck // only read
	names := []string{}
	for name, entry := range resourceFiles(&z.Reader) {
		if entry.UncompressedSize64 > 0 {
			names = append(names, name)
		}
	}
	return names, nil
}

// restoreResources unpacks those resources of a jar again that are missing in dir, or differ there although nobody has written to
// them since unpacked. It changes dir in place, so running workers keep their working directory and the files that they have added.
func restoreResources(jar, dir string, unpacked time.Time, limits limits, log *zap.Logger) error {
	z, err := zip.OpenReader(jar)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) { // the sink checks names
		return fmt.Errorf("%s: %w", jar, err)
	}
	defer z.Close() //nolint:errcheck // only read
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	s, restored := &sink{root: root, limits: limits}, 0
	var first error
	for name, entry := range resourceFiles(&z.Reader) {
		if info, err := root.Lstat(name); err == nil && info.ModTime().After(unpacked) {
			continue
		}
		damage := item{name: name, size: int64(entry.UncompressedSize64), sum: entry.CRC32}.check(root)
		if damage == nil {
			continue
		}
		if err := s.zipEntry(name, entry); err != nil {
			return s.close(err)
		}
		if err := root.Chtimes(name, unpacked, unpacked); err != nil {
			return s.close(err)
		}
		first, restored = cmp.Or(first, damage), restored+1
	}
	if restored == 0 {
		return s.close(nil)
	}
	log.Warn("damaged resources were unpacked again", zap.Int("files", restored), zap.NamedError("example", first))
	return s.close(syncTree(dir)) // After a power loss, a file with a later time would pass for a component's.
}
