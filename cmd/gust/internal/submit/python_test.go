// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pyenv"
)

func TestPythonDependencies(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ file, text, key, packed, says string }{
		{file: "resources/requirements.txt", text: "a"},
		{file: "requirements.txt", text: "a", says: "gust.python.dependencies: requirements.txt"},
		{file: "requirements.txt", text: "a", key: `""`},
		{file: "requirements.txt", text: "# none", key: "requirements.txt"},
		{file: "requirements.txt", text: "a", key: "requirements.txt", packed: "a\n"},
		{file: "requirements.txt", text: "a", key: "gone.txt", says: "no such file"},
		{file: "requirements.txt", text: "a", key: "true", says: "name of a file"},
		{file: "pyproject.toml", text: "\ufeff[project]\r\ndependencies = [\r\n 'b>1', # why\r\n \"a\",\r\n]", key: "pyproject.toml", packed: "a\nb>1\n"},
		{file: "PYPROJECT.TOML", text: "[project]\ndependencies = ['a']", key: "PYPROJECT.TOML", packed: "a\n"},
		{file: "pyproject.toml", text: "[project]\ndynamic = ['dependencies']", key: "pyproject.toml", says: "export them"},
		{file: "pyproject.toml", text: "[tool.poetry.dependencies]\na = '1 || 2'", key: "pyproject.toml", says: "export the dependencies"},
		{file: "pyproject.toml", text: "[tool.poetry.dependencies]\na = {git = 'x'}", key: "pyproject.toml", says: "names sources"},
		{
			file: "pyproject.toml", key: "pyproject.toml",
			text: "[tool.poetry.dependencies]\npython = '^3.9'\na = '^1.2'\nb = '^0.2.3'\nc = '~1.2.3'\nd = '*'\ne = '1.*'\nf = '>= 1, != 1.5 <2'\n" +
				"g = {version = '^0', extras = ['x', 'y'], python = '~3.9', platform = 'linux'}\nh = {version = '1', optional = true}",
			packed: "a>=1.2,<2\nb>=0.2.3,<0.3\nc>=1.2.3,<1.3\nd\ne==1.*\nf>=1,!=1.5,<2\n" +
				`g[x,y]>=0,<1 ; python_version >= "3.9" and python_version < "3.10" and sys_platform == "linux"` + "\n",
		},
		{file: "requirements.txt", text: "-r pylock.toml", key: "requirements.txt", says: "pylock.toml cannot be included"},
		{file: "pylock.toml", text: "lock-version = '1.0'\npackages = []", key: "pylock.toml"},
		{file: "uv.lock", text: "version = 1", key: "uv.lock", says: "pyproject.toml"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.uv.sources]\na = {path = 'x'}", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[[tool.pdm.source]]\nname = 'x'", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.uv]\nindex-url = 'x'", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.uv]\nextra-index-url = ['x']", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.uv]\nfind-links = ['x']", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.uv.pip]\nindex-url = 'x'", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.poetry.dependencies]\na = {git = 'x'}", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.poetry.dependencies]\na = [{path = 'x'}]", key: "pyproject.toml", says: "names sources"},
		{file: "pyproject.toml", text: "[project]\ndependencies = ['a']\n[tool.poetry.dependencies]\na = {version = '1'}", key: "pyproject.toml", packed: "a\n"},
		{file: "pyproject.toml", text: "[project]\ndependencies = 3", key: "pyproject.toml", says: "line 2"},
	} {
		dir, yaml := t.TempDir(), "name: t\nspouts: [{id: s, command: python3 s.py, fields: [x]}]\n"
		if c.key != "" {
			yaml += "config: {gust.python.dependencies: " + c.key + "}\n"
		}
		source := Source{File: filepath.Join(dir, "t.yaml")}
		if err := errors.Join(os.Mkdir(dir+"/resources", 0o700), os.WriteFile(source.File, []byte(yaml), 0o600),
			os.WriteFile(filepath.Join(dir, c.file), []byte(c.text), 0o600)); err != nil {
			t.Fatal(err)
		}
		var said string
		var packed strings.Builder
		if d, err := source.Read(t.Context(), nil); err != nil {
			said = err.Error()
		} else if said = strings.Join(d.Warnings, "\n"); d.Conf.String(config.GustPythonDependencies, "") != "" {
			_, _ = io.Copy(&packed, must(d.Python.Open(pyenv.Main))) // from memory
		}
		if packed.String() != c.packed || !strings.Contains(said, c.says) || c.says == "" && said != "" {
			t.Errorf("%+v: packs %q and says %q", c, &packed, said)
		}
	}
}

func TestALockFilePinsTheVersions(t *testing.T) {
	t.Parallel()
	const plain = "[[package]]\nname = 'a'\nversion = '1.5'\n"
	const forked = "[[package]]\nname = 'b'\nversion = '1'\n%s\n[[package]]\nname = 'b'\nversion = '2'\n%s\n"
	const pins = "a==1.5\nb==1 ; (old)\nb==2 ; (new)\n"
	for name, text := range map[string]string{
		"uv.lock": plain + fmt.Sprintf(forked, "resolution-markers = ['old']", "resolution-markers = ['new']") +
			"[[package]]\nname = 'own'\nversion = '1'\nsource = {virtual = '.'}",
		"poetry.lock": plain + fmt.Sprintf(forked, "markers = 'old'", "markers = {main = 'new', dev = 'other'}"),
		"pdm.lock":    plain + plain + fmt.Sprintf(forked, "marker = 'old'", "marker = 'new'"),
	} {
		dir := t.TempDir()
		lock := filepath.Join(dir, name)
		project := []byte("[project]\ndependencies = ['a']")
		if err := errors.Join(os.WriteFile(dir+"/pyproject.toml", project, 0o600), os.WriteFile(lock, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		bundle := must(readDependencies(lock))
		main := must(io.ReadAll(must(bundle.Open(pyenv.Main))))
		locked := must(io.ReadAll(must(bundle.Open("locked.txt"))))
		if string(main) != "-c locked.txt\na\n" || string(locked) != pins {
			t.Errorf("%s: packs %q and %q", name, main, locked)
		}
		d := &Topology{Conf: config.Conf{config.GustPythonDependencies: name}}
		source := Source{File: filepath.Join(dir, "t.yaml")}
		if err := source.readPython(d); err != nil || !strings.Contains(fmt.Sprint(d.Warnings), "hashes are not checked") {
			t.Errorf("%s: got %v and the warnings %q", name, err, d.Warnings)
		}
		if err := os.WriteFile(lock, fmt.Appendf(nil, forked, "", ""), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := readDependencies(lock); err == nil || !strings.Contains(err.Error(), "several versions of b") {
			t.Errorf("%s without markers: %v", name, err)
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
