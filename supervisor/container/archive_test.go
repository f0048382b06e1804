// SPDX-License-Identifier: Apache-2.0

package container

// Tests of making class-data archives: with scripts in place of a JVM, and once with the real one.

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

// makesArchives is a "java" that notes each call and makes what it is asked for.
const makesArchives = `echo "$1" >> "$(dirname "$0")/calls"
for a in "$@"; do case $a in -XX:SharedArchiveFile=*) f=${a#*=}; esac; done
[ "$1" = -Xshare:dump ] && echo archive > "$f"
[ -s "$f" ]`

// storm makes a home with two jars for the site.
func (s *site) storm(t *testing.T) {
	t.Helper()
	s.host.StormHome = t.TempDir()
	lib := filepath.Join(s.host.StormHome, "lib-worker")
	testbed.Must(t, os.Mkdir(lib, 0o755))
	for _, name := range []string{"b.jar", "a.jar"} {
		testbed.Must(t, os.WriteFile(filepath.Join(lib, name), nil, 0o600))
	}
}

func (s *site) spec(t *testing.T) archiveSpec {
	t.Helper()
	spec, err := newArchiveSpec(s.host, nil)
	testbed.Must(t, err)
	return spec
}

func (s *site) calls(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(s.host.JavaHome, "bin", "calls"))
	if os.IsNotExist(err) {
		return nil
	}
	testbed.Must(t, err)
	return strings.Fields(string(text))
}

func classData(c *Config) { c.ClassData = true }

func TestArchiveIsMadeOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, makesArchives, classData)
	s.storm(t)
	if a := s.archives.find(Command{Host: s.host}); a != nil {
		t.Fatalf("found %+v before anything was made", a)
	}
	// Leftovers of a crash and old archives go when a new one is made.
	dir := s.archives.dir()
	testbed.Must(t, os.Mkdir(filepath.Join(dir, localstate.TempPrefix+"x"), 0o755))
	for age := range keepArchives + 2 {
		old := filepath.Join(dir, fmt.Sprintf("%d.jsa", age))
		testbed.Must(t, os.WriteFile(old, nil, 0o600))
		testbed.Must(t, os.Chtimes(old, time.Time{}, time.Now().Add(-time.Duration(age+1)*time.Hour)))
	}
	// A supervisor with a local directory of its own shares it.
	second := newSite(t, makesArchives, classData, func(c *Config) { c.CacheDir = s.cfg.CacheDir })
	second.host = s.host
	second.archives.find(Command{Host: s.host})
	s.run(t)
	second.run(t)
	var found *Archive
	often.Until(t, "an archive", func() bool { found = s.archives.find(Command{Host: s.host}); return found != nil })
	lib := filepath.Join(s.host.StormHome, "lib-worker")
	if len(found.Jars) != 2 || found.Jars[0] != filepath.Join(lib, "a.jar") || content(t, found.File) != "archive\n" {
		t.Errorf("found %+v", found)
	}
	testbed.Must(t, second.archives.provide(t.Context(), second.spec(t))) // waits for whoever still works
	if calls := s.calls(t); len(calls) != 2 {
		t.Errorf("java was called with %v", calls)
	}
	if other := second.archives.find(Command{Host: second.host}); other == nil || other.File != found.File {
		t.Errorf("the second supervisor found %+v, want %s", other, found.File)
	}
	entries, err := os.ReadDir(dir)
	if err != nil || len(entries) != keepArchives+2 || exists(filepath.Join(dir, fmt.Sprintf("%d.jsa", keepArchives))) {
		t.Errorf("%d files, %v: want lock, the %d youngest old archives and the new one", len(entries), err, keepArchives)
	}
	// A jar that changed makes another archive necessary.
	testbed.Must(t, os.WriteFile(filepath.Join(lib, "a.jar"), []byte("changed"), 0o600))
	if a := s.archives.find(Command{Host: s.host}); a != nil {
		t.Errorf("found %+v for other jars", a)
	}
}

// TestArchiveIsUsedAgain checks that an archive in use is kept longest.
func TestArchiveIsUsedAgain(t *testing.T) {
	t.Parallel()
	s := newSite(t, makesArchives, classData)
	s.storm(t)
	spec := s.spec(t)
	testbed.Must(t, s.archives.provide(t.Context(), spec))
	old := time.Now().Add(-time.Hour)
	testbed.Must(t, os.Chtimes(s.archives.file(spec), old, old))
	if s.archives.find(Command{Host: s.host}) == nil {
		t.Fatal("no archive")
	}
	if info, err := os.Stat(s.archives.file(spec)); err != nil || !info.ModTime().After(old) {
		t.Errorf("not marked as used: %v, %v", info, err)
	}
}

