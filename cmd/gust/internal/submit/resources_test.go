// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestResourcesWithLinksAndOddNames(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	var errs []error
	for _, name := range []string{"resources/empty", "resources/__pycache__", "shared/common"} {
		errs = append(errs, os.MkdirAll(in(name), 0o700))
	}
	const odd = "a b\\c:\xfc\n.txt"
	for _, name := range []string{"shared/helper.py", "shared/common/words.py", "resources/" + odd, "resources/__pycache__/x.pyc"} {
		errs = append(errs, os.WriteFile(in(name), []byte(name), 0o600))
	}
	for link, target := range map[string]string{"helper.py": "../shared/helper.py", "common": in("shared/common"), ".#open.py": "nobody", "loop": "."} {
		errs = append(errs, os.Symlink(target, in("resources/"+link)))
	}
	var jar bytes.Buffer
	errs = append(errs, syscall.Mkfifo(in("resources/pipe"), 0o600))
	done, err := (&Topology{Dir: in("resources")}).Pack(&jar)
	z, err2 := zip.NewReader(bytes.NewReader(jar.Bytes()), int64(jar.Len()))
	if err := errors.Join(append(errs, err, err2)...); err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		data, _ := io.ReadAll(r) // a short read shows in the comparison
		got[strings.TrimPrefix(f.Name, "resources/")] = string(data)
	}
	want := map[string]string{odd: "resources/" + odd, "helper.py": "shared/helper.py", "common/words.py": "shared/common/words.py", "empty/": ""}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{
		in("resources/.#open.py") + " is left out of the resources: it is a link to a file that does not exist",
		in("resources/loop") + " is left out of the resources: it leads back to a directory that contains it",
		in("resources/pipe") + " is left out of the resources: it is a socket, a pipe or a device",
	}, done.Warnings); diff != "" {
		t.Error(diff)
	}
}

func TestAVirtualEnvironmentInTheResourcesIsPointedOut(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	env := filepath.Join(dir, ".venv")
	if err := errors.Join(os.Mkdir(env, 0o700), os.WriteFile(filepath.Join(env, "pyvenv.cfg"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	done, err := (&Topology{Dir: dir}).Pack(io.Discard)
	if err != nil || done.Files != 1 || len(done.Warnings) != 1 || !strings.HasPrefix(done.Warnings[0], env+" is a virtual environment") {
		t.Errorf("packing gives %+v, %v", done, err)
	}
}
