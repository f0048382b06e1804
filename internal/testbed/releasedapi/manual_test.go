// SPDX-License-Identifier: Apache-2.0

// This file runs the Python programs of the documented release on today's packages, and compiles its Java programs against today's classes.

package releasedapi_test

import (
	"cmp"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func read(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	testbed.Must(t, err)
	return string(text)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	testbed.Must(t, os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600))
}

func TestDocumentedPythonProgramsRun(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	testbed.NeedPython(t)
	testbed.Input("../../../stateapi/python")
	testbed.Input("../../../python/gust")
	source := releasedapi.Source(t, releasedapi.Documented)
	dir := t.TempDir()
	for _, b := range releasedapi.Blocks(t, source, "python") {
		page := strings.TrimSuffix(path.Base(b.Page), ".md")
		write(t, filepath.Join(dir, page, cmp.Or(b.File, "resources/unnamed.py")), b.Text)
	}
	for name, text := range releasedapi.Template(t, source, "python") {
		write(t, filepath.Join(dir, "template", name), text)
	}
	for _, resources := range glob(t, dir+"/*/resources") {
		page := filepath.Base(filepath.Dir(resources))
		t.Run(page, func(t *testing.T) {
			output(t, "env", "PYTHONPATH="+resources+":../../../python", "python3", "-B", "testdata/documented.py", page)
		})
	}
}

func TestDocumentedJavaProgramsCompile(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	testbed.NeedJava(t)
	home := testbed.Need(t, testbed.Home)
	spout := testbed.NeedPart(t, "build/kafka/spout", "make kafka")
	const library = "../../../federation/stream/java/src/main/java"
	testbed.Input(library)
	source := releasedapi.Source(t, releasedapi.Documented)
	dir := t.TempDir()
	const imports = `import io.github.guststream.stream.*; import java.util.*; import java.util.concurrent.*;
		import org.apache.storm.topology.*; import org.apache.storm.topology.base.*; import org.apache.storm.tuple.*;`
	for i, b := range releasedapi.Blocks(t, source, "java") {
		members := b.Text
		if strings.HasPrefix(b.Text, "builder.") {
			members = "void build(TopologyBuilder builder) {" + b.Text + "}"
		}
		class := fmt.Sprintf("%s abstract class Block%d extends BaseBasicBolt { org.slf4j.Logger LOG; %s }", imports, i, members)
		write(t, filepath.Join(dir, fmt.Sprintf("Block%d.java", i)), class)
	}
	javac := []string{"javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-sourcepath", library, "-d", dir}
	javac = append(javac, "-cp", home+"/lib-worker/*:"+home+"/lib-common/*:"+spout+"/*")
	javac = append(javac, glob(t, dir+"/*.java")...)
	output(t, append(javac, glob(t, source+"/examples/*/*.java")...)...)
}
