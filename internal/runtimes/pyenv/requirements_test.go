// SPDX-License-Identifier: Apache-2.0

package pyenv

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

// project writes files, and returns the path of requirements.txt among them.
func project(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		file := filepath.Join(dir, name)
		testbed.Must(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)))
	}
	return filepath.Join(dir, Main)
}

func inUTF16(text string, order binary.AppendByteOrder) string {
	var data []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		data = order.AppendUint16(data, unit)
	}
	return string(data)
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	for _, text := range []string{
		"a==1\nb>=2\n", "b>=2\na==1", "a==1\\\n# why\nb>=2", "\ufeffa==1\r\nb>=2\r\n", "# caf\xe9 \\\na==1  # why\n\n b>\\\n=2\n",
		inUTF16("a==1\r\nb>=2\r\n", binary.LittleEndian), inUTF16("a==1\nb>=2", binary.BigEndian),
	} {
		b, err := Read(project(t, map[string]string{Main: text}))
		testbed.Must(t, err)
		if got := b.texts[Main]; got != "a==1\nb>=2\n" {
			t.Errorf("%q is read as %q", text, got)
		}
	}
}

func TestLocalFilesAreCollected(t *testing.T) {
	t.Parallel()
	b, err := Read(project(t, map[string]string{
		Main: "--no-index --find-links=wheels\n-r more/base.txt\n-f /opt/wheels\n--extra-index-url https://example.com/a-c\n" +
			`.\my wheels\x-1.whl[fast] ; os_name == "posix"` + "\ny[z] @ file:wheels/y-1.whl --hash=sha256:00\nv @ https://example.com/v.whl#sha256=1\n" +
			"u; platform_version != 'a/b'",
		"more/base.txt": inUTF16("-c pins.txt\r\nwheels/y-1.whl\r\n", binary.LittleEndian), "more/pins.txt": "q<2",
		"wheels/y-1.whl": "y", "wheels/notes.md": "", "my wheels/x-1.whl": "x",
	}))
	testbed.Must(t, err)
	want := map[string]string{
		Main: "--no-index -f local-1\n-r included-2.txt\n-f /opt/wheels\n--extra-index-url https://example.com/a-c\n" +
			`./local-5/x-1.whl[fast] ; os_name == "posix"` + "\n./local-6/y-1.whl[z] --hash=sha256:00\nu; platform_version != 'a/b'\n" +
			"v @ https://example.com/v.whl#sha256=1\n",
		"included-2.txt": "-c included-3.txt\n./local-4/y-1.whl\n", "included-3.txt": "q<2\n", "local-1/.keep": "",
	}
	if diff := cmp.Diff(want, b.texts); diff != "" {
		t.Error(diff)
	}
	// A supervisor reads what was packed.
	dir := t.TempDir()
	testbed.Must(t, b.writeTo(dir))
	again, err := Read(filepath.Join(dir, Main))
	testbed.Must(t, err)
	if diff := cmp.Diff(b.Names(), again.Names()); diff != "" || len(again.archives) != 4 {
		t.Error(diff, again.archives)
	}
}

func TestBadRequirements(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"a\n-r requirements.txt": "line 2: ", "-r ./requirements.txt": "includes itself", "-r gone.txt": "gone.txt: no such file",
		"gone-1.whl": "gone-1.whl: no such file", "-e .": "pip wheel", ".": "pip wheel", "a=\x00\x00": "not a text file", "-f gone": "no such file",
	} {
		if _, err := Read(project(t, map[string]string{Main: text})); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q gives %v, want %q", text, err, want)
		}
	}
}

func TestIncludedFilesShareOneLimit(t *testing.T) {
	t.Parallel()
	_, err := Read(project(t, map[string]string{Main: "-r big.txt -r big.txt", "big.txt": "#" + strings.Repeat(" ", maxText/2)}))
	if err == nil || !strings.Contains(err.Error(), "larger than 8 MiB") {
		t.Error(err)
	}
}
