// SPDX-License-Identifier: Apache-2.0

package stormhome

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

// standInMaven copies $JAR under the names of the project's artifacts and of one dependency. While the file $HOLD exists, it waits.
const standInMaven = `#!/bin/bash
for arg; do
  case $arg in
    -DoutputDirectory=*) out=${arg#*=} ;;
    -Dmaven.repo.local=*) repository=yes ;;
    */pom.xml) pom=$arg ;;
  esac
done
echo called >>"$CALLS"
if [[ -n $NO_REPOSITORY && -z $repository ]]; then echo "[ERROR] Could not create local repository at /home/u/.m2/repository -> [Help 1]"; exit 1; fi
if [[ -n $FAIL_FOR ]] && grep -q "$FAIL_FOR" "$pom"; then echo "[ERROR] something else"; exit 1; fi
if [[ -n $LACKS ]] && grep -q '<scope>import<' "$pom" && ! grep -q '>kryo</artifactId><version>5<' "$pom"; then
  echo "[ERROR] Could not find artifact $LACKS in central (https://mirror)"; exit 1
fi
echo "[INFO] Downloaded from central: https://user:secret@mirror/kryo-5.jar (374 kB at 1 MB/s)"
while [[ -e $HOLD ]]; do sleep 0.02; done
mkdir -p "$out"
cp "$JAR" "$out/kryo-5.jar"
for artifact in storm-client storm-server storm-core; do
  if grep -q "<artifactId>$artifact<" "$pom"; then cp "$JAR" "$out/$artifact-2.8.3.jar"; fi
done
`

func smallJar(t *testing.T, entry string) []byte {
	t.Helper()
	var jar bytes.Buffer
	out := zip.NewWriter(&jar)
	_, err := out.Create(entry)
	testbed.Must(t, err, out.Close())
	return jar.Bytes()
}

// withMaven puts the stand-in on the PATH, and returns a request for a home that does not exist yet.
func withMaven(t *testing.T) Request {
	t.Helper()
	testbed.NeedProgram(t, "java", "make setup")
	tools := t.TempDir()
	testbed.Must(t, testbed.WriteProgram(filepath.Join(tools, "mvn"), []byte(standInMaven)), os.WriteFile(filepath.Join(tools, "a.jar"), smallJar(t, "A"), 0o600))
	t.Setenv("PATH", tools+":"+os.Getenv("PATH"))
	t.Setenv("JAR", filepath.Join(tools, "a.jar"))
	t.Setenv("CALLS", filepath.Join(tools, "calls"))
	t.Setenv("HOLD", filepath.Join(tools, "hold"))
	return Request{Version: "2.8.3", Dir: filepath.Join(t.TempDir(), "share", "home")}
}

func calls() int {
	text, _ := os.ReadFile(os.Getenv("CALLS"))
	return bytes.Count(text, []byte("\n"))
}

func install(t *testing.T, r Request, want Outcome) {
	t.Helper()
	if got, err := Install(t.Context(), r); err != nil || got != want {
		t.Fatalf("Install: %q, %v; want %q", got, err, want)
	}
	testbed.Must(t, CheckFully(r.Dir))
	if work, _ := filepath.Glob(filepath.Join(r.Dir, workPrefix+"*")); len(work) > 0 {
		t.Errorf("left behind: %v", work)
	}
}

func wantNothingLeft(t *testing.T, r Request) {
	t.Helper()
	if exists(filepath.Dir(r.Dir)) {
		t.Errorf("%s is left behind", filepath.Dir(r.Dir))
	}
}

