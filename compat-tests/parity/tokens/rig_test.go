// SPDX-License-Identifier: Apache-2.0

package tokens

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	authPackage    = "org.apache.storm.security.auth."
	patience       = 3 * time.Minute
	zooKeeperLogin = "daemons:sesame"
)

// rig is a cluster of separate processes with one conf, whose ZooKeeper has ACLs.
type rig struct {
	t           *testing.T
	dir, binary string
	conf        config.Conf
	env         []string
	daemons     []*testbed.Process
}

func newRig(t *testing.T, more config.Conf) *rig {
	t.Helper()
	gustcluster.Need(t, 2)
	r := &rig{t: t, dir: t.TempDir()}
	home := testbed.Need(t, testbed.Stock)
	r.binary = testbed.Gust(t)
	conf := config.Conf{
		config.StormLocalHostname: "localhost", config.NimbusSeeds: []any{"localhost"}, config.DrpcServers: []any{"localhost"},
		config.StormZookeeperServers: []any{"localhost"}, config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: zooKeeperLogin,
		config.StormLocalDir: filepath.Join(r.dir, "local"), config.StormLogDir: filepath.Join(r.dir, "logs"),
		config.SupervisorSlotsPorts: []any{int64(testbed.Port(t)), int64(testbed.Port(t))}, config.GustWorkerCdsEnabled: false,
		config.WorkerChildopts: "-Xmx96m -XX:+UseSerialGC -XX:TieredStopAtLevel=1",
	}
	for _, key := range []string{
		config.StormZookeeperPort, config.NimbusThriftPort, config.SupervisorThriftPort, config.GustStatePeersPort, config.DrpcPort,
		config.DrpcInvocationsPort, config.DrpcHttpPort, config.UiPort, config.LogviewerPort,
	} {
		conf[key] = int64(testbed.Port(t))
	}
	if conf = config.Merge(conf, more); conf.Has(config.NimbusThriftTlsServerOnly) {
		conf[config.NimbusThriftTlsPort] = int64(testbed.Port(t))
	}
	text, err := conf.JSON()
	testbed.Must(t, err)
	r.write("conf/storm.yaml", string(text))
	r.conf, _, err = config.Load(config.Options{Overrides: conf})
	testbed.Must(t, err)
	r.env = []string{"STORM_HOME=" + home, "STORM_CONF_DIR=" + filepath.Join(r.dir, "conf")}
	t.Cleanup(func() {
		for _, d := range r.daemons {
			if d.Kill(); t.Failed() {
				t.Logf("%s:\n%s", d.Name, testbed.Tail(d.Log))
			}
		}
		testbed.Must(t, testbed.Sweep(r.dir))
	})
	return r
}

func (r *rig) write(name, text string) (path string) {
	r.t.Helper()
	path = filepath.Join(r.dir, name)
	testbed.Must(r.t, os.MkdirAll(filepath.Dir(path), 0o700))
	testbed.Must(r.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (r *rig) addr(portKey string) string { return fmt.Sprint("localhost:", r.conf.Int(portKey, 0)) }

// start starts a daemon, and waits until it has opened a port.
func (r *rig) start(name, portKey string, args ...string) *testbed.Process {
	r.t.Helper()
	d, err := testbed.Start(testbed.Command{
		Name: name, Log: filepath.Join(r.dir, name+".out"), Env: r.env, Argv: append([]string{r.binary, name}, args...),
	})
	testbed.Must(r.t, err)
	r.daemons = append(r.daemons, d)
	r.await(name+" to listen", func() bool {
		testbed.Must(r.t, d.Ended())
		conn, err := (&net.Dialer{}).DialContext(r.t.Context(), "tcp", r.addr(portKey))
		return err == nil && conn.Close() == nil
	})
	return d
}

func (r *rig) startZooKeeper() *cluster.State {
	r.t.Helper()
	r.start("zookeeper", config.StormZookeeperPort, "--dir", filepath.Join(r.dir, "zookeeper"))
	state, err := cluster.Connect(r.t.Context(), cluster.ConfigFrom(r.conf), zap.NewNop())
	testbed.Must(r.t, err)
	r.t.Cleanup(state.Close)
	return state
}

// try runs a command of gust.
func (r *rig) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(r.t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, r.binary, args...)
	cmd.Env = append(os.Environ(), r.env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("gust %v: %w\n%s", args, err, out)
	}
	return string(out), err
}

func (r *rig) run(args ...string) string {
	r.t.Helper()
	out, err := r.try(args...)
	testbed.Must(r.t, err)
	return out
}

func (r *rig) await(what string, holds func() bool) {
	r.t.Helper()
	testbed.Poll{Limit: patience}.Until(r.t, what, holds)
}
