// SPDX-License-Identifier: Apache-2.0

package localizer

// Tests of files that are damaged on disk, and of power loss.

import (
	"errors"
	"hash/crc32"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

// submitWithBlobs submits a topology with a file and an archive. Unless the site has none, versions are checksums.
func (s *site) submitWithBlobs(t *testing.T, archive ...entry) {
	t.Helper()
	s.nimbus.put("words", []byte("moon"))
	s.nimbus.put("env.tar", tarball(t, append(archive, entry{name: "lib/module.py", content: "A = 1"})...))
	s.nimbus.submit(t, config.Conf{config.TopologyBlobstoreMap: map[string]any{
		"words": map[string]any{}, "env.tar": map[string]any{"localname": "env", "uncompress": true},
	}}, code(""))
	for key, data := range s.nimbus.blobs {
		if !s.cfg.NoChecksums {
			s.nimbus.versions[key] = int64(crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
		}
	}
}

func withChecksums(c *Config) { c.NoChecksums = false }

// workerFiles are the files that a worker reads, relative to its topology's directory.
func workerFiles() []string {
	return []string{"stormconf.ser", "stormcode.ser", "stormjar.jar", "resources/split.py", "resources/deep/x", "words", "env/lib/module.py"}
}

func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, name := range workerFiles() {
		all[name] = content(t, dir, name)
	}
	return all
}

func TestDamagedFilesAreFetchedAgain(t *testing.T) {
	t.Parallel()
	for how, damage := range map[string]func(path string) error{
		"Empty":   func(path string) error { return os.Truncate(path, 0) },
		"Missing": os.Remove,
		"Flipped": func(path string) error {
			data := []byte(content(t, path))
			data[len(data)/2] ^= 1
			return os.WriteFile(path, data, 0o600)
		},
	} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, withChecksums)
			s.submitWithBlobs(t)
			dir := s.localize(t, 6700, nil).Dir
			want := contents(t, dir)
			for _, name := range workerFiles() {
				for when, repair := range map[string]func(){
					"after a restart": func() { s = s.again(t); s.localize(t, 6700, nil) },
					"while in use":    func() { testbed.Must(t, s.Repair(t.Context(), topologyID, 6700)) },
				} {
					path, err := filepath.EvalSymlinks(filepath.Join(dir, name))
					testbed.Must(t, err)
					before, err := os.Stat(path)
					testbed.Must(t, errors.Join(err, damage(path)))
					if exists(path) { // Unlike a write, damage leaves the time as it is.
						testbed.Must(t, os.Chtimes(path, before.ModTime(), before.ModTime()))
					}
					repair()
					if diff := cmp.Diff(want, contents(t, dir)); diff != "" {
						t.Fatalf("%s %s: %s", name, when, diff)
					}
				}
			}
		})
	}
}

func TestThePeriodicCheckRestoresWhatHasVanished(t *testing.T) {
	t.Parallel()
	s := newSite(t, withChecksums)
	s.submitWithBlobs(t)
	dir := s.localize(t, 6700, nil).Dir
	want := contents(t, dir)
	words, err := filepath.EvalSymlinks(filepath.Join(dir, "words"))
	testbed.Must(t, errors.Join(err, os.Remove(words), os.Truncate(filepath.Join(dir, "stormconf.ser"), 0), os.Remove(filepath.Join(dir, "resources/split.py"))))
	s.nimbus.set(true)
	s.Check(t.Context())
	s.nimbus.set(false)
	s.Check(t.Context())
	if diff := cmp.Diff(want, contents(t, dir)); diff != "" {
		t.Error(diff)
	}
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "resources/split.py"), []byte("by a worker"), 0o600))
	s.Check(t.Context())
	if got := content(t, dir, "resources/split.py"); got != "by a worker" {
		t.Errorf("a file that a running worker has changed holds %q", got)
	}
}