func TestInstallShowsProgressAndIsIdempotent(t *testing.T) {
	r := withMaven(t)
	var shown strings.Builder
	r.Progress, r.WorkersOnly = PrintProgress(&shown, 0), true
	install(t, r, Created)
	want := "Fetching storm-client 2.8.3 and its dependencies with Maven ...\n  1 files downloaded, the last one kryo-5.jar\n"
	if diff := cmp.Diff(want, shown.String()); diff != "" {
		t.Errorf("progress (-want +got):\n%s", diff)
	}
	if err := CheckServer(r.Dir); err == nil || !strings.Contains(err.Error(), "no storm-server JAR in lib; complete it with \"gust storm-home 2.8.3 --dir") {
		t.Errorf("CheckServer: %v", err)
	}
	r.WorkersOnly = false
	install(t, r, Completed)
	testbed.Must(t, CheckServer(r.Dir))
	install(t, r, Unchanged)
	if calls() != 2 {
		t.Errorf("%d calls of Maven, want one for each of two libraries", calls())
	}
}

func TestVersionThatTheRepositoryLacksIsNamed(t *testing.T) {
	r := withMaven(t)
	var shown strings.Builder
	r.Progress = PrintProgress(&shown, 0)
	t.Setenv("LACKS", "org.example:unheard:jar:1")
	if _, err := Install(t.Context(), r); err == nil || !strings.Contains(err.Error(), "org.example:unheard:jar:1") {
		t.Errorf("without any version of a library: %v", err)
	}
	t.Setenv("LACKS", "com.esotericsoftware:kryo:jar:5.7")
	install(t, r, Created)
	if want := "lack com.esotericsoftware:kryo 5.7, which Apache Storm 2.8.3 has; taking 5 instead"; !strings.Contains(shown.String(), want) {
		t.Errorf("the progress does not say %q:\n%s", want, &shown)
	}
}

func TestHalfMadeHomeIsNamedAndCompleted(t *testing.T) {
	for says, harm := range map[string]func(home string) error{
		"lib-worker/kryo-5.jar is missing":   func(home string) error { return os.Remove(home + "/lib-worker/kryo-5.jar") },
		"lib-worker/kryo-5.jar is cut short": func(home string) error { return os.Truncate(home+"/lib-worker/kryo-5.jar", 10) },
		"no storm-client JAR in lib-worker": func(home string) error { // as after kill -9 between two renames
			return errors.Join(os.Mkdir(home+"/"+workPrefix+"1", 0o700), os.Rename(home+"/lib-worker", home+"/"+workPrefix+"1/lib-worker"))
		},
	} {
		t.Run(says, func(t *testing.T) {
			r := withMaven(t)
			install(t, r, Created)
			own := []string{"conf/storm.yaml", "extlib/plug.jar", "storm-local/blobs/a", "lib/own.jar"}
			for _, name := range own {
				testbed.Must(t, writeFile(r.Dir, filepath.Join(r.Dir, name), []byte("mine")))
			}
			testbed.Must(t, harm(r.Dir))
			if err := Check(r.Dir); err == nil || !strings.Contains(err.Error(), says) || !strings.Contains(err.Error(), "gust storm-home 2.8.3 --dir "+r.Dir) {
				t.Errorf("Check: %v", err)
			}
			install(t, r, Completed)
			for _, name := range own {
				if text, err := os.ReadFile(filepath.Join(r.Dir, name)); string(text) != "mine" {
					t.Errorf("%s is now %q, %v", name, text, err)
				}
			}
		})
	}
}

func TestPatchedAndUpgradedJarsAreNoDamage(t *testing.T) {
	r := withMaven(t)
	install(t, r, Created)
	lib := filepath.Join(r.Dir, workerLib)
	testbed.Must(t, os.WriteFile(lib+"/storm-client-2.8.3.jar", smallJar(t, "Patched"), 0o600), os.Rename(lib+"/kryo-5.jar", lib+"/kryo-6.jar"))
	install(t, r, Unchanged)
	testbed.Must(t, os.Remove(lib+"/storm-client-2.8.3.jar"))
	install(t, r, Completed)
	if diff := cmp.Diff([]string{"kryo-6.jar", "storm-client-2.8.3.jar"}, jarsIn(lib)); diff != "" {
		t.Errorf("after a repair (-want +got):\n%s", diff)
	}
}

