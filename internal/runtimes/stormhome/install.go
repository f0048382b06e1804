// SPDX-License-Identifier: Apache-2.0

// This file lays out a home, or completes one.

package stormhome

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

//go:embed files
var files embed.FS

// Request says which home to lay out.
type Request struct {
	Version string
	Dir     string
	// WorkersOnly leaves out storm-server, which only "storm local", Java plug-ins and Storm's own daemons need.
	WorkersOnly bool
	// AnyJava accepts a Java that can run Maven but not this version of Storm.
	AnyJava bool
	// Progress is called at each step and download, never concurrently. It may be nil.
	Progress func(Progress)
}

// Progress is the state of an installation.
type Progress struct {
	Step  string
	Files int    // downloaded in this step so far
	Last  string // the name of the last one
}

// Outcome says what Install did.
type Outcome string

// The outcomes.
const (
	Created   Outcome = "created"
	Completed Outcome = "completed" // missing or damaged parts were replaced
	Unchanged Outcome = "unchanged"
)

// library is a directory of JARs, with the artifacts that it is made from.
type library struct {
	name      string
	artifacts []string
}

// Install makes r.Dir a complete home. The directory must not exist, be empty, or be a home of the same version that this
// package laid out. Everything is downloaded into a temporary directory first, so a failure changes nothing. In an existing
// home only incomplete library directories are replaced: conf, extlib, logs and the daemons' data stay. Concurrent calls
// for one directory take turns.
func Install(ctx context.Context, r Request) (Outcome, error) {
	if err := CheckVersion(r.Version); err != nil {
		return "", err
	}
	if r.Progress == nil {
		r.Progress = func(Progress) {}
	}
	var err error
	if r.Dir, err = filepath.Abs(r.Dir); err != nil {
		return "", err
	}
	if info, err := os.Stat(r.Dir); err == nil && !info.IsDir() {
		return "", fmt.Errorf("%s is not a directory; name another place for the Storm home", r.Dir)
	}
	held, err := claim(ctx, r.Dir, func() {
		r.Progress(Progress{Step: "Waiting for another process that is laying out " + r.Dir})
	})
	if err != nil {
		return "", explainWrite(r.Dir, err)
	}
	defer held.release()
	outcome, err := r.install(ctx)
	return outcome, explainWrite(r.Dir, err)
}

// explainWrite adds the next step to an error of the file system.
func explainWrite(dir string, err error) error {
	_, ofPath := errors.AsType[*fs.PathError](err)
	if _, ofLink := errors.AsType[*os.LinkError](err); !ofPath && !ofLink {
		return err
	}
	return fmt.Errorf("cannot write the Storm home %s (%w); choose a writable place with free space by \"gust storm-home --dir DIR\" "+
		"or by setting XDG_DATA_HOME", dir, err)
}

func (r Request) install(ctx context.Context) (Outcome, error) {
	jars, ours := readMark(r.Dir)
	entries, err := os.ReadDir(r.Dir)
	if err != nil {
		return "", err
	}
	if !ours && slices.ContainsFunc(entries, func(entry fs.DirEntry) bool { return !isWork(entry.Name()) && entry.Name() != "lost+found" }) {
		return "", fmt.Errorf("%s is not empty and is not a home that gust laid out; name another directory", r.Dir)
	}
	if have := Release(r.Dir); have != "" && have != r.Version {
		return "", fmt.Errorf("%s is a home of Storm %s, not %s; name another directory", r.Dir, have, r.Version)
	}
	missing := slices.DeleteFunc(r.libraries(), func(lib library) bool {
		if damage(r.Dir, lib.name, lib.artifacts[0], jars) != "" {
			return false
		}
		listed := slices.ContainsFunc(jars, func(jar jarEntry) bool { return path.Dir(jar.path) == lib.name })
		return listed || unreadableJar(r.Dir, lib.name) == ""
	})
	if len(missing) == 0 && !slices.ContainsFunc(r.texts(), func(name string) bool { return !exists(filepath.Join(r.Dir, name)) }) {
		return Unchanged, nil
	}
	work, err := os.MkdirTemp(r.Dir, workPrefix)
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(work) //nolint:errcheck // the next installation removes what stays
	if jars, err = r.download(ctx, work, missing, jars); err != nil {
		return "", err
	}
	if err := r.place(work, missing, jars); err != nil {
		return "", err
	}
	if ours {
		return Completed, nil
	}
	return Created, nil
}

// libraries lists the workers' library last, because a directory counts as a home once it has that one.
func (r Request) libraries() []library {
	worker := library{workerLib, []string{"storm-client"}}
	if r.WorkersOnly {
		return []library{worker}
	}
	return []library{{serverLib, []string{"storm-server", "storm-core"}}, worker}
}

