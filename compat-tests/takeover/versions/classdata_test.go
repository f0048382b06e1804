// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests class-data archives.

package versions

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestClassData has gust make an archive for each JDK of this machine, and looks at what workers do with it: one that starts
// later takes Storm's classes from it, and one whose topology has a word on archives of its own is left alone. The cut is the
// first JDK.
func TestClassData(t *testing.T) {
	found := jdks(t)
	cache := t.TempDir() // the user's own one may hold archives already
	t.Setenv("XDG_CACHE_HOME", cache)
	var before []string
	for _, feature := range supported {
		home := found[feature]
		if home == "" || (before != nil && !live()) {
			continue
		}
		ok := t.Run("Java"+feature, func(t *testing.T) {
			s := openOn(t, feature, home)
			before = append(before, s.share(t, feature, cache, before))
		})
		if !ok {
			return
		}
	}
}

// share does this with the JDK that gust runs with, and gives the archive. There are others from before.
func (s running) share(t *testing.T, feature, cache string, before []string) string {
	t.Helper()
	loads := t.TempDir()
	w := s.submit(t, "WordCount", "shared-"+feature, map[string]string{
		"topology.worker.childopts": "-Xlog:class+load:file=" + filepath.Join(loads, "%p"),
	})
	first := w.acking(t)
	var archive string
	w.await(t, "an archive", func() (bool, error) {
		raisePriority(cache)
		archives, err := filepath.Glob(filepath.Join(cache, "gust", "class-data", "*.jsa"))
		archives = slices.DeleteFunc(archives, func(file string) bool { return slices.Contains(before, file) })
		if len(archives) > 0 {
			archive = archives[0]
		}
		return len(archives) > 0, err
	})
	kill(t, first)
	second := w.acking(t, first)
	if used := usedBy(second); used != archive {
		t.Errorf("the worker was told to use %q, want %s", used, archive)
	}
	loaded, err := os.ReadFile(filepath.Join(loads, strconv.Itoa(second)))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(loaded, []byte("org.apache.storm.daemon.worker.Worker source: shared objects file")) {
		t.Error("Storm's classes do not come from the archive")
	}
	own := s.submit(t, "WordCount", "own-"+feature, map[string]string{"topology.worker.childopts": "-Xshare:auto"})
	if used := usedBy(own.acking(t)); used != "" {
		t.Errorf("a worker with a -Xshare option of its own was told to use %s", used)
	}
	home := testbed.Need(t, testbed.Home)
	for _, name := range []string{w.name, own.name} {
		said, err := storm(t, []string{"STORM_HOME=" + home, "STORM_CONF_DIR=" + s.cluster.ClientConf()}, "kill", name, "-w", "0")
		if err != nil {
			t.Errorf("kill %s: %v\n%s", name, err, said)
		}
	}
	for _, name := range []string{"worker.log.out", "worker.log.err"} {
		outputs, err := filepath.Glob(filepath.Join(s.cluster.LogDir(gustcluster.Dev), "workers-artifacts", "*", "*", name))
		if err != nil {
			t.Fatal(err)
		}
		for _, output := range outputs {
			if text, err := os.ReadFile(output); err != nil || bytes.Contains(text, []byte("hared")) || bytes.Contains(text, []byte("[cds")) {
				t.Errorf("a JVM complains in %s (%v):\n%s", output, err, text)
			}
		}
	}
	return archive
}

// raisePriority gives the JVMs that build an archive in the cache the normal priority. The supervisor runs them at the lowest, at which
// they get almost no processor time while other tests keep the machine busy.
func raisePriority(cache string) {
	processes, _ := filepath.Glob("/proc/[0-9]*") // the pattern is well-formed
	for _, process := range processes {
		if dir, err := os.Readlink(filepath.Join(process, "cwd")); err != nil || !strings.HasPrefix(dir, cache) {
			continue
		}
		threads, _ := os.ReadDir(filepath.Join(process, "task")) // the process may have ended
		for _, thread := range threads {
			if id, err := strconv.Atoi(thread.Name()); err == nil {
				_ = syscall.Setpriority(syscall.PRIO_PROCESS, id, 0) // so may the thread
			}
		}
	}
}

// usedBy is the archive that a process was told to use, "" if none.
func usedBy(pid int) string {
	line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	if err != nil {
		return ""
	}
	for arg := range strings.SplitSeq(string(line), "\x00") {
		if file, ok := strings.CutPrefix(arg, "-XX:SharedArchiveFile="); ok {
			return file
		}
	}
	return ""
}
