// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file boots the hosts that the manual's commands run on.

package manual

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// ada is the uid of the reader, an ordinary user who may use sudo.
const ada = 1000

// lab is a network of hosts that know each other's names.
type lab struct {
	t         *testing.T
	network   *netns.Network
	hostsFile string
	debian    string // the root that all hosts start from
	dist      string
	jar       string
}

func newLab(t *testing.T, names ...string) *lab {
	t.Helper()
	testbed.NeedRoot(t, "to boot hosts in namespaces")
	gustcluster.Need(t, testbed.JVMBudget)
	l := newLabWithoutJava(t, names...)
	l.jar = buildApp(t)
	return l
}

// newLabWithoutJava is for tests that run no Java topology, and so need not wait for the machine's JVMs.
func newLabWithoutJava(t *testing.T, names ...string) *lab {
	t.Helper()
	testbed.NeedRoot(t, "to boot hosts in namespaces")
	l := &lab{t: t, network: netns.New(t, names...), hostsFile: filepath.Join(t.TempDir(), "hosts")}
	l.debian = testbed.Need(t, func() (string, error) {
		return testbed.Find("GUST_DEBIAN", filepath.Join("build", "debian"), "", "make debian-root")
	})
	l.dist = testbed.Need(t, func() (string, error) {
		return testbed.Find("GUST_DIST", filepath.Join("build", "dist"), "SHA256SUMS", "make test-dist")
	})
	hosts := "127.0.0.1 localhost\n"
	for name, address := range l.network.Hosts {
		hosts += address + " " + name + "\n"
	}
	testbed.Must(t, os.WriteFile(l.hostsFile, []byte(hosts), 0o644))
	return l
}

