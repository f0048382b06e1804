// SPDX-License-Identifier: Apache-2.0

// This file finds a Storm home when no setting names one.

package stormhome

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/atomicfile"
)

// Origin says how a home was found, in words that follow "found".
type Origin string

// The origins, in the order in which they are tried.
const (
	Named        Origin = "through a setting"
	BesideBinary Origin = "beside the gust binary"
	NearBinary   Origin = "near the gust binary"
	UserData     Origin = "in the user's data directory"
	Package      Origin = "in the directories of the gust package"
	OnPath       Origin = "through the storm command on the PATH"
	Usual        Origin = "in a usual place"
)

// Home is a Storm home. The zero value means that there is none.
type Home struct {
	Dir    string
	Origin Origin
}

// Chosen reports whether the home was named, or was installed together with the binary. Only such a home supplies the conf and holds
// the data. Any other supplies just libraries and logging, so that installing a Storm does not change what a command line means.
func (h Home) Chosen() bool { return h.Origin == Named || h.Origin == BesideBinary }

// Around returns the home whose conf directory holds a file, or "".
func Around(file string) string {
	conf := filepath.Dir(file)
	if dir := filepath.Dir(conf); filepath.Base(conf) == "conf" && hasWorkerLibs(dir) {
		return dir
	}
	return ""
}

// Machine is what the search depends on.
type Machine struct {
	Binary  string // this program, with links resolved
	DataDir string // see [DataDir]; "" if the user has none
	Path    string // $PATH
	Root    string // "/", except in tests
	IsRoot  bool   // whether this process runs as root
}

// ThisMachine describes the running process.
func ThisMachine() Machine {
	binary, _ := os.Executable() // without it, the other places are still searched
	if resolved, err := filepath.EvalSymlinks(binary); err == nil {
		binary = resolved
	}
	data, _ := DataDir() // likewise
	return Machine{Binary: binary, DataDir: data, Path: os.Getenv("PATH"), Root: "/", IsRoot: os.Geteuid() == 0}
}

// DataDir is the directory of gust's data for this user: gust in $XDG_DATA_HOME, or else in ~/.local/share.
func DataDir() (string, error) {
	if base := os.Getenv("XDG_DATA_HOME"); filepath.IsAbs(base) {
		return filepath.Join(base, "gust"), nil
	}
	if home := os.Getenv("HOME"); filepath.IsAbs(home) {
		return filepath.Join(home, ".local", "share", "gust"), nil
	}
	return "", errors.New("this user has no data directory, because neither HOME nor XDG_DATA_HOME is set to an absolute path")
}

// defaultLink is the link, beside the homes of a data directory, to the one that is used.
const defaultLink = "default"

// InDataDir is the place of a version's home in a data directory.
func InDataDir(dataDir, version string) string { return filepath.Join(dataDir, "storm", version) }

// DefaultVersion is the version that [SetDefault] has chosen in a data directory, or "".
func DefaultVersion(dataDir string) string {
	version, err := os.Readlink(InDataDir(dataDir, defaultLink))
	if err != nil || CheckVersion(version) != nil {
		return ""
	}
	return version
}

// SetDefault makes the home of a version the one that [Machine.Find] takes from a data directory.
func SetDefault(dataDir, version string) error {
	if DefaultVersion(dataDir) == version {
		return nil
	}
	link := InDataDir(dataDir, defaultLink)
	fresh := fmt.Sprintf("%s.%d", link, os.Getpid())
	_ = os.Remove(fresh) // left by a killed process of the same number; Symlink reports if it stays
	if err := atomicfile.Symlink(link, fresh, version); err != nil {
		return fmt.Errorf("make Storm %s the default: %w", version, err)
	}
	return nil
}

// Find returns the first home of the machine. It also returns a damaged one, so that the user is told about the damage
// and does not silently get another version of Storm.
func (m Machine) Find() Home {
	for _, place := range []struct {
		origin Origin
		dirs   func() []string
	}{{BesideBinary, m.besideBinary}, {NearBinary, m.nearBinary}, {UserData, m.userData}, {Package, m.packaged}, {OnPath, m.onPath}, {Usual, m.usual}} {
		for _, dir := range place.dirs() {
			if hasWorkerLibs(dir) || exists(filepath.Join(dir, markName)) {
				return Home{Dir: dir, Origin: place.origin}
			}
		}
	}
	return Home{}
}

