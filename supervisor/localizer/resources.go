// SPDX-License-Identifier: Apache-2.0

package localizer

// This file compares a topology's unpacked resources with its jar.

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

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

// restoreResources unpacks those resources of a jar again that are missing in dir or differ there. It changes dir in place, so
// running workers keep their working directory and the files that they have added.
func restoreResources(jar, dir string, limits limits, log *zap.Logger) error {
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
		damage := item{name: name, size: int64(entry.UncompressedSize64), sum: entry.CRC32}.check(root)
		if damage == nil {
			continue
		}
		if err := s.zipEntry(name, entry); err != nil {
			return s.close(err)
		}
		first, restored = cmp.Or(first, damage), restored+1
	}
	if restored > 0 { // they need no sync: what a power loss damages is restored again before the next use
		log.Warn("damaged resources were unpacked again", zap.Int("files", restored), zap.NamedError("example", first))
	}
	return s.close(nil)
}