func TestHomeOfTheFirstReleaseStays(t *testing.T) {
	r := withMaven(t)
	install(t, r, Created)
	testbed.Must(t, os.WriteFile(filepath.Join(r.Dir, markName), []byte("layout 1\n"), 0o600))
	install(t, r, Unchanged)
}

func TestFailureAfterTheFirstDownloadLeavesNothing(t *testing.T) {
	r := withMaven(t)
	t.Setenv("FAIL_FOR", "storm-client")
	if _, err := Install(t.Context(), r); err == nil || !strings.Contains(err.Error(), "something else") || calls() != 2 {
		t.Errorf("after %d calls: %v", calls(), err)
	}
	wantNothingLeft(t, r)
}

func TestInterruptionLeavesNothing(t *testing.T) {
	r := withMaven(t)
	testbed.Must(t, os.WriteFile(os.Getenv("HOLD"), nil, 0o600))
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	r.Progress = func(p Progress) {
		if p.Files > 0 {
			cancel()
		}
	}
	if _, err := Install(ctx, r); !errors.Is(err, context.Canceled) {
		t.Errorf("Install: %v", err)
	}
	wantNothingLeft(t, r)
}

func TestReadOnlyMavenRepositoryIsReplaced(t *testing.T) {
	r := withMaven(t)
	t.Setenv("NO_REPOSITORY", "1")
	install(t, r, Created)
}

func TestFullDiskLeavesNothing(t *testing.T) {
	r := withMaven(t)
	disk := filepath.Dir(filepath.Dir(r.Dir))
	testbed.SmallDisk(t, disk, "1m")
	testbed.Fill(t, disk)
	if _, err := Install(t.Context(), r); err == nil || !strings.Contains(err.Error(), "no space left") || !strings.Contains(err.Error(), "--dir DIR") {
		t.Errorf("Install: %v", err)
	}
	wantNothingLeft(t, r)
}

func TestSecondInstallationWaitsForTheFirst(t *testing.T) {
	for name, firstFails := range map[string]bool{"FirstSucceeds": false, "FirstIsInterrupted": true} {
		t.Run(name, func(t *testing.T) {
			first := withMaven(t)
			testbed.Must(t, os.WriteFile(os.Getenv("HOLD"), nil, 0o600))
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			ended := make(chan error, 1)
			go func() {
				_, err := Install(ctx, first)
				ended <- err
			}()
			limited, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			testbed.Must(t, testbed.Await(limited, "Maven to be called", 10*time.Millisecond, func() (bool, error) { return calls() > 0, nil }))
			second, want, waits := first, Unchanged, 0
			if firstFails {
				want = Created
			}
			second.Progress = func(p Progress) {
				if strings.HasPrefix(p.Step, "Waiting for another process") {
					if waits++; firstFails {
						interrupt()
					}
					testbed.Must(t, os.Remove(os.Getenv("HOLD")))
				}
			}
			install(t, second, want)
			if err := <-ended; (err != nil) != firstFails || waits != 1 {
				t.Errorf("the first ended with %v, and the second said %d times that it waits", err, waits)
			}
		})
	}
}

func TestTheCauseInTheErrorsOfEachMaven(t *testing.T) {
	const failed = "Failed to execute goal on project storm-jar: Could not resolve dependencies for project gust:storm-jar:jar:1"
	const missing = "Could not find artifact a:b:jar:1"
	const advice = "Re-run Maven using the -X switch to enable full debug logging."
	for want, lines := range map[string][]string{
		missing: {failed + ": " + missing + " -> [Help 1]", "", advice},
		"dependency: a:b:jar:1 (compile), " + missing: {
			"BUILD FAILURE", failed, "dependency: a:b:jar:1 (compile)", "\t" + missing, "-> [Help 1]", "", advice,
		},
	} {
		if got := MavenCause(lines); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