// outside runs a command on the machine of the tests.
func outside(t *testing.T, argv ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(argv, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// buildApp builds the manual's app.jar against Storm's client library.
func buildApp(t *testing.T) string {
	t.Helper()
	return buildAppFor(t, testbed.Need(t, testbed.Home))
}

func buildAppFor(t *testing.T, home string) string {
	t.Helper()
	classes, jar := t.TempDir(), filepath.Join(t.TempDir(), "app.jar")
	outside(t, "javac", "--release", "17", "-proc:none", "-cp", filepath.Join(home, "lib-worker", "*"), "-d", classes, "testdata/WordCount.java")
	outside(t, "jar", "cf", jar, "-C", classes, ".")
	return jar
}

// startEnsemble runs Apache ZooKeeper on the hosts zk1, zk2 and zk3.
func (l *lab) startEnsemble() {
	l.t.Helper()
	zktest.Need(l.t)
	var places [zktest.Members]zktest.Place
	for i := range places {
		name := fmt.Sprint("zk", i+1)
		places[i] = zktest.Place{Host: l.network.Hosts[name], Under: l.network.Under()[name]}
	}
	ensemble, err := zktest.StartEnsembleAt(l.t.Context(), l.t.TempDir(), places, [3]int{2181, 2888, 3888})
	testbed.Must(l.t, err)
	l.t.Cleanup(ensemble.Stop)
}

// system describes a set of namespaces with a root of its own. The fields are the arguments of testdata/enter-root.
type system struct {
	name, dir, lower, shm, mode string
	mounts                      []string
	under                       []string // runs before the namespaces are made
	argv                        []string // of process 1
}

// running is a system that has been started. The Process is unshare, which ends with the status of process 1.
type running struct {
	*testbed.Process
	t *testing.T
}

// start starts a system in the network namespace of its name. All its processes end with the test.
func (l *lab) start(s system) running {
	l.t.Helper()
	p, err := testbed.Start(testbed.Command{Name: s.name, Log: filepath.Join(s.dir, "out"), Argv: slices.Concat(
		s.under, l.network.Under()[s.name],
		[]string{"unshare", "--mount", "--uts", "--ipc", "--cgroup", "--pid", "--kill-child", "testdata/enter-root", s.dir, s.name, s.lower, s.shm, s.mode},
		s.mounts, []string{l.hostsFile + ":/etc/hosts:ro", "--"}, s.argv,
	)})
	testbed.Must(l.t, err)
	r := running{p, l.t}
	l.t.Cleanup(func() {
		r.signal(syscall.SIGKILL)
		p.Stop()
		if l.t.Failed() {
			l.t.Logf("the console of %s:\n%s", s.name, testbed.Tail(p.Log))
		}
	})
	return r
}

// first returns the pid that the system's process 1 has outside, or 0 if there is none.
func (r running) first() int {
	if r.Ended() != nil {
		return 0
	}
	children, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", r.PID()))
	pid, _ := strconv.Atoi(strings.TrimSpace(string(children)))
	return pid
}

func (r running) signal(s syscall.Signal) {
	if pid := r.first(); pid != 0 {
		_ = syscall.Kill(pid, s) // it may just have ended
	}
}

// enter is the command that runs another in the system.
func (r running) enter(dir string) []string {
	return []string{"nsenter", "--target", strconv.Itoa(r.first()), "--all", "--wdns=" + dir}
}

// host is a booted Debian system, at which the reader sits.
type host struct {
	*user
	lab *lab
}

const bootScript = `mount -t cgroup2 cgroup2 /sys/fs/cgroup
useradd --uid 1000 --home-dir /home/ada --no-create-home --shell /bin/bash ada
echo 'ada ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ada
echo UserStopDelaySec=0 >>/etc/systemd/logind.conf
systemctl mask --quiet timers.target getty.target
exec /lib/systemd/systemd`

// inTerminal gives each command line the variables and the directory that the last one left, as in one terminal.
const inTerminal = `[ ! -e ~/.terminal ] || . ~/.terminal
eval "$0"
{ export -p; printf 'cd %q\n' "$PWD"; } >~/.terminal.$$
mv ~/.terminal.$$ ~/.terminal`

// boot starts a host. The reader's home directory has app.jar, and the files of "make dist" that a reader would have downloaded.
func (l *lab) boot(name string, mounts ...string) *host {
	t := l.t
	t.Helper()
	u := &user{
		t: t, uid: ada, dir: testbed.OpenDir(t), shell: []string{"bash", "-e", "-o", "pipefail", "-c", inTerminal},
		env: []string{"PATH=/usr/local/bin:/usr/bin:/bin:/usr/local/go/bin", "HOME=/home/ada", "USER=ada", "LANG=C.UTF-8"},
	}
	u.write("app.jar", read(t, l.jar))
	for _, pattern := range []string{"SHA256SUMS", "gust_*_" + runtime.GOARCH + ".deb", "gust-*.rpm", "gust-storm_*_" + runtime.GOARCH + ".tar.gz", "*.whl"} {
		file := filepath.Base(l.distFile(pattern))
		testbed.Must(t, os.Symlink("/mnt/dist/"+file, u.path(file)))
	}
	r := l.start(system{
		name: name, dir: t.TempDir(), lower: l.debian, shm: "1g", mode: "rw",
		mounts: slices.Concat([]string{u.dir + ":/home/ada:rw", l.dist + ":/mnt/dist:ro"}, mounts),
		under:  []string{"sh", "-ec", `echo $$ >"$0/cgroup.procs"; exec "$@"`, newCgroup(t)},
		argv:   []string{"env", "-i", "container=test", "PATH=/usr/sbin:/usr/bin", "sh", "-ec", bootScript},
	})
	u.await(name+" to boot", func() bool {
		testbed.Must(t, r.Ended())
		_, err := os.Stat(fmt.Sprintf("/proc/%d/root/run/systemd/seats/seat0", r.first()))
		return err == nil && slices.Equal(testbed.Argv(r.first()), []string{"/lib/systemd/systemd"})
	})
	u.under = r.enter("/home/ada")
	t.Cleanup(func() {
		if t.Failed() {
			argv := slices.Concat(u.under, []string{"sh", "-c", "journalctl -n 40 -u 'gust-*'; tail -n 30 /var/log/storm/workers-artifacts/*/*/worker.log*"})
			out, _ := exec.Command(argv[0], argv[1:]...).CombinedOutput()
			t.Logf("%s:\n%s", name, out)
		}
	})
	return &host{u, l}
}

func (l *lab) distFile(pattern string) string {
	l.t.Helper()
	files, err := filepath.Glob(filepath.Join(l.dist, pattern))
	if err != nil || len(files) != 1 {
		l.t.Fatalf("%s has %q for %s: %v", l.dist, files, pattern, err)
	}
	return files[0]
}

// newCgroup makes a control group below that of this process, for a systemd to manage.
func newCgroup(t *testing.T) string {
	t.Helper()
	mount, _, _ := strings.Cut(outside(t, "findmnt", "--noheadings", "--types", "cgroup2", "--output", "TARGET"), "\n")
	own := regexp.MustCompile(`(?m)^0::(.*)$`).FindSubmatch(read(t, "/proc/self/cgroup"))
	dir, err := os.MkdirTemp(filepath.Join(mount, string(own[1])), "gust-test-") //nolint:usetesting // it is no ordinary directory
	testbed.Must(t, err)
	testbed.Must(t, os.Chmod(dir, 0o755)) // users have their own systemd below it
	t.Cleanup(func() {
		var groups []string
		testbed.Must(t, filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.IsDir() {
				groups = append(groups, path)
			}
			return err
		}))
		for _, group := range slices.Backward(groups) {
			testbed.Must(t, os.Remove(group))
		}
	})
	return dir
}

