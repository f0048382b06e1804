// SPDX-License-Identifier: Apache-2.0

// The inbox, which is the directory that holds uploaded JARs until a submit copies them.

package nimbus

import (
	"archive/zip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// inbox is the directory of uploaded JARs.
type inbox struct{ dir string }

// create creates an empty file that no client can have prepared in advance. Its name ends with a mark of the user, who may be "".
func (i inbox) create(user string) (*os.File, error) {
	if err := os.MkdirAll(i.dir, 0o700); err != nil {
		return nil, fmt.Errorf("make inbox: %w", err)
	}
	name := filepath.Join(i.dir, "stormjar-"+uuid.NewString()+markOf(user)+".jar")
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, fmt.Errorf("make a file in the inbox: %w", err)
	}
	return file, nil
}

func markOf(user string) string {
	if user == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(user))
	return "-" + hex.EncodeToString(sum[:16])
}

// uploadedBy reports whether a file in the inbox was created for a user. Any file is one of the user "".
func uploadedBy(path, user string) bool {
	return user == "" || strings.HasSuffix(path, markOf(user)+".jar")
}

// jar resolves the location that a client gives in a submit. It accepts only a regular file that is in the inbox after all links and
// ".." are resolved, because anything else would let clients read the files of this machine.
func (i inbox) jar(location string) (string, error) {
	if location == "" {
		return "", apierr.Invalid("No JAR was uploaded for the topology: its location is empty")
	}
	root, err := filepath.EvalSymlinks(i.dir)
	if err != nil {
		return "", apierr.Invalid("Uploaded JAR '%s' does not exist", location)
	}
	path, err := filepath.EvalSymlinks(location)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		// The error for a path outside the inbox must not reveal whether it exists.
		if !inside(filepath.Clean(i.dir), filepath.Clean(location)) {
			return "", outside(location)
		}
		return "", apierr.Invalid("Uploaded JAR '%s' does not exist", location)
	case err != nil:
		return "", outside(location)
	case !inside(root, path):
		return "", outside(location)
	}
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return "", apierr.Invalid("Uploaded JAR '%s' is not a file", location)
	}
	return path, nil
}

func outside(location string) error {
	return apierr.Invalid("Uploaded JAR '%s' is not in the inbox of Nimbus", location)
}

// inside reports whether path lies below dir; both are clean and absolute.
func inside(dir, path string) bool {
	rel, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(rel) && rel != "."
}

// dropIncomplete removes truncated JARs that an earlier process left behind. Uploads are not synced, so a power loss can cut them
// short. A submit of such a JAR then fails, instead of creating a topology that cannot start.
func (i inbox) dropIncomplete(log *zap.Logger) {
	entries, _ := os.ReadDir(i.dir) // Clean reports an unreadable inbox
	for _, entry := range entries {
		if !entry.Type().IsRegular() || !strings.HasSuffix(entry.Name(), ".jar") {
			continue
		}
		path := filepath.Join(i.dir, entry.Name())
		jar, err := zip.OpenReader(path)
		if jar != nil {
			_ = jar.Close() // only read
		} else if errors.Is(err, zip.ErrFormat) {
			log.Info("incomplete upload removed", zap.String("file", path), zap.Error(os.Remove(path)))
		}
	}
}

// Clean removes JARs that are older than limit and returns how many it removed.
func (i inbox) Clean(limit time.Duration, now time.Time) (int, error) {
	entries, err := os.ReadDir(i.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("clean inbox: %w", err)
	}
	removed := 0
	var faults []error
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !info.Mode().IsRegular() || !strings.HasSuffix(entry.Name(), ".jar") || now.Sub(info.ModTime()) < limit {
			continue
		}
		if err := os.Remove(filepath.Join(i.dir, entry.Name())); err != nil {
			faults = append(faults, err)
			continue
		}
		removed++
	}
	return removed, errors.Join(faults...)
}