func TestNoRepairUndoesWhatAComponentHasWritten(t *testing.T) {
	t.Parallel()
	s := newSite(t, withChecksums)
	s.submitWithBlobs(t)
	dir := s.localize(t, 6700, nil).Dir
	path := filepath.Join(dir, "resources/split.py")
	other := content(t, dir, "resources/deep/x")
	for _, written := range []string{"seven rows", ""} {
		for when, damage := range map[string]func() error{
			"a restart":       func() error { s = s.again(t); s.localize(t, 6700, nil); return nil },
			"a missing file":  func() error { return os.Remove(filepath.Join(dir, "resources/deep/x")) },
			"a truncated jar": func() error { return os.Truncate(filepath.Join(dir, "stormjar.jar"), 0) },
		} {
			later := time.Now().Add(time.Second) // The file system's clock is coarse.
			testbed.Must(t, errors.Join(os.WriteFile(path, []byte(written), 0o600), os.Chtimes(path, later, later), damage()))
			s.Check(t.Context())
			testbed.Must(t, s.Repair(t.Context(), topologyID, 6700))
			if got := content(t, path); got != written {
				t.Errorf("after %s, the file holds %q, want %q", when, got, written)
			}
			if got := content(t, dir, "resources/deep/x"); got != other {
				t.Errorf("after %s, another resource holds %q, want %q", when, got, other)
			}
		}
	}
}

func TestEmptyFilesAreFetchedAgainWithoutChecksums(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.submitWithBlobs(t)
	dir := s.localize(t, 6700, nil).Dir
	want := contents(t, dir)
	for _, name := range []string{"stormconf.ser", "stormcode.ser", "stormjar.jar"} {
		testbed.Must(t, os.Truncate(filepath.Join(dir, name), 0))
	}
	s.again(t).localize(t, 6700, nil)
	if diff := cmp.Diff(want, contents(t, dir)); diff != "" {
		t.Error(diff)
	}
}

func TestIntactFilesAndWhatWorkersAddAreKept(t *testing.T) {
	t.Parallel()
	s := newSite(t, withChecksums)
	s.submitWithBlobs(t, entry{name: "lib/module.pyc", content: "stale"})
	dir := s.localize(t, 6700, nil).Dir
	written := []string{"resources/added", "env/added", "env/lib/module.pyc"}
	for _, name := range written {
		testbed.Must(t, os.WriteFile(filepath.Join(dir, name), []byte("by a worker"), 0o600))
	}
	testbed.Must(t, os.Remove(filepath.Join(dir, "resources/split.py")))
	s.again(t).localize(t, 6700, nil)
	for _, name := range written {
		if got := content(t, dir, name); got != "by a worker" {
			t.Errorf("%s holds %q", name, got)
		}
	}
	for key := range s.nimbus.blobs {
		if n := s.nimbus.count(key); n != 1 {
			t.Errorf("%s was downloaded %d times", key, n)
		}
	}
}

func TestADamagedInventoryCostsOneDownload(t *testing.T) {
	t.Parallel()
	s := newSite(t, withChecksums)
	s.submitWithBlobs(t)
	s.localize(t, 6700, nil)
	path := newUserPlace(s.layout, owner, "env.tar", true).inventoryFile()
	whole := content(t, path)
	for i, text := range []string{"", whole[:len(whole)-4], strings.Replace(whole, "lib/", "../", 1)} {
		testbed.Must(t, os.WriteFile(path, []byte(text), 0o600))
		s.again(t).localize(t, 6700, nil)
		if n := s.nimbus.count("env.tar"); n != i+2 || content(t, path) != whole {
			t.Errorf("after %q: %d downloads, inventory %q", text, n, content(t, path))
		}
	}
}

// TestPowerLoss reads the files without a Localize, which would repair them.
func TestPowerLoss(t *testing.T) {
	t.Parallel()
	for _, files := range []int{0, maxSingleSyncs} {
		disk := testbed.NewPowerDisk(t)
		s := newSite(t, withChecksums, func(c *Config) { c.Layout = localstate.Layout{Local: disk.Dir} })
		var archive []entry
		for i := range files {
			archive = append(archive, entry{name: strconv.Itoa(i), content: "x"})
		}
		s.submitWithBlobs(t, archive...)
		dir := s.localize(t, 6700, nil).Dir
		want := contents(t, dir)
		disk.Cut()
		disk.Reboot()
		_, err := s.again(t).Adopt(t.Context(), request(6700, nil))
		testbed.Must(t, err)
		if diff := cmp.Diff(want, contents(t, dir)); diff != "" {
			t.Errorf("with %d more files: %s", files, diff)
		}
	}
}
