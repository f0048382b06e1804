// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the README's three commands, with all classes in a dependency and a blob beside it.

package federation

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestThreeSitesOnOneMachine(t *testing.T) {
	gustcluster.Need(t, 3)
	dir, out, ctx := t.TempDir(), books(t.TempDir()), t.Context()
	gust, err := testbed.Binary()
	jar, err2 := harness.Jar()
	home, err3 := testbed.Home()
	ports, err4 := testbed.Ports(4)
	var empty bytes.Buffer
	link, own := filepath.Join(dir, "storm"), filepath.Join(dir, "empty.jar")
	testbed.Must(t, err, err2, err3, err4, zip.NewWriter(&empty).Close(), os.WriteFile(own, empty.Bytes(), 0o600), os.Symlink(gust, link))
	argv := []string{gust, "dev", "--dir", filepath.Join(dir, "sites"), "--sites", "3", "-c", "topology.worker.childopts=-Xmx128m"}
	for i, key := range []string{"nimbus.thrift.port", "storm.zookeeper.port", "supervisor.thrift.port", "gust.federation.port"} {
		argv = append(argv, "-c", fmt.Sprint(key, "=", ports[i]))
	}
	env := []string{"STORM_HOME=" + home}
	dev, err := testbed.Start(testbed.Command{Name: "dev", Log: filepath.Join(dir, "dev.out"), Env: env, Argv: argv})
	testbed.Must(t, err)
	t.Cleanup(func() {
		if dev.Stop(); t.Failed() {
			t.Log(testbed.Tail(dev.Log))
		}
	})
	poll().Check(t, "gust ready", func() (bool, error) { return strings.Contains(dev.Output(), "gust ready"), dev.Ended() })
	in := func(site, program string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(ctx, program, args...)
		cmd.Env = append(append(os.Environ(), env...), "STORM_CONF_DIR="+filepath.Join(dir, "sites", site, "conf"))
		said, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %v: %s", args, err, said)
		}
		return string(said)
	}
	nimbus, err := leader.Dial(ctx, leader.Config{Seeds: []string{fmt.Sprint("localhost:", ports[0])}})
	testbed.Must(t, err)
	defer func() { testbed.Must(t, nimbus.Close()) }()
	reaches := func(session, content string) func() (bool, error) {
		testbed.Must(t, nimbus.UploadBlobChunk(ctx, session, []byte(content)), nimbus.FinishBlobUpload(ctx, session))
		return func() (bool, error) {
			links, err := filepath.Glob(filepath.Join(dir, "sites", "asia", "local", "workers", "*", "model"))
			if len(links) == 0 {
				return false, err
			}
			have, _ := os.ReadFile(links[0]) // its link may be in the making
			return string(have) == content, nil
		}
	}
	session, err := nimbus.BeginCreateBlob(ctx, "model", &storm.SettableBlobMeta{})
	testbed.Must(t, err)
	first := reaches(session, "first")

	in("eu", link, "jar", own, "org.gust.compat.WordCount", "words", string(out), "compat.rows=200000", "compat.pause.ms=5", "topology.message.timeout.secs=10",
		"--jars", jar, "-c", `gust.topology.sites={"*": ["eu", "us"], "count": "asia"}`, "-c", `topology.blobstore.map={"model": {}}`)
	out.acked(t)
	out.counted(t)
	poll().Check(t, "the blob in the folder of asia's worker", first)
	session, err = nimbus.BeginUpdateBlob(ctx, "model")
	testbed.Must(t, err)
	poll().Check(t, "its update", reaches(session, "second"))

	t.Log(in("eu", gust, "slide", "eu/words", "asia/count", "--to", "us"))
	out.acked(t)
	out.counted(t)
	for want, line := range map[string]string{
		"asia": "gust site ls", "count": "gust explain eu/words", "Comp-Errors": "storm get-errors eu/words", "sent": "storm set_log_level -l ROOT=WARN eu/words",
	} {
		words := strings.Fields(line)
		if said := in("us", map[string]string{"gust": gust, "storm": link}[words[0]], words[1:]...); !strings.Contains(said, want) {
			t.Errorf("%s: %s", line, said)
		}
	}
}
