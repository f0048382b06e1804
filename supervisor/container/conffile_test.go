// SPDX-License-Identifier: Apache-2.0

package container

// This file checks which conf file a Java worker is given.

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
)

func TestWorkersGetTheNamedConfFile(t *testing.T) {
	t.Parallel()
	const plain = "nimbus.thrift.port: 16627\nui.https.key.password: secret\n"
	for name, c := range map[string]struct {
		text, version      string
		otherUsers, copied bool
		port               int64
	}{
		"as it is":           {text: plain, version: "2.8.3", port: 16627},
		"for an older Storm": {text: plain + "# Gr\xfc\xdfe\n", version: "2.4.0", copied: true, port: 16627},
		"for other users":    {text: plain, version: "2.8.3", otherUsers: true, copied: true, port: 16627},
		"only comments":      {text: "# nothing\n", version: "2.8.3", copied: true},
		"in UTF-16":          {text: "\xff\xfe" + strings.Join(strings.Split(plain, ""), "\x00") + "\x00", version: "2.8.3", copied: true, port: 16627},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			file := filepath.Join(t.TempDir(), "gust.yaml")
			testbed.Must(t, os.WriteFile(file, []byte(c.text), 0o600))
			host := Host{
				StormVersion: c.version, StormConfFile: file, ConfDir: filepath.Join(t.TempDir(), "missing"), Intervals: map[string]int{config.TaskRefreshPollSecs: 1},
			}
			testbed.Must(t, useConfDirCopy(localstate.Layout{Local: t.TempDir()}, &host, c.otherUsers))
			text, err := os.ReadFile(host.StormConfFile)
			testbed.Must(t, err)
			conf, err := config.ParseYAML(text)
			testbed.Must(t, err)
			if (host.StormConfFile != file) != c.copied || isWide(text) || len(conf) == 0 || conf.Int(config.NimbusThriftPort, 0) != c.port ||
				c.otherUsers && strings.Contains(string(text), "secret") {
				t.Errorf("the worker reads %s:\n%s", host.StormConfFile, text)
			}
		})
	}
}
