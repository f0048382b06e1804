// SPDX-License-Identifier: Apache-2.0

// This file has a release run the members of an ensemble, and store a znode in them.

package upgrade

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	ensemblePort = firstPort + 900
	storedZnode  = "/stored"
)

// memberHosts are fixed, because a member refuses another list than the one with which it has got its data.
var memberHosts = []string{"127.0.11.1", "127.0.11.2", "127.0.11.3"}

// recordEnsemble leaves three crashed members.
func recordEnsemble(t *testing.T, dir, binary string) {
	t.Helper()
	startMembers(t, dir, binary, memberHosts...)
	_, err := connectToMember(t, memberHosts[0]).Create(storedZnode, nil, 0, zk.WorldACL(zk.PermAll))
	testbed.Must(t, err)
	for _, host := range memberHosts {
		expectStoredZnode(t, host)
	}
}

// startMembers starts members, which are killed when the test ends.
func startMembers(t *testing.T, dir, binary string, hosts ...string) {
	t.Helper()
	testbed.NeedJava(t)
	jars := testbed.NeedPart(t, "build/apache-zookeeper", "make zookeeper")
	testbed.JVMs(t, len(hosts))
	servers, err := json.Marshal(memberHosts)
	testbed.Must(t, err)
	for _, host := range hosts {
		local := filepath.Join(dir, "ensemble", host)
		testbed.Must(t, os.MkdirAll(local, 0o700))
		member, err := testbed.Start(testbed.Command{
			Name: host, Log: local + ".log", Env: []string{"GUST_ZOOKEEPER=" + jars, "STORM_CONF_DIR=" + local},
			Argv: []string{
				binary, "zookeeper", "--bind", host, "--conf=storm.zookeeper.servers=" + string(servers), "-c", "storm.local.dir=" + local,
				"-c", "storm.log.dir=" + local, "-c", fmt.Sprint("storm.zookeeper.port=", ensemblePort), "-c", "gust.metrics.zookeeper.port=-1",
			},
		})
		testbed.Must(t, err)
		t.Cleanup(func() {
			member.Kill()
			if t.Failed() {
				t.Log(host, testbed.Tail(member.Log))
			}
		})
	}
}

// connectToMember returns once the member serves.
func connectToMember(t *testing.T, host string) *zk.Conn {
	t.Helper()
	conn, _, err := zk.Connect([]string{fmt.Sprint(host, ":", ensemblePort)}, 40*time.Second, zk.WithLogger(zap.NewStdLog(zap.NewNop())))
	testbed.Must(t, err)
	t.Cleanup(conn.Close)
	await(t, "a session with "+host, func() (bool, error) { return conn.State() == zk.StateHasSession, nil })
	return conn
}

func expectStoredZnode(t *testing.T, host string) {
	t.Helper()
	if _, _, err := connectToMember(t, host).Get(storedZnode); err != nil {
		t.Errorf("read %s from %s: %v", storedZnode, host, err)
	}
}
