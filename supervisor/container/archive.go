// SPDX-License-Identifier: Apache-2.0

package container

// This file finds class-data archives, and creates missing ones in the background.

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/localstate"
)

// These name the classes that a worker loaded until its first tuple was acked: one of Storm 2.8.3 on Java 17, and one of Storm 3.2.0 on
// Java 25. classlist.sh makes them. The JVM skips the names that another release does not have.
var (
	//go:embed classlist-17.txt
	classList17 string
	//go:embed classlist-25.txt
	classList25 string
)

// archiveFormat is part of an archive's name: raise it when the way of making them changes.
const archiveFormat = "1"

// Archive is a class-data archive that a JVM maps instead of reading and checking Storm's classes.
type Archive struct {
	// File is the archive.
	File string
	// Jars are the jars that it was made over, in the order in which they must begin the worker's class path.
	Jars []string
}

// archives keeps one archive for each Storm home, JDK and layout of objects, as files:
//
//	<key>.jsa      the archive
//	<key>.failed   what the JVM said when none could be made; it is not tried again for a day
//	lock           held by the process that makes one
//
// The key is derived from the JDK, the options and the names, sizes and times of the jars, so that a changed home gets a new archive. All supervisors of
// one user share the directory.
type archives struct {
	dir     func() string
	environ []string
	log     *zap.Logger
	wanted  chan archiveSpec
}

// archiveSpec is an archive that can be made.
type archiveSpec struct {
	key  string
	java string
	// javaMajor is 0 if it is unknown.
	javaMajor int
	jars      []string
	// options are those that the JVM must have in common with the workers.
	options []string
}

func newArchives(cfg Config, log *zap.Logger) *archives {
	return &archives{
		dir:     sync.OnceValue(func() string { return archiveDir(cfg, log) }),
		environ: cfg.Environ, log: log, wanted: make(chan archiveSpec, 4),
	}
}

// find returns the archive for a worker's Storm home, JDK and options if it is ready, and otherwise requests its creation. It does not block and
// reports no errors, because a worker can start without an archive.
func (a *archives) find(cmd Command) *Archive {
	if cmd.release().Entry != "" { // Its class path is not the home's.
		return nil
	}
	spec, err := newArchiveSpec(cmd.Host, slices.Concat(cmd.accessOptions(), objectLayout(cmd.jvmOptions(cmd.memory()))))
	if err != nil {
		a.log.Debug("no class-data archive possible", zap.Error(err))
		return nil
	}
	if file := a.file(spec); exists(file) {
		now := time.Now()
		_ = os.Chtimes(file, now, now) // for dropOld; an archive that cannot be marked works too
		return &Archive{File: file, Jars: spec.jars}
	}
	if !a.gaveUp(spec) {
		select {
		case a.wanted <- spec:
		default: // the queue is full; the next worker asks again
		}
	}
	return nil
}

func (a *archives) file(spec archiveSpec) string { return filepath.Join(a.dir(), spec.key+".jsa") }

func (a *archives) failed(spec archiveSpec) string { return filepath.Join(a.dir(), spec.key+".failed") }

// archiveRetry is how long a failure prevents further attempts. The cause may be permanent, like an unsuitable JDK, or
// temporary, like a full disk or a killed process.
const archiveRetry = 24 * time.Hour

