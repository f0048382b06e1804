// SPDX-License-Identifier: Apache-2.0

// This file tests what the digest of "storm jar --if-changed" covers, and what "storm jar" passes on of a main class's output.

package stormcmd

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

func writeFiles(t *testing.T, files map[string]string) {
	t.Helper()
	for name, text := range files {
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
}

func emptyJar(t *testing.T) string {
	t.Helper()
	var jar bytes.Buffer
	if err := zip.NewWriter(&jar).Close(); err != nil {
		t.Fatal(err)
	}
	return jar.String()
}

func TestPipedInputCountsAsChanged(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFiles(t, map[string]string{"app.jar": emptyJar(t)})
	if err := syscall.Mkfifo("fifo", 0o600); err != nil {
		t.Fatal(err)
	}
	for word, isInput := range map[string]bool{
		"/dev/stdin": true, "--filter=/dev/fd/63": true, "fifo": true, "/dev/stdout": false, "/dev/fd/2": false, "/dev/null": false, "-": false,
	} {
		line := JarLine{Jar: "app.jar", Class: "Flux", Args: []string{word}}
		var said strings.Builder
		first, err := line.build("conf", &said)
		second, errSecond := line.build("conf", &said)
		if err := errors.Join(err, errSecond); err != nil {
			t.Fatal(err)
		}
		if differs := !bytes.Equal(first, second); differs != isInput {
			t.Errorf("with %s, two digests differ: %t, want %t", word, differs, isInput)
		}
		if explains := strings.Contains(said.String(), "counts as changed"); explains != isInput {
			t.Errorf("with %s, the command says %q", word, said.String())
		}
	}
}

func TestTheDigestCoversWhatTheMainClassCanRead(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("REGION", "eu")
	const includes = `includes: [{file: part.yaml}, {file: "${inc.dir}/part.yaml"}, {file: "${ENV-REGION}/${kind}.yaml"}, {file: "${dirs[1]}/x.yaml"}]`
	writeFiles(t, map[string]string{
		"app.jar": emptyJar(t), "flux/words.yaml": includes + "\nname: ${ENV-STAGE}\nhost: ${ENV-HOSTNAME}",
		"places.properties": "inc.dir = etc/prod\nkind: bolts\ndirs = [\"old\", \"new\"]",
	})
	line := JarLine{Jar: "app.jar", Class: "Flux", Args: []string{"flux/words.yaml", "--filter=my prod.properties", "-fplaces.properties", "out"}}
	digest := func() string {
		build, err := line.build("conf", io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		return string(build)
	}
	for _, c := range []struct {
		file, variable string
		counts         bool
	}{
		{file: "my prod.properties", counts: true},
		{file: "flux/part.yaml", counts: true},
		{file: "etc/prod/part.yaml", counts: true},
		{file: "eu/bolts.yaml", counts: true},
		{file: "new/x.yaml", counts: true},
		{file: "old/x.yaml"},
		{file: "etc/test/part.yaml"},
		{file: "conf/app.properties", counts: true},
		{file: "out/settings.json", counts: true},
		{variable: "STAGE", counts: true},
		{variable: "STORM_JAR_JVM_OPTS", counts: true},
		{file: "out/results.tsv"},
		{file: "conf/storm.yaml"},
		{file: "unrelated.yaml"},
		{variable: "HOSTNAME"},
		{variable: "BUILD_NUMBER"},
	} {
		var digests []string
		for _, value := range []string{"-Dx=1", "-Dx=2"} {
			if c.file != "" {
				writeFiles(t, map[string]string{c.file: value})
			} else {
				t.Setenv(c.variable, value)
			}
			digests = append(digests, digest())
		}
		if differs := digests[0] != digests[1]; differs != c.counts {
			t.Errorf("after a change of %s%s, the digest differs: %t, want %t", c.file, c.variable, differs, c.counts)
		}
	}
}

func TestTheOutputOfASubmitHasNoPassword(t *testing.T) {
	t.Parallel()
	const logged = "INFO o.a.s.StormSubmitter - Generated ZooKeeper secret payload for MD5-digest: -123:456\n" +
		`INFO o.a.s.StormSubmitter - Submitting topology words in distributed mode with conf {"storm.zookeeper.topology.auth.payload":"a\"b:456","x":1}` + "\n" +
		"INFO o.a.s.StormSubmitter - Finished submitting topology: words\nName? "
	want := strings.NewReplacer("-123:456", "*****", `a\"b:456`, "*****").Replace(logged)
	for size := 1; size <= len(logged); size++ {
		var shown bytes.Buffer
		log := &submitLog{to: &shown}
		for piece := range slices.Chunk([]byte(logged), size) {
			if _, err := log.Write(piece); err != nil {
				t.Fatal(err)
			}
		}
		if shown.String() != want {
			t.Fatalf("in pieces of %d bytes, the output is\n%s", size, shown.String())
		}
		if !slices.Equal(log.submitted, []string{"words"}) {
			t.Fatalf("in pieces of %d bytes, the submitted topologies are %q", size, log.submitted)
		}
	}
}
