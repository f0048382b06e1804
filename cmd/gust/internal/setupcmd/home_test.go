// SPDX-License-Identifier: Apache-2.0

package setupcmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestFoundHomeDoesNotMoveData covers the daemon that ran without a home, or with another version, before one was found.
func TestFoundHomeDoesNotMoveData(t *testing.T) {
	for name, test := range map[string]struct {
		origin     stormhome.Origin
		used, want string
	}{
		"NamedHomeAsInStorm":  {stormhome.Named, "work", "home"},
		"ApacheInstallation":  {stormhome.OnPath, "home", "work"},
		"AroundTheBinary":     {stormhome.NearBinary, "", "work"},
		"UsersHome":           {stormhome.UserData, "", "work"},
		"BesideTheBinary":     {stormhome.BesideBinary, "", "home"},
		"RanBeforeItHadAHome": {stormhome.BesideBinary, "work", "work"},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			home := filepath.Join(root, "home")
			testbed.Must(t, os.Mkdir(home, 0o700), os.Mkdir(filepath.Join(root, "work"), 0o700), os.MkdirAll(filepath.Join(root, test.used, "storm-local", "blobs"), 0o700))
			t.Chdir(filepath.Join(root, "work"))
			t.Setenv("XDG_DATA_HOME", filepath.Join(root, "data"))
			conf, sources, err := config.Load(config.Options{})
			testbed.Must(t, err)
			conf[config.BlobstoreDir] = "blobstore"
			command.PlaceData(conf, sources, stormhome.Home{Dir: home, Origin: test.origin}, false)
			base := filepath.Join(root, test.want)
			if local, logs := config.LocalDir(conf, home), config.LogDir(conf, home); local != base+"/storm-local" || logs != base+"/logs" {
				t.Errorf("data in %s and logs in %s, want both in %s", local, logs, base)
			}
			if blobs := config.BlobRoot(conf, home); blobs != base+"/blobstore" {
				t.Errorf("blobs in %s, want them in %s", blobs, base)
			}
		})
	}
}
