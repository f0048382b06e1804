// SPDX-License-Identifier: Apache-2.0

package supervisor

// Tests of the takeover of directories that Storm's supervisor and its worker-launcher have left.

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

// stormsDisk is what the service account daemon has left, with a worker of news. The directory secret is root's.
const stormsDisk = `umask 022
mkdir -p bin secret logs/artifacts/t/6700 local/workers/w local/supervisor/localstate
mkdir -p local/supervisor/stormdist/t/resources/sub local/supervisor/stormdist/t/shared_by_topology
mkdir -p local/supervisor/usercache/news/filecache/files
t=local/supervisor/stormdist/t cache=local/supervisor/usercache/news/filecache
touch bin/worker-launcher secret/key $t/stormconf.ser $t/resources/sub/file $cache/files/blob.1
ln -s blob.1 $cache/files/blob.current
chmod 600 secret/key
chown -hR daemon:daemon local logs
chown -hR news $t $cache local/workers/w logs/artifacts/t/6700
chmod -R u-w,g+w,o= $t $cache
chmod 2770 $t/shared_by_topology
chgrp daemon bin/worker-launcher
chmod 6550 bin/worker-launcher
`

func leftByStorm(t *testing.T, more string) (Config, string) {
	t.Helper()
	testbed.NeedRoot(t, "to give files to another user")
	dir := testbed.OpenDir(t)
	script := exec.CommandContext(t.Context(), "sh", "-ec", stormsDisk+more)
	script.Dir = dir
	if out, err := script.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	cfg := Config{Users: osuser.Users{}, StormHome: dir, Layout: localstate.Layout{Local: dir + "/local", Artifacts: dir + "/logs/artifacts"}}
	for _, name := range []string{"news", "mail"} {
		var err error
		if cfg.Users[name], err = osuser.Lookup(name); err != nil {
			t.Fatal(err)
		}
	}
	return cfg, dir
}

func TestTakeOverStormsDirectories(t *testing.T) {
	t.Parallel()
	cfg, dir := leftByStorm(t, `ln -s $PWD/secret $cache/archives; ln -s $PWD/secret/key $t/stormjar.jar; ln -s $PWD/secret $t/resources/link
		ln secret/key $t/resources/hard; mkfifo $t/stormcode.ser; chmod 777 $t/resources/sub`)
	if err := errors.Join(cfg.reclaim(), cfg.reclaim(), cfg.shareDirs()); err != nil { // the second is that after a crash
		t.Fatal(err)
	}
	topology, files := cfg.Layout.Topology("t"), cfg.Layout.UserFiles("news")
	open := func(user, path string, flag int) error {
		return cfg.Users[user].Do(func() error {
			f, err := os.OpenFile(path, flag, 0o600)
			if err != nil {
				return err
			}
			return f.Close()
		})
	}
	for _, path := range []string{topology + "/stormconf.ser", topology + "/resources/sub/file", files + "/blob.current"} {
		if err := open("news", path, os.O_RDONLY); err != nil {
			t.Errorf("the owner cannot read: %v", err)
		}
		for what, err := range map[string]error{
			"another user reads":         open("mail", path, os.O_RDONLY),
			"the owner creates a file":   open("news", filepath.Dir(path)+"/new", os.O_CREATE),
			"the owner changes the mode": cfg.Users["news"].Do(func() error { return os.Chmod(path, 0o600) }),
		} {
			if !errors.Is(err, fs.ErrPermission) {
				t.Errorf("%s: %s: %v", path, what, err)
			}
		}
	}
	if err := open("news", topology+"/shared_by_topology/new", os.O_CREATE); err != nil {
		t.Errorf("workers cannot share files: %v", err)
	}
	for _, path := range []string{cfg.Layout.UserArchives("news"), topology + "/stormjar.jar", topology + "/stormcode.ser", topology + "/resources/hard"} {
		if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s was kept: %v", path, err)
		}
	}
	if err := open("news", dir+"/secret/key", os.O_RDONLY); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a link has opened a file of root: %v", err)
	}
}

func TestTakeOverIsRefused(t *testing.T) {
	t.Parallel()
	for change, want := range map[string]string{
		"rm bin/worker-launcher":                                         "belongs to user 1, not to root",
		"chmod u-s bin/worker-launcher":                                  "belongs to user 1, not to root",
		"chown news local":                                               "/local belongs to user 9",
		"chgrp news logs; chmod g+w logs":                                "may write into",
		"chown lp local/workers/w":                                       "belongs to user 7, who is not in gust.supervisor.worker.users",
		"chgrp mail bin/worker-launcher; chmod 6550 bin/worker-launcher": "user mail of gust.supervisor.worker.users may run",
	} {
		cfg, _ := leftByStorm(t, change)
		if err := cfg.reclaim(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("after %q the error does not say %q: %v", change, want, err)
		}
		info, err := os.Stat(cfg.Layout.Topology("t"))
		if err != nil {
			t.Fatal(err)
		}
		if _, owner := cfg.Users.Owner(info); owner != cfg.Users["news"] {
			t.Errorf("after %q the topology's directory has changed its owner", change)
		}
	}
}
