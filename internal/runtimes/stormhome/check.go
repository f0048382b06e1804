// SPDX-License-Identifier: Apache-2.0

// This file checks that a home is complete, by the list of JARs that was written when it was laid out.

package stormhome

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

const (
	workerLib = "lib-worker" // storm-client and its dependencies
	commonLib = "lib-common" // in Apache's releases of Storm 3, the JARs that the other two would both have
	serverLib = "lib"        // storm-server, storm-core and their dependencies

	// markName is the file that marks a home as laid out by this package. After the line markHeader it has a line
	// "SIZE PATH" for each JAR; the homes of gust's first release have none.
	markName   = ".storm-home"
	markHeader = "layout 1"
)

// jarEntry is a line of the mark.
type jarEntry struct {
	path string // relative to the home, with slashes
	size int64
}

// readMark lists the JARs of a home; ours is false if there is no mark.
func readMark(dir string) (jars []jarEntry, ours bool) {
	text, err := regularfile.ReadAtMost(filepath.Join(dir, markName), 1<<20)
	if err != nil {
		return nil, false
	}
	for line := range strings.Lines(string(text)) {
		number, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		if size, err := strconv.ParseInt(number, 10, 64); err == nil && filepath.IsLocal(name) {
			jars = append(jars, jarEntry{name, size})
		}
	}
	return jars, true
}

func formatMark(jars []jarEntry) []byte {
	text := []byte(markHeader + "\n")
	for _, jar := range jars {
		text = fmt.Appendf(text, "%d %s\n", jar.size, jar.path)
	}
	return text
}

// Release is the version that a home's file RELEASE names, or "".
func Release(dir string) string {
	text, _ := regularfile.ReadAtMost(filepath.Join(dir, "RELEASE"), 1<<10) // an incomplete home has none
	return strings.TrimSpace(string(text))
}

// Check reports why Java workers and Storm's client cannot start from a directory, and what to do about it. It is cheap
// enough for the start of every command: it opens only JARs whose size has changed.
func Check(dir string) error {
	jars, ours := readMark(dir)
	if ours {
		return advise(dir, damage(dir, workerLib, "storm-client", jars))
	}
	if _, err := os.ReadDir(filepath.Join(dir, workerLib)); errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("this user may not read the Storm home %s; change its permissions, or name another one with --storm-home", dir)
	}
	if _, err := config.ClientJar(dir); err != nil {
		return fmt.Errorf("%s is no Storm home: it has no storm-client JAR in lib-worker or lib-common; name a completely unpacked Apache Storm release "+
			"with --storm-home, or lay out a home with \"gust storm-home\"", dir)
	}
	return nil
}

// CheckFully is [Check], and also opens every JAR of the workers.
func CheckFully(dir string) error {
	if err := Check(dir); err != nil {
		return err
	}
	return advise(dir, cmp.Or(unreadableJar(dir, commonLib), unreadableJar(dir, workerLib)))
}

// CheckServer reports why storm-server cannot be run from a home, and what to do about it.
func CheckServer(dir string) error {
	jars, _ := readMark(dir)
	return advise(dir, damage(dir, serverLib, "storm-server", jars))
}

// advise adds the next step to the description of a damage; "" is no damage.
func advise(dir, damage string) error {
	if damage == "" {
		return nil
	}
	if _, ours := readMark(dir); !ours {
		return fmt.Errorf("the Storm home %s is incomplete: %s; unpack the Apache Storm release again, or lay out a home with \"gust storm-home\"", dir, damage)
	}
	version := Release(dir)
	if CheckVersion(version) != nil {
		version = config.TableVersion
	}
	return fmt.Errorf("the Storm home %s is incomplete: %s; complete it with \"gust storm-home %s --dir %s\"", dir, damage, version, dir)
}

// damage describes what a library directory lacks, or returns "". Operators patch and upgrade single JARs for security
// fixes, so a JAR of another size or version is no damage as long as it can be opened.
func damage(dir, lib, main string, jars []jarEntry) string {
	present := jarsIn(filepath.Join(dir, lib))
	has := func(name string) bool {
		return slices.ContainsFunc(present, func(other string) bool { return artifact(other) == name })
	}
	if !has(main) {
		return fmt.Sprintf("it has no %s JAR in %s", main, lib)
	}
	for _, jar := range jars {
		if path.Dir(jar.path) != lib {
			continue
		}
		file := filepath.Join(dir, jar.path)
		switch info, err := os.Stat(file); {
		case err != nil && !has(artifact(path.Base(jar.path))):
			return jar.path + " is missing"
		case err == nil && info.Size() != jar.size && !opens(file):
			return jar.path + " is cut short or damaged"
		}
	}
	return ""
}

// unreadableJar describes the first JAR of a library directory that cannot be opened, or returns "".
func unreadableJar(dir, lib string) string {
	for _, name := range jarsIn(filepath.Join(dir, lib)) {
		if !opens(filepath.Join(dir, lib, name)) {
			return path.Join(lib, name) + " is cut short or damaged"
		}
	}
	return ""
}

func jarsIn(dir string) []string {
	entries, _ := os.ReadDir(dir) // a missing directory has no JARs
	var names []string
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".jar") {
			names = append(names, entry.Name())
		}
	}
	return names
}

// artifact is the file name of a JAR without its version.
func artifact(name string) string {
	for i := range len(name) - 1 {
		if name[i] == '-' && name[i+1] >= '0' && name[i+1] <= '9' {
			return name[:i]
		}
	}
	return name
}

func opens(jar string) bool {
	reader, err := zip.OpenReader(jar)
	return err == nil && reader.Close() == nil
}
