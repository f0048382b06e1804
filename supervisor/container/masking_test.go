// SPDX-License-Identifier: Apache-2.0

package container

// This file tests that Storm masks passwords when it runs with a worker's class path, and that a worker's files are private.

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAJavaWorkerLogsNoPassword(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	s := newSite(t, "exit 9")
	cmd := s.command()
	cmd.Host.StormHome = testbed.Need(t, testbed.Home)
	testbed.NeedProgram(t, "javac", "make setup")
	cmd.Host.Conf[config.StormMessagingNettyTlsKeystorePassword] = "sesame"
	testbed.Must(t, os.Mkdir(cmd.Host.ConfDir, 0o700), os.WriteFile(filepath.Join(cmd.Host.ConfDir, stormYAML), []byte("added.later.token: sesame"), 0o600))
	cmd.Topology.Conf = config.Conf{
		"db.password": "sesame", "a, b+c%.apiKey": int64(1), "db.url": "jdbc:x://ann:sesame@host", "db.user": "ann",
		config.TopologyEnvironment: map[string]any{"AWS_SECRET_ACCESS_KEY": "sesame"}, config.GustTopologySiteConf: map[string]any{},
	}
	_, invocation, _, err := s.resolve(&cmd)
	testbed.Must(t, err)
	keys := append(cmd.Topology.Conf.Keys(), config.StormMessagingNettyTlsKeystorePassword, "added.later.token")
	masking := slices.DeleteFunc(slices.Clone(invocation.Args), func(arg string) bool { return !strings.HasPrefix(arg, "-Dgust.masked.") })
	for _, first := range []string{"validation", "masking"} {
		args := []string{"-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", invocation.Args[slices.Index(invocation.Args, "-cp")+1], "testdata/LogConf.java", first}
		out, err := exec.CommandContext(t.Context(), "java", slices.Concat(masking, args, keys)...).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		for _, key := range keys {
			if strings.Contains(string(out), key+"="+config.Redacted) == (key == "db.user") {
				t.Errorf("with %s first, %s is wrong in %s", first, key, out)
			}
		}
	}
}

func TestOnlyItsAccountCanReadAWorkersFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t, "exec sleep 600")
	cmd := s.command()
	artifacts := s.layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)
	testbed.Must(t, os.MkdirAll(artifacts, 0o777), os.Chmod(artifacts, 0o777))
	s.launch(t, cmd)
	for path, want := range map[string]fs.FileMode{
		artifacts: 0o700, s.layout.Worker(cmd.WorkerID): 0o700,
		filepath.Join(artifacts, logName): 0o600, filepath.Join(artifacts, outputName): 0o600, filepath.Join(artifacts, errorName): 0o600,
	} {
		info, err := os.Stat(path)
		testbed.Must(t, err)
		if info.Mode().Perm() != want {
			t.Errorf("%s has the mode %v, want %v", path, info.Mode(), want)
		}
	}
}
