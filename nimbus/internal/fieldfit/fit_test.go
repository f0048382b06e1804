// SPDX-License-Identifier: Apache-2.0

package fieldfit_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
)

const (
	oldBuild = `class Base { int inherited; }
class Visit { long time; String page; }
class Gone { int x; }
class Kept { java.util.List<Visit> visits; }
class Plain { int x; }
class Helper { int total, lost; }
class Bolt extends Base {
	java.util.Map<String, Integer> same, retyped, visits; java.util.HashMap<String, Integer> widened; java.util.List<String> list;
	int renamed, longer, boxed, unnamed; Gone gone; Kept nested; Plain plain, other; Helper helper;
}`
	newBuild = `class Base { int inherited; }
class Visit { int time; String page; }
class Kept { java.util.List<Visit> visits; }
class Plain { int x, added; }
class Helper { int total; }
class Bolt extends Base {
	java.util.Map<String, Integer> same, widened, visits; java.util.Map<String, Long> retyped; java.util.Set<String> list;
	int otherName, unnamed; long longer; Integer boxed; Object gone; Kept nested; Plain plain; Helper other, helper;
}`
	visitLine = "Visit\tpage:java.lang.String\ttime:long\n"
	snapshot  = visitLine + "Gone\tx:int\nKept\tvisits:java.util.List<Visit>\nPlain\tx:int\nPlain\tx:byte\n"
	arguments = "<java.lang.String, java.lang.Integer>"
)

func compile(t *testing.T, source string) fieldfit.Bolt {
	t.Helper()
	dir := t.TempDir()
	file := filepath.Join(dir, "Bolt.java")
	if err := os.WriteFile(file, []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := exec.CommandContext(t.Context(), "javac", "-J-XX:TieredStopAtLevel=1", file).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return fieldfit.Bolt{Jar: &fieldfit.Jar{Files: os.DirFS(dir), Complete: true}, Class: "Bolt"}
}

func TestCheck(t *testing.T) {
	testbed.Long(t)
	testbed.NeedProgram(t, "javac", "a JDK")
	old := compile(t, oldBuild)
	next := compile(t, newBuild)
	inMap := func(path, classes string) fieldfit.Stored {
		return fieldfit.Stored{Path: path, Map: 1, TypeArguments: arguments, Classes: classes}
	}
	inSnapshot := func(path string) fieldfit.Stored {
		return fieldfit.Stored{Path: path, Classes: snapshot}
	}
	for s, want := range map[fieldfit.Stored]string{
		inMap("same", "Elsewhere\tx:int\nPlain\tx:int\nVisit\tpa"): "",
		inMap("widened", ""):       "",
		inMap("retyped", ""):       "to <java.lang.String, java.lang.Long>",
		inMap("visits", visitLine): "the field time of the stored class Visit was long and is now int",
		inSnapshot("inherited"):    "",
		inSnapshot("boxed"):        "",
		inSnapshot("plain"):        "",
		inSnapshot("helper.total"): "",
		inSnapshot("helper.ofSub"): "",
		inSnapshot("helper.lost"):  "no such field",
		inSnapshot("renamed"):      "no such field",
		inSnapshot("longer"):       "from int to long",
		inSnapshot("list"):         "from java.util.List to java.util.Set",
		inSnapshot("other"):        "from Plain to Helper",
		inSnapshot("gone"):         "Gone is no longer in the JAR",
		inSnapshot("nested"):       "Visit was long",
	} {
		got := fieldfit.Check(s, old, next, nil)
		if (got == nil) != (want == "") || got != nil && !strings.Contains(got.Why, want) {
			t.Errorf("%s: got %+v, want %q", s.Path, got, want)
		}
		if got := fieldfit.Check(s, old, old, nil); got != nil {
			t.Errorf("the same build does not fit: %+v", got)
		}
	}
	if got := fieldfit.Check(inSnapshot("unnamed"), old, next, []string{"same"}); got == nil || !got.Absent {
		t.Errorf("a field that is no longer named: %+v", got)
	}
	next.Jar.Complete = false
	if got := fieldfit.Check(inSnapshot("gone"), old, next, nil); got != nil {
		t.Errorf("a class that may be in a dependency: %+v", got)
	}
}
