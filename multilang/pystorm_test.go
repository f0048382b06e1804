// SPDX-License-Identifier: Apache-2.0

package multilang

// This file has pystorm lose emits under each of its settings for logs.

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func pystormWith(t *testing.T, format string, conf map[string]any) *bed {
	t.Helper()
	b, cfg := newBed(t, Settings{Format: formats[format]}, python(t), script(t, "pystorm_bolt.py"), format)
	maps.Copy(cfg.Conf, conf)
	return b.asBolt(cfg)
}

// filesIn gives the contents of a folder's files by name.
func filesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for _, entry := range entries {
		if text, err := os.ReadFile(filepath.Join(dir, entry.Name())); err == nil {
			files[entry.Name()] = string(text)
		}
	}
	return files
}

func TestPystormLostEmitHoweverItLogs(t *testing.T) {
	t.Parallel()
	const when = `[-\d]+ [:,\d]+ - `
	const filed = `^pystorm_test_split_5_[1-9]\d*\.log: ` + when + `pystorm.serializers.serializer - ERROR - Failed.*\nTraceback.* - CRITICAL - log this\n$`
	for name, c := range map[string]struct {
		format      string
		conf        map[string]any
		logs, files string
	}{
		"File":     {"json", map[string]any{pystormPath: "."}, `^2 for Storm$`, filed},
		"Msgpack":  {"msgpack", map[string]any{pystormPath: "."}, `^2 for Storm$`, filed},
		"NoFolder": {"json", map[string]any{pystormPath: "none"}, `CRITICAL - log this\|2 for Storm$`, `^$`},
		"FullDisk": {"json", map[string]any{pystormPath: ".", pystormFile: "/dev/full"}, `ERROR - Failed.*log this`, `^$`},
		"Format":   {"json", map[string]any{pystormFormat: "<%(message).6s>"}, `\|4 <Failed>\nTraceback.*\|4 <log th>\|`, `^$`},
		"Critical": {"json", map[string]any{pystormLevel: "critical"}, `^[^|]*\|4 ` + when + `pystorm.component.split - log this\|`, `^$`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := pystormWith(t, c.format, c.conf)
			sent := b.deliver("object", "log this")
			b.until("answers", func() bool { return len(b.acked)+len(b.failed) == 2 })
			if !slices.Equal(b.failed, sent[:1]) || len(b.reports) != 1 || !strings.Contains(b.reports[0], "could not write it: TypeError") {
				t.Errorf("failed %v, reports %q", b.failed, b.reports)
			}
			var files []string
			for name, text := range filesIn(t, b.dir) {
				files = append(files, name+": "+text)
			}
			for want, got := range map[string][]string{c.logs: b.logs, c.files: files} {
				if !regexp.MustCompile("(?s)" + want).MatchString(strings.Join(got, "|")) {
					t.Errorf("%q does not match %s", got, want)
				}
			}
		})
	}
}

// TestPystormLogFilesAreAsItsOwn compares with a child that gets the path behind our back.
func TestPystormLogFilesAreAsItsOwn(t *testing.T) {
	t.Parallel()
	run := func(prefix string) map[string]string {
		b, cfg := newBed(t, Settings{}, "sh", "-c", `sed -u s/hidden-//g | "$0" "$1" json`, python(t), script(t, "pystorm_bolt.py"))
		dir := t.TempDir()
		maps.Copy(cfg.Conf, map[string]any{
			prefix + pystormPath: dir, prefix + pystormFormat: "%(levelname)s %(message)s",
			pystormFile: "{component_name}-{task_id:03d}.log", pystormBytes: int64(45), pystormBackups: int64(2),
		})
		sent := b.asBolt(cfg).deliver("log 1", "log 2", "log 3", "log 4", "log 5", "log 6", "log 7")
		b.until("acks", func() bool { return len(b.acked) == len(sent) })
		return filesIn(t, dir)
	}
	own := run("hidden-")
	if diff := cmp.Diff(own, run("")); diff != "" || len(own) != 3 {
		t.Errorf("pystorm writes %q\n%s", own, diff)
	}
}

func TestPystormLostEmitsFailByTheirIDs(t *testing.T) {
	t.Parallel()
	b, cfg := newBed(t, Settings{}, python(t), script(t, "pystorm_ids.py"))
	cfg.Conf[pystormPath] = "."
	b.asSpout(cfg)
	b.until("the handshake", b.spout.Ready)
	b.spout.Next()
	b.until("the answers", b.spout.Ready)
	want := []any{"last", "direct", int32(-7), int64(1 << 40), 1.5, true, "7", "it's", "'\"\\\n\u00a0é"}
	if diff := cmp.Diff(want, b.values()); diff != "" {
		t.Error(diff)
	}
}