// TestArchiveDirectory says which cache directories are used. Everything else ends in the supervisor's own directory.
func TestArchiveDirectory(t *testing.T) {
	t.Parallel()
	type folder struct {
		path string
		mode os.FileMode
	}
	sticky := 0o777 | os.ModeSticky
	for name, test := range map[string]struct {
		dirs  []folder
		link  string // to the last of them
		cache string
		owner int
		used  bool
	}{
		"New":          {cache: "not/yet", used: true},
		"Private":      {dirs: []folder{{"c", 0o700}}, cache: "c", used: true},
		"Link":         {dirs: []folder{{"c", 0o755}}, link: "l", cache: "l", used: true},
		"BelowSticky":  {dirs: []folder{{"t", sticky}, {"t/c", 0o755}}, cache: "t/c", used: true},
		"Sticky":       {dirs: []folder{{"t", sticky}}, cache: "t"},
		"Open":         {dirs: []folder{{"c", 0o775}}, cache: "c"},
		"BelowOpen":    {dirs: []folder{{"o", 0o777}, {"o/c", 0o755}}, cache: "o/c"},
		"LinkInOpen":   {dirs: []folder{{"o", 0o777}, {"c", 0o755}}, link: "o/l", cache: "o/l", used: true}, // others can change the link
		"LinkToOpen":   {dirs: []folder{{"o", 0o777}}, link: "l", cache: "l"},
		"AnotherUsers": {dirs: []folder{{"c", 0o755}}, cache: "c", owner: 12345}, // giving it away takes root
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			last := ""
			for _, f := range test.dirs {
				last = filepath.Join(dir, f.path)
				testbed.Must(t, os.Mkdir(last, 0o750))
				testbed.Must(t, os.Chmod(last, f.mode)) // whatever the umask
			}
			if test.link != "" {
				testbed.Must(t, os.Symlink(last, filepath.Join(dir, test.link)))
			}
			if test.owner != 0 {
				testbed.NeedRoot(t, "to give files to another user")
				testbed.Must(t, os.Chown(last, test.owner, test.owner))
			}
			cache := filepath.Join(dir, test.cache)
			s := newSite(t, "", classData, func(c *Config) { c.CacheDir = cache })
			want := s.layout.ClassData()
			if test.used {
				want = filepath.Join(dir, "not/yet", "gust", "class-data")
				if last != "" {
					want = filepath.Join(last, "gust", "class-data") // where links lead now
				}
			}
			if got := s.archives.dir(); got != want {
				t.Errorf("archives lie in %s, want %s", got, want)
			}
		})
	}
	for _, cache := range []string{"", "/proc/self", "/dev/null"} { // none, and where nothing can be made
		s := newSite(t, "", classData, func(c *Config) { c.CacheDir = cache })
		if got := s.archives.dir(); got != s.layout.ClassData() {
			t.Errorf("archives lie in %s with the cache folder %q", got, cache)
		}
	}
}

func TestArchiveFailureIsRemembered(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"Dump":   makesArchives + ` && echo "no such option" && exit 1`,
		"Verify": makesArchives + ` && [ "$1" = -Xshare:dump ]`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, script, classData)
			s.storm(t)
			s.run(t)
			s.archives.find(Command{Host: s.host})
			spec := s.spec(t)
			often.Until(t, "the failure", func() bool { return exists(s.archives.failed(spec)) })
			calls := len(s.calls(t))
			testbed.Must(t, s.archives.provide(t.Context(), spec))
			if a := s.archives.find(Command{Host: s.host}); a != nil || len(s.archives.wanted) != 0 {
				t.Errorf("found %+v, or asked for it again", a)
			}
			if len(s.calls(t)) != calls {
				t.Errorf("tried again: %v", s.calls(t))
			}
			if text := content(t, s.archives.failed(spec)); !strings.Contains(text, "exit status 1") {
				t.Errorf("remembered %q", text)
			}
			// The failure expires, because a full disk may have caused it.
			testbed.Must(t, os.Chtimes(s.archives.failed(spec), time.Time{}, time.Now().Add(-archiveRetry)))
			s.archives.find(Command{Host: s.host})
			often.Until(t, "another try", func() bool { return len(s.calls(t)) > calls })
		})
	}
}

// A JVM that crashes over an archive is asked again, but not for ever.
func TestArchiveCrash(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct{ crashes, calls string }{
		"Once":   {crashes: "1", calls: "-Xshare:dump -Xshare:dump -Xshare:on"},
		"Always": {crashes: "1000", calls: "-Xshare:dump -Xshare:dump -Xshare:dump"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			crash := `[ "$(wc -l < "$(dirname "$0")/calls")" -le ` + tc.crashes + " ] && kill -SEGV $$\n"
			s := newSite(t, strings.Replace(makesArchives, "\n", "\n"+crash, 1), classData)
			s.storm(t)
			spec := s.spec(t)
			err := s.archives.provide(t.Context(), spec)
			if made := exists(s.archives.file(spec)); made != (err == nil) || made == exists(s.archives.failed(spec)) || made != (name == "Once") {
				t.Errorf("archive made: %t, %v", made, err)
			}
			if calls := strings.Join(s.calls(t), " "); calls != tc.calls {
				t.Errorf("java was called with %s", calls)
			}
		})
	}
}

