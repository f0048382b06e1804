// SPDX-License-Identifier: Apache-2.0

// The Storm home with the example plug-ins.

package plugintest

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

//go:embed Secure.java
var source []byte

// The classes of Secure.java, which describes what they do.
const (
	Authorizer = "example.Secure$Authorizer"
	Principals = "example.Secure$Principals"
	Groups     = "example.Secure$Groups"
	Vault      = "example.Secure$Vault"
)

// Home is a Storm home with the reference release's libraries and the example plug-ins.
type Home struct {
	Dir string
	// Jar is the file of the plug-ins.
	Jar string
	// Childopts is the value of gust.plugins.childopts with which the plug-ins record their calls.
	Childopts string
	calls     string
}

// NewHome compiles the plug-ins into a new home.
func NewHome(tb testing.TB) *Home {
	tb.Helper()
	dir, work := tb.TempDir(), tb.TempDir()
	h := &Home{Dir: dir, Jar: filepath.Join(dir, "extlib-daemon", "example.jar"), calls: filepath.Join(work, "calls")}
	h.Childopts = "-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dexample.calls=" + h.calls
	testbed.NeedJava(tb)
	stock := testbed.Need(tb, testbed.Stock)
	file, classes := filepath.Join(work, "Secure.java"), filepath.Join(work, "classes")
	if err := os.WriteFile(file, source, 0o600); err != nil {
		tb.Fatal(err)
	}
	javac := exec.CommandContext(tb.Context(), "javac", "-J-XX:TieredStopAtLevel=1", "-J-XX:+UseSerialGC", "-proc:none",
		"-Xlint:all,-path,-classfile", "-Werror", "-cp", filepath.Join(stock, "lib", "*"), "-d", classes, file)
	if out, err := javac.CombinedOutput(); err != nil {
		tb.Fatalf("javac: %v\n%s", err, out)
	}
	var jar bytes.Buffer
	w := zip.NewWriter(&jar)
	if err := errors.Join(w.AddFS(os.DirFS(classes)), w.Close(), os.Symlink(filepath.Join(stock, "lib"), filepath.Join(dir, "lib")),
		os.Mkdir(filepath.Dir(h.Jar), 0o700), os.WriteFile(h.Jar, jar.Bytes(), 0o600)); err != nil {
		tb.Fatal(err)
	}
	return h
}

// Calls returns how often the plug-ins have recorded a text.
func (h *Home) Calls(text string) int {
	calls, _ := os.ReadFile(h.calls) // It is missing until the first call.
	return strings.Count(string(calls), text)
}
