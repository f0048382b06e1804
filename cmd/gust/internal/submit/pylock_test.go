// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/runtimes/pyenv"
	"github.com/gust-stream/gust/internal/testbed"
)

const lockHead = "lock-version = '1.0'\ndefault-groups = ['main']\n"

func readLockText(t *testing.T, dir, name, text string) (*pyenv.Bundle, error) {
	t.Helper()
	testbed.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	return readDependencies(filepath.Join(dir, name))
}

func TestAPylockBecomesRequirementsWithHashes(t *testing.T) {
	t.Parallel()
	const text = lockHead + `packages = [
		{name = 'own', directory = {path = '.', editable = true}},
		{name = 'a', version = '1', wheels = [{url = 'https://index.example/a.whl', hashes = {sha256 = '11', md5 = '00'}}], sdist = {hashes = {sha512 = '22'}}},
		{name = 'b', marker = "os_name == 'posix' and 'main' in dependency_groups", archive = {url = 'https://index.example/b.zip', hashes = {sha256 = '33'}}},
	]`
	const want = "a==1 --hash=sha256:11 --hash=sha512:22\n" +
		`b @ https://index.example/b.zip ; os_name == 'posix' and python_version >= "0" --hash=sha256:33` + "\n"
	for _, name := range []string{"pylock.toml", "pylock.prod.toml"} {
		bundle, err := readLockText(t, t.TempDir(), name, text)
		testbed.Must(t, err)
		if got := must(io.ReadAll(must(bundle.Open(pyenv.Main)))); string(got) != want {
			t.Errorf("%s packs %q", name, got)
		}
	}
}

func TestAPylockIsRefusedWithTheCause(t *testing.T) {
	t.Parallel()
	for text, cause := range map[string]string{
		"lock-version = '2.0'":                                                                             `lock-version "2.0"`,
		"[project]\ndependencies = ['a']":                                                                  `lock-version ""`,
		lockHead + "packages = 3":                                                                          "line 3",
		lockHead + "packages = [{name = 'a', vcs = {type = 'git'}}]":                                       `"a" comes from a repository`,
		lockHead + "packages = [{name = 'a', directory = {path = '../a'}}]":                                "or a directory",
		lockHead + "packages = [{name = 'a', archive = {path = 'a.zip', subdirectory = 'b'}}]":             "part of an archive",
		lockHead + "packages = [{name = 'a', version = '1', wheels = [{hashes = {md5 = '0'}}]}]":           "no file with a SHA-256",
		lockHead + `packages = [{name = "a\n--pre", version = '1', wheels = [{hashes = {sha256 = '0'}}]}]`: "is invalid",
		lockHead + "packages = [{name = 'a', sdist = {hashes = {sha256 = '0'}}}]":                          "has no version",
	} {
		if _, err := readLockText(t, t.TempDir(), "pylock.toml", text); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: the error is %v, want %q", text, err, cause)
		}
	}
}

func TestPipInstallsWhatAPylockSelects(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	testbed.NeedPython(t)
	dir := t.TempDir()
	wheels := filepath.Join(dir, "wheels")
	testbed.Must(t, os.Mkdir(wheels, 0o700))
	var packages strings.Builder
	for _, p := range []struct{ name, marker, form string }{
		{"wanted", "'main' in dependency_groups", "wheels = [%s]"},
		{"direct", "'gui' not in extras", "archive = %s"},
		{"tools", "'dev' in dependency_groups or 'gui' in extras", "wheels = [%s]"},
	} {
		wheel := testbed.Wheel(t, wheels, p.name, "")
		file := fmt.Sprintf("{path = 'wheels/%s', hashes = {sha256 = '%x'}}", filepath.Base(wheel), sha256.Sum256(must(os.ReadFile(wheel))))
		fmt.Fprintf(&packages, "[[packages]]\nname = %q\nversion = '1.0'\nmarker = %q\n"+p.form+"\n", p.name, p.marker, file)
	}
	bundle, err := readLockText(t, dir, "pylock.toml", lockHead+packages.String())
	testbed.Must(t, err)
	packed := t.TempDir()
	for _, name := range bundle.Names() {
		file := filepath.Join(packed, name)
		testbed.Must(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, must(io.ReadAll(must(bundle.Open(name)))), 0o600))
	}
	pip := exec.CommandContext(t.Context(), "sh", "-c", `python3 -m venv env && env/bin/pip install --no-index -r "$0"`, pyenv.Main)
	pip.Dir = packed
	if out, err := pip.CombinedOutput(); err != nil || !strings.Contains(string(out), "Successfully installed direct-1.0 wanted-1.0\n") {
		t.Errorf("%v: %s", err, out)
	}
}