func TestArchiveInterrupted(t *testing.T) {
	t.Parallel()
	s := newSite(t, `echo > "$(dirname "$0")/calls"; exec sleep 1000`, classData)
	s.storm(t)
	stop := s.run(t)
	s.archives.find(Command{Host: s.host})
	often.Until(t, "java", func() bool { return exists(filepath.Join(s.host.JavaHome, "bin", "calls")) })
	stop()
	spec := s.spec(t)
	if exists(s.archives.failed(spec)) || exists(s.archives.file(spec)) {
		t.Error("a stop was taken for a failure of the JVM")
	}
}

func TestArchiveIsNotPossible(t *testing.T) {
	t.Parallel()
	s := newSite(t, makesArchives, classData)
	if a := s.archives.find(Command{Host: s.host}); a != nil || len(s.archives.wanted) != 0 {
		t.Error("an archive of no jars is wanted")
	}
	s.host.JavaHome = "/none"
	if a := s.archives.find(Command{Host: s.host}); a != nil || len(s.archives.wanted) != 0 {
		t.Error("an archive of no JDK is wanted")
	}
}

// stormHome finds the Storm home of the reference version.
func stormHome(t *testing.T) string {
	t.Helper()
	testbed.NeedJava(t)
	return testbed.Need(t, testbed.Home)
}

// TestArchiveOfStorm makes a real archive and has a JVM take Storm's classes from it, with more behind it on the class path.
func TestArchiveOfStorm(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	expectSharedClasses(t, "")
}

// expectSharedClasses does that for a worker with further JVM options, and expects none of Java's warnings about the libraries.
func expectSharedClasses(t *testing.T, options string) {
	t.Helper()
	s := newSite(t, "", classData)
	s.host.StormHome, s.host.JavaHome = stormHome(t), os.Getenv("JAVA_HOME")
	runtime, err := stormhome.FindJava(t.Context(), "")
	testbed.Must(t, err)
	cmd := s.command()
	cmd.Host.JavaVersions = map[string]int{"": runtime.Major}
	cmd.Topology.Conf = config.Conf{config.TopologyWorkerChildopts: options}
	s.archives.find(cmd)
	spec := <-s.archives.wanted
	testbed.Must(t, s.archives.provide(t.Context(), spec))
	cmd.Archive = s.archives.find(cmd)
	if cmd.Archive == nil {
		t.Fatal("no archive was made")
	}
	args := build(t, cmd).Args
	loads := filepath.Join(t.TempDir(), "loads")
	// Without its arguments the worker's main ends at once.
	i := 0
	for args[i] != "org.apache.storm.daemon.worker.Worker" {
		i++
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	java := exec.CommandContext(ctx, spec.java, append([]string{"-Xlog:class+load:file=" + loads}, args[:i+1]...)...)
	if out, _ := java.CombinedOutput(); regexp.MustCompile(`Unsafe|native-access|\[cds\]`).Match(out) { // The worker fails without its arguments.
		t.Errorf("Java warns:\n%s", out)
	}
	shared, others := 0, 0
	for line := range strings.Lines(content(t, loads)) {
		_, class, _ := strings.Cut(line, " org.apache.")
		if strings.Contains(class, "source: shared objects file") {
			shared++
		} else if strings.Contains(class, "source: file:") {
			others++
		}
	}
	if shared < 100 || shared < 10*others {
		t.Errorf("%d of Storm's classes come from the archive and %d do not", shared, others)
	}
}

func TestObjectLayout(t *testing.T) {
	t.Parallel()
	const wide = "-XX:-UseCompressedOops"
	for options, want := range map[string][]string{
		"-Xmx768m -XX:+UseSerialGC":    nil,
		"-Xmx768m -Xmx40G":             {wide},
		"-Xmx40g -XX:MaxHeapSize=31g":  nil,
		"-Xmx34359738368":              {wide},
		"-XX:+UseZGC":                  {"-XX:-UseG1GC", "-XX:+UseZGC"},
		"-XX:+UseZGC -XX:-UseZGC":      nil,
		"-XX:+UseCompactObjectHeaders": {"-XX:+UnlockExperimentalVMOptions", "-XX:+UseCompactObjectHeaders"},
	} {
		if got := objectLayout(strings.Fields(options)); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", options, got, want)
		}
	}
}
