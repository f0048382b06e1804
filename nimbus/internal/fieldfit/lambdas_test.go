// SPDX-License-Identifier: Apache-2.0

package fieldfit_test

import (
	"archive/zip"
	"bytes"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
	"github.com/gust-stream/gust/topology/engine/classfile"
)

const recordLine = "io.github.guststream.internal.codec.StoredLambda\towner:java.lang.String\n"

// withRules compiles a bolt whose method learn creates some lambdas.
func withRules(t *testing.T, rules ...string) fieldfit.Bolt {
	t.Helper()
	return compile(t, "class Bolt { java.util.List<java.util.function.IntPredicate> rules, other; void learn() { rules.add("+
		strings.Join(rules, "); rules.add(")+"); } }")
}

// lineOfFirstRule returns what a worker adds to the table of classes when it stores the first lambda.
func lineOfFirstRule(t *testing.T, bolt fieldfit.Bolt, path string) string {
	t.Helper()
	data, err := fs.ReadFile(bolt.Jar.Files, "Bolt.class")
	if err != nil {
		t.Fatal(err)
	}
	class, err := classfile.Read(data)
	if err != nil {
		t.Fatal(err)
	}
	hashes, err := class.LambdaHashes()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("->\tBolt\tlambda$learn$0#%x\t(I)Z\t%s\n", hashes["lambda$learn$0(I)Z"], path)
}

func TestCheckComparesTheCodeOfStoredLambdas(t *testing.T) {
	testbed.Long(t)
	testbed.NeedProgram(t, "javac", "a JDK")
	old := withRules(t, "n -> n > 5")
	inserted := withRules(t, "n -> n < 5", "n -> n > 5")
	edited := withRules(t, "n -> n > 6")
	inMap := fieldfit.Stored{Path: "rules", Map: 1, Classes: recordLine + lineOfFirstRule(t, old, "")}
	inSnapshot := fieldfit.Stored{Path: "rules", Classes: recordLine + lineOfFirstRule(t, old, "rules")}
	beside := fieldfit.Stored{Path: "other", Classes: inSnapshot.Classes}
	damaged := fieldfit.Stored{Field: inMap.Field, Classes: "->\n->\tBolt\tx#zz\t\t\n" + strings.TrimSuffix(inMap.Classes, "\n")}
	for name, c := range map[string]struct {
		stored    fieldfit.Stored
		old, next fieldfit.Bolt
		refused   bool
	}{
		"renumbered in a map":          {inMap, old, inserted, false},
		"renumbered in a snapshot":     {inSnapshot, old, inserted, false},
		"edited in a map":              {inMap, old, edited, true},
		"edited in a snapshot":         {inSnapshot, old, edited, true},
		"edited after it had moved":    {inMap, inserted, edited, true},
		"edited in another field":      {beside, old, edited, false},
		"dropped by an earlier update": {inSnapshot, edited, edited, false},
		"damaged or incomplete lines":  {damaged, old, edited, false},
	} {
		got := fieldfit.Check(c.stored, c.old, c.next, nil)
		if (got != nil) != c.refused {
			t.Errorf("%s: got %+v, want refused = %t", name, got, c.refused)
		}
		if want := "the lambda lambda$learn$0 of the class Bolt"; got != nil && !strings.Contains(got.Why, want) {
			t.Errorf("%s: got %q, want it to name %s", name, got.Why, want)
		}
	}
}

func TestOnlyTheLambdasOfEarlierReleasesAreUnchecked(t *testing.T) {
	t.Parallel()
	for classes, want := range map[string]bool{
		visitLine:                              false,
		visitLine + recordLine:                 true,
		"->\tBolt\tx#1\t(I)Z\t\n" + recordLine: false,
	} {
		if got := (fieldfit.Stored{Classes: classes}).HasUncheckedLambdas(); got != want {
			t.Errorf("%q: got %t, want %t", classes, got, want)
		}
	}
}

func archiveOf(t *testing.T, class, settings string) *fieldfit.Jar {
	t.Helper()
	var data bytes.Buffer
	w := zip.NewWriter(&data)
	for name, content := range map[string]string{"Bolt.class": class, "app.properties": settings} {
		file, err := w.Create(name)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = file.Write([]byte(content)) // Close reports a failure.
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(data.Bytes()), int64(data.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return &fieldfit.Jar{Files: archive}
}

func TestOnlyClassFilesMakeAnotherBuild(t *testing.T) {
	t.Parallel()
	old := archiveOf(t, "code", "a=1")
	if !old.HasClassesOf(archiveOf(t, "code", "a=2")) {
		t.Error("other settings were taken for other classes")
	}
	if old.HasClassesOf(archiveOf(t, "other code", "a=1")) {
		t.Error("another class was not noticed")
	}
}