// bootDeveloper starts a host that also has Go, and whose Go and Maven have something to download from: the caches of this machine, and
// a clone of this repository in place of its public address.
func (l *lab) bootDeveloper(name string) *host {
	t := l.t
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	home, err := os.UserHomeDir()
	testbed.Must(t, err)
	clone := filepath.Join(t.TempDir(), "gust.git")
	outside(t, "git", "init", "--quiet", "--bare", "--initial-branch=main", clone)
	outside(t, "git", "-C", root, "push", "--quiet", "--no-verify", clone, "HEAD:refs/heads/main")
	// Compiling takes minutes, so its results are kept for the next test.
	compiled := l.debian + "-go-cache"
	testbed.Must(t, os.MkdirAll(compiled, 0o755))
	testbed.Must(t, os.Chown(compiled, ada, ada))
	h := l.boot(name, clone+":/mnt/gust.git:ro", compiled+":/mnt/go-cache:rw", outside(t, "go", "env", "GOROOT")+":/usr/local/go:ro",
		outside(t, "go", "env", "GOMODCACHE")+"/cache/download:/mnt/go-modules:ro", filepath.Join(home, ".m2", "repository")+":/mnt/maven:ro")
	h.write(".config/go/env", []byte("GOPROXY=file:///mnt/go-modules\nGOSUMDB=off\nGOPRIVATE=github.com/gust-stream\nGOCACHE=/mnt/go-cache\n"))
	h.write(".gitconfig", []byte("[url \"file:///mnt/gust.git\"]\ninsteadOf = https://github.com/gust-stream/gust\n[safe]\ndirectory = *\n"))
	h.write(".m2/settings.xml", []byte("<settings><mirrors><mirror><id>here</id><mirrorOf>*</mirrorOf><url>file:///mnt/maven</url></mirror></mirrors></settings>"))
	return h
}

// installPackage installs the .deb, for pages that assume an installed gust.
func (h *host) installPackage() { h.run("sudo apt-get install ./gust_*.deb") }

// foreground starts commands that keep a terminal busy, and waits until their output matches. The function that it returns presses Ctrl-C.
func (h *host) foreground(block, pattern string) (interrupt func()) {
	h.t.Helper()
	h.daemon(block)
	p, want := h.daemons[len(h.daemons)-1], regexp.MustCompile(pattern)
	h.awaitWithin(longestCommand, block+" to print "+pattern, func() bool { return want.MatchString(p.Output()) })
	return func() {
		h.t.Helper()
		h.daemons = slices.DeleteFunc(h.daemons, func(d *testbed.Process) bool { return d == p })
		testbed.Must(h.t, syscall.Kill(-p.PID(), syscall.SIGINT))
		h.awaitOutput("! pgrep -a -u ada -x 'gust|java'", "^$")
	}
}
