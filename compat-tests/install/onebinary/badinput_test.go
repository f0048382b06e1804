// SPDX-License-Identifier: Apache-2.0

// This file takes away one thing at a time that a first run needs.

package onebinary

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// refuses expects exit status 1, one message beside the progress, and no file left behind.
func (u *user) refuses(message string, args ...string) {
	u.t.Helper()
	status, said := u.run(args...)
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(said), "\n"), func(line string) bool {
		return strings.HasSuffix(line, " ...") || strings.HasPrefix(line, "Taking Storm "+testbed.Storm2) // progress, and the choice on Java 17
	})
	if status != 1 || len(lines) != 1 || !regexp.MustCompile(message).MatchString(lines[0]) {
		u.t.Errorf("%s: status %d, want 1 and one line that matches %s:\n%s", args, status, message, said)
	}
	if left := u.files(); len(left) > 0 {
		u.t.Errorf("%s left behind: %q", args, left)
	}
}

// refusesJava runs each command that needs Java, first without a Storm home and then with one.
func (u *user) refusesJava(message string) {
	u.t.Helper()
	u.refuses(message, "gust", "storm-home")
	u.refuses(message, "gust", "demo")
	u.withHome()
	u.refuses(message, "gust", "demo")
	u.refuses(message, "storm", "jar", u.path("gust/storm/lib-worker/minlog-1.3.1.jar"), "Main")
}

func TestNoJava(t *testing.T) {
	t.Parallel()
	u := newUser(t).withBinary()
	u.env = append(u.env, "PATH="+u.path("gust/bin"))
	u.refusesJava(`no Java: java is not on the PATH.*; install Java \d+ or newer`)
}

func TestWrongJava(t *testing.T) {
	t.Parallel()
	u := newUser(t).withBinary()
	testbed.Must(t, os.MkdirAll(u.path("jdk/bin"), 0o755), testbed.WriteProgram(u.path("jdk/bin/java"), []byte("#!/bin/sh\necho 'openjdk version \"11.0.22\" 2024-01-16' >&2\n")),
		os.Chmod(u.path("jdk/bin/java"), 0o755))
	u.env = append(u.env, "JAVA_HOME="+u.path("jdk"))
	u.refusesJava(`jdk/bin/java is Java 11, which is too old for Storm [\d.]+; install Java \d+ or newer`)
}

func TestNoMaven(t *testing.T) {
	t.Parallel()
	testbed.NeedJava(t)
	u := newUser(t).withBinary()
	java, err := exec.LookPath("java")
	testbed.Must(t, err, os.Symlink(java, u.path("gust/bin/java")))
	u.env = append(u.env, "PATH="+u.path("gust/bin"))
	for _, command := range []string{"storm-home", "demo"} {
		u.refuses(`no Maven: mvn is not on the PATH.*; install it .*, or name an unpacked Apache Storm`, "gust", command)
	}
}

// TestNoNetwork runs the real Maven.
func TestNoNetwork(t *testing.T) {
	t.Parallel()
	testbed.NeedProgram(t, "mvn", "make setup")
	testbed.NeedJava(t)
	testbed.JVMs(t, 1)
	u := newUser(t).withBinary()
	u.offline = true
	u.refuses(`cannot download Storm [\d.]+, because Maven does not reach its repository .*; check the network`, "gust", "storm-home")
}

func TestReadOnlyHomeDirectory(t *testing.T) {
	t.Parallel()
	testbed.NeedProgram(t, "mvn", "make setup")
	testbed.NeedJava(t)
	testbed.JVMs(t, 1)
	u := newUser(t).withBinary()
	testbed.Must(t, os.Chmod(u.home, 0o555))
	for _, command := range []string{"storm-home", "demo"} {
		u.refuses(`cannot write the Storm home .*permission denied.*; choose a writable place .*--dir DIR.*XDG_DATA_HOME`, "gust", command)
	}
	u.env = append(u.env, "HOME=")
	u.refuses(`neither HOME nor XDG_DATA_HOME is set.*--dir DIR`, "gust", "storm-home")
}

// TestHalfUnpackedHome has Apache's layout, of which gust has no list of JARs. Package stormhome tests the homes that gust lays out.
func TestHalfUnpackedHome(t *testing.T) {
	t.Parallel()
	testbed.NeedJava(t)
	u := newUser(t).withBinary().withHome()
	client := u.path("gust/storm/lib-worker/storm-client-" + testbed.Version + ".jar")
	shaded := u.path("gust/storm/lib-worker/storm-shaded-deps-" + testbed.Version + ".jar")
	testbed.Must(t, os.Truncate(shaded, 1000))
	u.refuses(`is incomplete: lib-worker/storm-shaded-deps.* is cut short.*; unpack the Apache Storm release again`, "gust", "demo")
	testbed.Must(t, os.Truncate(client, 1000))
	for _, command := range []string{"demo", "supervisor"} {
		u.refuses(`is incomplete: lib-worker/storm-client.* is cut short.*; unpack the Apache Storm release again`, "gust", command)
	}
	testbed.Must(t, os.Remove(client))
	u.refuses(`is no Storm home: it has no storm-client JAR.*"gust storm-home"`, "gust", "demo")
}

func TestPortInUse(t *testing.T) {
	t.Parallel()
	testbed.NeedJava(t)
	u := newUser(t).withBinary().withHome()
	port := testbed.Port(t)
	taken, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", port))
	testbed.Must(t, err)
	defer taken.Close() //nolint:errcheck // the end of the test
	for _, key := range []string{"storm.zookeeper.port", "nimbus.thrift.port", "supervisor.thrift.port"} {
		args := slices.Concat([]string{"gust", "demo", "-c", "gust.worker.cds.enabled=false"}, freePorts(t), []string{"-c", fmt.Sprint(key, "=", port)})
		u.refuses(fmt.Sprintf(`address already in use; stop the program that listens on port %d .*, or choose another port with -c %s=PORT`, port, key), args...)
	}
}