func (m Machine) besideBinary() []string {
	if m.Binary == "" {
		return nil
	}
	base := filepath.Dir(filepath.Dir(m.Binary))
	dirs := []string{filepath.Join(base, "storm-home"), filepath.Join(base, "build", "storm-home", config.TableVersion)}
	// gust's archive and packages have no bin/storm there. Apache's /usr/local/storm does not belong to /usr/local/bin/gust.
	if bundled := filepath.Join(base, "storm"); !exists(filepath.Join(bundled, "bin", "storm")) {
		dirs = append(dirs, bundled)
	}
	return dirs
}

func (m Machine) nearBinary() []string {
	if m.Binary == "" {
		return nil
	}
	base := filepath.Dir(filepath.Dir(m.Binary))
	return []string{base, filepath.Join(base, "storm")}
}

func (m Machine) userData() []string { return homesIn(m.DataDir) }

// homesIn lists the homes of a data directory: the default one, then the others from the newest down.
func homesIn(dataDir string) []string {
	if dataDir == "" {
		return nil
	}
	homes := newestFirst(filepath.Join(dataDir, "storm"), "")
	if version := DefaultVersion(dataDir); version != "" {
		return append([]string{InDataDir(dataDir, version)}, homes...)
	}
	return homes
}

func (m Machine) packaged() []string {
	dirs := []string{filepath.Join(m.Root, "usr/share/gust/storm")}
	if m.IsRoot {
		// Workers run as the storm user, so any topology can write there, and root would run that home's JARs.
		return dirs
	}
	return append(dirs, homesIn(filepath.Join(m.Root, "var/lib/storm/.local/share/gust"))...)
}

// onPath lists the installations of every storm command on the PATH, since gust's own link may come first.
func (m Machine) onPath() []string {
	var dirs []string
	for _, dir := range filepath.SplitList(m.Path) {
		if !filepath.IsAbs(dir) {
			continue
		}
		if command, err := filepath.EvalSymlinks(filepath.Join(dir, "storm")); err == nil && !isDir(command) {
			dirs = append(dirs, filepath.Dir(filepath.Dir(command)))
		}
	}
	return dirs
}

func (m Machine) usual() []string {
	var dirs []string
	for _, dir := range []string{
		"opt/storm", "opt/apache-storm", "usr/local/storm", "usr/local/apache-storm", "usr/lib/storm", "usr/share/storm",
		"opt/homebrew/opt/storm/libexec", "usr/local/opt/storm/libexec",
	} {
		dirs = append(dirs, filepath.Join(m.Root, dir))
	}
	for _, parent := range []string{"opt", "usr/local", "."} { // the last is where Storm's container image has it
		dirs = append(dirs, newestFirst(filepath.Join(m.Root, parent), "apache-storm-")...)
	}
	return dirs
}

// newestFirst lists the entries of parent whose names are prefix and a version.
func newestFirst(parent, prefix string) []string {
	entries, _ := os.ReadDir(parent) // a directory that cannot be read has no home for this user
	var versions []string
	for _, entry := range entries {
		if version, ok := strings.CutPrefix(entry.Name(), prefix); ok && CheckVersion(version) == nil {
			versions = append(versions, version)
		}
	}
	slices.SortFunc(versions, func(a, b string) int { return slices.Compare(numbers(b), numbers(a)) })
	for i, version := range versions {
		versions[i] = filepath.Join(parent, prefix+version)
	}
	return versions
}

// numbers returns the leading numbers of a version.
func numbers(version string) []int {
	var list []int
	for _, part := range strings.FieldsFunc(version, func(r rune) bool { return strings.ContainsRune(".-_+", r) }) {
		n, err := strconv.Atoi(part)
		if err != nil {
			break
		}
		list = append(list, n)
	}
	return list
}

// CheckVersion refuses a text that is not the version of a Storm release.
func CheckVersion(version string) error {
	foreign := strings.ContainsFunc(version, func(r rune) bool {
		return r != '.' && r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	})
	if n := numbers(version); foreign || len(n) < 3 || len(version) > 64 || !strings.HasPrefix(version, fmt.Sprintf("%d.%d.%d", n[0], n[1], n[2])) {
		return fmt.Errorf("not a Storm version: '%s' (%s would be one)", version, config.TableVersion)
	}
	return nil
}

func hasWorkerLibs(dir string) bool { return slices.ContainsFunc(config.WorkerLibs(dir), isDir) }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
