// SPDX-License-Identifier: Apache-2.0

// This file runs the script that installs what a machine lacks, on machines that are made up.

package stormhome

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

// fakeApt notes what it is asked for; fakeCache knows the packages in $HAS.
const (
	fakeApt   = "#!/bin/bash\necho \"$*\" >>\"$APT_CALLS\"\n[ \"$1\" != \"$APT_FAILS\" ] || { echo 'E: no network'; exit 100; }\n"
	fakeCache = "#!/bin/bash\nfor p in $HAS; do if [ \"$p\" = \"$2\" ]; then echo \"$p | 1 | here\"; fi; done\n"
)

// machine is a PATH with the tools that the script itself needs, fakes of the package manager, and scripts by name.
func machine(t *testing.T, tools map[string]string) (path string) {
	t.Helper()
	path = t.TempDir()
	for _, name := range []string{"bash", "sed", "head", "tail", "mktemp", "rm", "id", "env", "dirname"} {
		tool, err := exec.LookPath(name)
		if err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(tool, filepath.Join(path, name)); err != nil {
			t.Fatal(err)
		}
	}
	tools["sudo"] = "#!/bin/bash\nshift\nexec \"$@\"\n" // for a test that does not run as root
	// Else the script would unpack one into the checkout, unless an earlier run has.
	tools["promtool"] = "#!/bin/bash\n"
	for name, text := range tools {
		if err := testbed.WriteProgram(filepath.Join(path, name), []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	return path
}

// setup runs the script and gives its status, what it said, and what the package manager was asked for.
func setup(t *testing.T, path string, env ...string) (status int, said, asked string) {
	t.Helper()
	return setupWith(t, "", path, env...)
}

// setupWith is setup with an option of the script.
func setupWith(t *testing.T, option, path string, env ...string) (status int, said, asked string) {
	t.Helper()
	testbed.Input("../../../scripts/setup")
	testbed.Input("../../../scripts/check-toolchain")
	root, err := testbed.Root()
	if err != nil {
		t.Fatal(err)
	}
	calls := filepath.Join(t.TempDir(), "calls")
	cmd := exec.CommandContext(t.Context(), filepath.Join(path, "bash"), filepath.Join(root, "scripts", "setup"), option)
	cmd.Env = append([]string{"PATH=" + path, "APT_CALLS=" + calls}, env...)
	out, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		status = exit.ExitCode()
	} else if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(calls)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	return status, string(out), string(text)
}

func TestSetupTakesTheNewestJDK(t *testing.T) {
	t.Parallel()
	const all = "maven python3 python3-venv unzip procps nodejs e2fsprogs iproute2 npm chromium gcc libc6-dev thrift-compiler"
	for name, test := range map[string]struct{ option, has, rest, want string }{
		"Debian12": {"--demo", "openjdk-17-jdk-headless", "maven", "openjdk-17-jdk-headless"},
		"Debian13": {"", "openjdk-21-jdk-headless openjdk-25-jdk-headless", all, "openjdk-25-jdk-headless"},
		"Other":    {"--demo", "openjdk-11-jdk-headless", "maven", "default-jdk-headless"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := machine(t, map[string]string{"apt-get": fakeApt, "apt-cache": fakeCache})
			status, said, asked := setupWith(t, test.option, path, "HAS="+test.has)
			want := "update\ninstall -y --no-install-recommends " + test.rest + " " + test.want + "\n"
			if diff := cmp.Diff(want, asked); diff != "" || status != 0 {
				t.Errorf("status %d, asked for (-want +got):\n%s", status, diff)
			}
			if !strings.Contains(said, "of those that this system has, "+test.want+" is taken") || !strings.Contains(said, "installing "+test.rest+" "+test.want) {
				t.Errorf("it says %q", said)
			}
		})
	}
}

// equipped is a machine with every program. Those that have a version print the current one, or the one in versions.
func equipped(t *testing.T, versions map[string]string) string {
	t.Helper()
	tools := map[string]string{"apt-get": fakeApt, "apt-cache": fakeCache}
	prints := map[string]string{
		"go": "go1.27.0", "java": `openjdk version "25" 2030-01-01`, "javac": "javac 25", "mvn": "Apache Maven 3.10.3 (4234)", "python3": "Python 3.15.0",
		"node": "v26.1.0",
	}
	maps.Copy(prints, versions)
	for name, text := range prints {
		tools[name] = "#!/bin/bash\n[ \"$1\" = -c ] || echo '" + text + "'\n"
	}
	for _, name := range []string{"npm", "chromium", "unzip", "ps", "gcc", "thrift", "mkfs.ext4", "ip"} {
		tools[name] = "#!/bin/bash\n"
	}
	return machine(t, tools)
}

func TestTheDemoTakesJava17(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{"11.0.2": "openjdk-17-jdk-headless", "17.0.1": "", "21": "", "25": ""} {
		path := equipped(t, map[string]string{"java": `openjdk version "` + version + `"`, "javac": "javac " + version, "mvn": "Apache Maven 3.8.7"})
		status, said, asked := setupWith(t, "--demo", path, "HAS=openjdk-17-jdk-headless")
		if status != 0 {
			t.Errorf("with Java %s: status %d, said %q", version, status, said)
		}
		if strings.Contains(asked, "install") != (want != "") || !strings.HasSuffix(strings.TrimSpace(asked), want) {
			t.Errorf("with Java %s, it asked for %q", version, asked)
		}
		if want == "" && said != "" {
			t.Errorf("all is there, and it says %q", said)
		}
	}
}

func TestSetupNamesAProgramThatIsTooOld(t *testing.T) {
	t.Parallel()
	if status, said, _ := setup(t, equipped(t, nil)); status != 0 || said != "" {
		t.Errorf("with current programs: status %d, %q", status, said)
	}
	for _, test := range []struct{ program, prints, want string }{
		{"go", "go1.26.9", "needs Go 1.27 or newer"},
		{"java", `openjdk version "21.0.2"`, "needs JDK 25 or newer, which this system's packages lack"},
		{"javac", "Picked up JAVA_TOOL_OPTIONS: -Da=30\njavac 21.0.2", "javac is version 21.0"},
		{"mvn", "Apache Maven 3.9.11", "needs Maven 3.10 or newer"},
		{"mvn", "JAVA_HOME is not defined correctly", "names no version: JAVA_HOME is not"},
		{"python3", "Python 3.9.2", "needs Python 3.15 or newer"},
		{"node", "v18.20.4", "needs Node.js 26 or newer"},
	} {
		status, said, _ := setup(t, equipped(t, map[string]string{test.program: test.prints}), "HAS=openjdk-21-jdk-headless")
		if status != 1 || !strings.Contains(said, test.want) {
			t.Errorf("with %q: status %d, %q", test.prints, status, said)
		}
	}
}

func TestSetupFaults(t *testing.T) {
	t.Parallel()
	path := machine(t, map[string]string{"apt-get": fakeApt, "apt-cache": fakeCache})
	if status, said, _ := setup(t, path, "APT_FAILS=update"); status != 1 || !strings.Contains(said, "E: no network") || !strings.Contains(said, "apt-get update failed") {
		t.Errorf("without a network: status %d, %q", status, said)
	}
	status, said, _ := setup(t, machine(t, map[string]string{}))
	if status != 1 || !strings.Contains(said, "a JDK of version 25 or newer, maven") {
		t.Errorf("without apt-get: status %d, %q", status, said)
	}
}