// gaveUp reports whether creating the archive has failed recently.
func (a *archives) gaveUp(spec archiveSpec) bool {
	info, err := os.Stat(a.failed(spec))
	return err == nil && time.Since(info.ModTime()) < archiveRetry
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func newArchiveSpec(host Host, options []string) (archiveSpec, error) {
	java, err := exec.LookPath(host.java(host.StormVersion))
	if err != nil {
		return archiveSpec{}, err
	}
	jars, err := glob(host.libs(), "*.jar")
	if err != nil || len(jars) == 0 {
		return archiveSpec{}, errors.Join(err, fmt.Errorf("no jars in %s/lib-worker", host.StormHome))
	}
	slices.Sort(jars)
	sum := sha256.New()
	add := func(path string) error {
		info, err := os.Stat(path)
		if err == nil {
			_, err = fmt.Fprintf(sum, "%s %d %d\n", path, info.Size(), info.ModTime().UnixNano())
		}
		return err
	}
	if _, err := fmt.Fprintln(sum, archiveFormat, len(classList17), len(classList25), options); err != nil {
		return archiveSpec{}, err
	}
	binary, err := filepath.EvalSymlinks(java)
	if err != nil {
		return archiveSpec{}, err
	}
	// The java binary is identical in many releases of a JDK, so the virtual machine's library is part of the key too.
	faults := []error{add(binary)}
	if vm := filepath.Join(filepath.Dir(filepath.Dir(binary)), "lib", "server", "libjvm.so"); exists(vm) {
		faults = append(faults, add(vm))
	}
	for _, jar := range jars {
		faults = append(faults, add(jar))
	}
	if err := errors.Join(faults...); err != nil {
		return archiveSpec{}, err
	}
	return archiveSpec{key: hex.EncodeToString(sum.Sum(nil)[:8]), java: binary, javaMajor: host.javaMajor(host.StormVersion), jars: jars, options: options}, nil
}

// run makes archives as they are asked for, until ctx ends.
func (a *archives) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case spec := <-a.wanted:
			err := a.provide(ctx, spec)
			if err != nil && ctx.Err() == nil {
				a.log.Info("workers start without a class-data archive", zap.String("java", spec.java), zap.Error(err))
			}
		}
	}
}

// archiveTries is how many attempts are made while the JVM keeps crashing.
const archiveTries = 3

// provide creates the archive unless it exists or has failed recently. It first waits for any other process that is creating one, because that
// may be the same archive.
func (a *archives) provide(ctx context.Context, spec archiveSpec) error {
	held, err := dirlock.Take(ctx, a.dir(), func(*dirlock.BusyError) {})
	if err != nil {
		return err
	}
	err = a.provideAlone(ctx, spec)
	return errors.Join(err, held.Release())
}

func (a *archives) provideAlone(ctx context.Context, spec archiveSpec) error {
	if exists(a.file(spec)) || a.gaveUp(spec) {
		return nil
	}
	if err := a.dropOld(); err != nil {
		return err
	}
	var err error
	for tries := 1; ; tries++ {
		err = a.make(ctx, spec)
		if tries == archiveTries || ctx.Err() != nil || !crashed(err) {
			break
		}
		a.log.Info("a JVM crashed over a class-data archive, trying again", zap.String("java", spec.java), zap.Error(err))
	}
	if broken, ok := errors.AsType[*archiveError](err); ok && ctx.Err() == nil {
		return errors.Join(err, localstate.WriteFile(a.failed(spec), []byte(broken.Error()+"\n"), 0o644))
	}
	return err
}

// keepArchives is how many older archives stay beside a new one; each takes some 40 MB.
const keepArchives = 5

// dropOld removes leftovers of crashes and the least recently used archives, which eventually include those of removed Storm
// homes. A JVM that has mapped one keeps running.
func (a *archives) dropOld() error {
	entries, err := os.ReadDir(a.dir())
	if err != nil {
		return err
	}
	var old []fs.FileInfo
	for _, entry := range entries {
		info, err := entry.Info()
		switch {
		case err != nil:
		case strings.HasPrefix(entry.Name(), localstate.TempPrefix):
			err = os.RemoveAll(filepath.Join(a.dir(), entry.Name()))
		case strings.HasSuffix(entry.Name(), ".jsa"):
			old = append(old, info)
		}
		if err != nil {
			return err
		}
	}
	slices.SortFunc(old, func(x, y fs.FileInfo) int { return y.ModTime().Compare(x.ModTime()) })
	for _, info := range old[min(keepArchives, len(old)):] {
		if err := os.Remove(filepath.Join(a.dir(), info.Name())); err != nil {
			return err
		}
	}
	return nil
}