// texts lists the small files of a home.
func (r Request) texts() []string {
	names := []string{"RELEASE", "conf/storm.yaml", "log4j2/worker.xml"}
	if !r.WorkersOnly {
		names = append(names, "log4j2/cluster.xml")
	}
	return names
}

// download fetches libraries into work, and returns the home's list of JARs with theirs.
func (r Request) download(ctx context.Context, work string, libraries []library, jars []jarEntry) ([]jarEntry, error) {
	if len(libraries) == 0 {
		return jars, nil
	}
	user, least := "Storm "+r.Version, MinJava(r.Version)
	if r.AnyJava {
		user, least = "Maven", 8
	}
	if _, err := javaIn(ctx, os.Getenv("JAVA_HOME"), user, least); err != nil {
		return nil, err
	}
	command, err := exec.LookPath("mvn")
	if err != nil {
		return nil, errors.New("no Maven: mvn is not on the PATH, and Storm is downloaded with it; install it (on Debian: apt-get install maven), " +
			"or name an unpacked Apache Storm release with --storm-home or STORM_HOME")
	}
	m := maven{command: command, work: work, version: r.Version, progress: r.Progress}
	for _, lib := range libraries {
		out := filepath.Join(work, lib.name)
		if err := m.copy(ctx, out, lib.artifacts...); err != nil {
			return nil, err
		}
		jars = slices.DeleteFunc(jars, func(jar jarEntry) bool { return path.Dir(jar.path) == lib.name })
		for _, name := range jarsIn(out) {
			size, err := syncFile(filepath.Join(out, name))
			if err != nil {
				return nil, err
			}
			jars = append(jars, jarEntry{path.Join(lib.name, name), size})
		}
		if err := regularfile.SyncDir(out); err != nil {
			return nil, err
		}
	}
	return jars, nil
}

// place moves what was downloaded into the home. The mark comes first: if the process dies in between, [Check] finds the
// home incomplete and the next installation completes it.
func (r Request) place(work string, libraries []library, jars []jarEntry) error {
	if err := writeFile(work, filepath.Join(r.Dir, markName), formatMark(jars)); err != nil {
		return err
	}
	for _, name := range r.texts() {
		if exists(filepath.Join(r.Dir, name)) {
			continue
		}
		text, err := []byte(r.Version+"\n"), error(nil)
		if name != "RELEASE" {
			text, err = files.ReadFile("files/" + path.Base(name))
		}
		if err = errors.Join(err, writeFile(work, filepath.Join(r.Dir, name), text)); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Join(r.Dir, "extlib"), 0o755); err != nil {
		return err
	}
	for _, lib := range libraries {
		if err := replaceLibrary(filepath.Join(work, lib.name), filepath.Join(r.Dir, lib.name)); err != nil {
			return err
		}
	}
	return regularfile.SyncDir(r.Dir)
}

// replaceLibrary moves a new library directory into place. In an existing one it replaces the JARs one by one, so that the
// files that an operator has added stay, and so do the JARs that were upgraded.
func replaceLibrary(fresh, dir string) error {
	if !exists(dir) {
		return os.Rename(fresh, dir)
	}
	present, wanted := jarsIn(dir), jarsIn(fresh)
	for _, name := range wanted {
		if slices.ContainsFunc(present, func(other string) bool {
			return artifact(other) == artifact(name) && (other == name || !slices.Contains(wanted, other)) && opens(filepath.Join(dir, other))
		}) {
			continue
		}
		if err := os.Rename(filepath.Join(fresh, name), filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return regularfile.SyncDir(dir)
}

// AddPlugin copies a JAR into the extlib of a home, unless it is there, and reports whether it did.
func AddPlugin(dir, jar string) (bool, error) {
	data, err := os.ReadFile(jar)
	if err != nil {
		return false, err
	}
	target := filepath.Join(dir, "extlib", filepath.Base(jar))
	if have, err := os.ReadFile(target); err == nil && slices.Equal(have, data) {
		return false, nil
	}
	return true, writeFile(dir, target, data)
}

// writeFile writes a file under a temporary name in the directory work, and renames it.
func writeFile(work, target string, data []byte) error {
	fresh := filepath.Join(work, fmt.Sprintf(".new.%d", os.Getpid()))
	defer os.Remove(fresh) //nolint:errcheck // it is gone after the rename
	if err := os.MkdirAll(filepath.Dir(target), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(fresh, data, 0o644); err != nil {
		return err
	}
	if _, err := syncFile(fresh); err != nil {
		return err
	}
	return os.Rename(fresh, target)
}

func syncFile(name string) (size int64, err error) {
	file, err := os.Open(name)
	if err != nil {
		return 0, err
	}
	info, err := file.Stat()
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return 0, err
	}
	return info.Size(), nil
}
