// SPDX-License-Identifier: Apache-2.0

package container

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestStateProviderPrecedesExtlib(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*Command){
		"/storm/lib-worker/*:/state.jar:/storm/extlib/*:": func(*Command) {},
		"/a.jar:/b.jar:/state.jar:/storm/extlib/*:":       func(c *Command) { c.Archive = &Archive{File: "/x.jsa", Jars: []string{"/a.jar", "/b.jar"}} },
		"/state.jar:/old/*:/old/extlib/*:": func(c *Command) {
			c.Topology.Version = "2.4.0"
			c.Host.Conf = config.Conf{config.SupervisorWorkerVersionClasspathMap: map[string]any{"2.4.0": "/old/*:/old/extlib/*"}}
		},
	} {
		c := Command{Host: Host{StormHome: "/storm", StormVersion: "2.8.3"}, StateJar: "/state.jar"}
		change(&c)
		invocation, err := c.Build()
		if err != nil {
			t.Fatal(err)
		}
		if path := invocation.Args[slices.Index(invocation.Args, "-cp")+1]; !strings.HasPrefix(path, want) {
			t.Errorf("class path %s, want it to begin with %s", path, want)
		}
	}
}

func TestStateJarIsRestoredAndReadableByAll(t *testing.T) {
	t.Parallel()
	layout := localstate.Layout{Local: t.TempDir()}
	for _, harm := range []func(path string) error{
		func(path string) error { return os.Truncate(path, 100) },
		func(path string) error { return os.Chmod(path, 0o600) },
		func(path string) error { return os.Chmod(filepath.Dir(path), 0o700) },
		os.Remove,
	} {
		path, err := stateJar(layout)
		if err != nil || harm(path) != nil {
			t.Fatalf("prepare %s: %v", path, err)
		}
		if again, err := stateJar(layout); err != nil || again != path {
			t.Fatalf("second path %s, %v", again, err)
		}
		jar, _ := os.ReadFile(path)
		file, _ := os.Stat(path)
		dir, _ := os.Stat(filepath.Dir(path))
		if !bytes.Equal(jar, jars.State()) || file.Mode().Perm() != 0o644 || dir.Mode().Perm() != 0o755 {
			t.Errorf("%d bytes with mode %v in a directory with mode %v", len(jar), file.Mode(), dir.Mode())
		}
	}
}

func TestStateJarOfAFormerUserServesItsGroup(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to act as another user")
	const id = 2000
	user := &osuser.Account{Name: "next", UID: id, GID: id}
	layout := localstate.Layout{Local: testbed.OpenDir(t)}
	path, err := stateJar(layout)
	if err != nil {
		t.Fatal(err)
	}
	place := func() error {
		_, err := stateJar(layout)
		return err
	}
	if err := user.Do(place); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a directory that is not shared gives %v", err)
	}
	// The kubelet does this for a new fsGroup.
	for name, mode := range map[string]fs.FileMode{layout.Supervisor(): 0o775, filepath.Dir(path): 0o775, path: 0o664} {
		if err := errors.Join(os.Chown(name, -1, id), os.Chmod(name, mode)); err != nil {
			t.Fatal(err)
		}
	}
	if err := user.Do(place); err != nil {
		t.Error(err)
	}
}
