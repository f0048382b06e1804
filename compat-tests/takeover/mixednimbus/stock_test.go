// SPDX-License-Identifier: Apache-2.0

//go:build live

package mixednimbus_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// stock is Apache Storm's Nimbus on the cluster state of a site.
type stock struct {
	dir     string
	port    int
	process *testbed.Process
}

func newStock(t *testing.T, site *nimbustest.Site) *stock {
	t.Helper()
	ports, err := testbed.Ports(1)
	testbed.Must(t, err)
	s := &stock{dir: t.TempDir(), port: ports[0]}
	// Storm tells Nimbuses apart by their hosts.
	conf := fmt.Sprintf("storm.local.hostname: localhost\nstorm.local.dir: %q\nnimbus.thrift.port: %d\nstorm.zookeeper.servers: [%s]\n"+
		"storm.zookeeper.port: %d\n", s.dir, s.port, nimbustest.Host, site.Conf.Int(config.StormZookeeperPort, 0))
	testbed.Must(t, os.WriteFile(filepath.Join(s.dir, "storm.yaml"), []byte(conf), 0o600))
	return s
}

// start starts the Nimbus and returns a client once it knows a leader.
func (s *stock) start(t *testing.T) *storm.NimbusClient {
	t.Helper()
	home := testbed.Need(t, testbed.Stock)
	process, err := testbed.Start(testbed.Command{Name: "Storm's Nimbus", Log: filepath.Join(s.dir, "out"), Dir: s.dir, Argv: []string{
		"java", "-Xmx200m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dstorm.home=" + home, "-Dstorm.log.dir=" + s.dir,
		"-Dlogfile.name=nimbus.log", "-Dlog4j.configurationFile=" + filepath.Join(home, "log4j2", "cluster.xml"),
		"-cp", filepath.Join(home, "lib", "*") + ":" + s.dir, "org.apache.storm.daemon.nimbus.Nimbus",
	}})
	testbed.Must(t, err)
	s.process = process
	t.Cleanup(func() {
		if process.Kill(); t.Failed() {
			t.Log(testbed.Tail(filepath.Join(s.dir, "nimbus.log")))
		}
	})
	var conn *rpc.Client
	nimbustest.Until(t, "Storm's Nimbus listens", func() bool {
		testbed.Must(t, process.Ended())
		conn, err = rpc.Dial(t.Context(), fmt.Sprint("127.0.0.1:", s.port), rpc.ClientConfig{CallTimeout: nimbustest.Limit})
		if err != nil {
			return false
		}
		if _, err = storm.NewNimbusClient(conn).GetLeader(t.Context()); err != nil { // Storm first opens the port only to test it.
			_ = conn.Close()
		}
		return err == nil
	})
	t.Cleanup(func() { _ = conn.Close() })
	return storm.NewNimbusClient(conn)
}

// awaitFile waits until a Nimbus has a blob with this content on its disk, or has none if content is "". It does not ask that
// Nimbus, because a question makes Storm's fetch the blob.
func awaitFile(t *testing.T, localDir, key, content string) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprintf("%s has %q as %s", localDir, content, key), func() bool {
		found, _ := filepath.Glob(filepath.Join(localDir, "blobs", "*", "data_"+key, "data"))
		if len(found) == 0 {
			return content == ""
		}
		data, _ := os.ReadFile(found[0])
		return content != "" && string(data) == content
	})
}

// awaitRegistered waits until the cluster state lists two replicas of each blob.
func awaitRegistered(t *testing.T, leader *storm.NimbusClient, keys ...string) {
	t.Helper()
	for _, key := range keys {
		nimbustest.Until(t, "both replicas of "+key+" are registered", func() bool {
			n, err := leader.GetBlobReplication(t.Context(), key)
			return err == nil && n == 2
		})
	}
}

// upload creates or updates a blob with the calls of Storm's client.
func upload(t *testing.T, c *storm.NimbusClient, key, content string) {
	t.Helper()
	ctx := t.Context()
	session, err := c.BeginUpdateBlob(ctx, key)
	if _, fresh := errors.AsType[*storm.KeyNotFoundException](err); fresh {
		session, err = c.BeginCreateBlob(ctx, key, &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}})
	}
	testbed.Must(t, err)
	testbed.Must(t, errors.Join(c.UploadBlobChunk(ctx, session, []byte(content)), c.FinishBlobUpload(ctx, session), c.CreateStateInZookeeper(ctx, key)))
}

// lead submits a topology that needs two replicas, and creates, updates and deletes blobs, which must all reach the standby.
func lead(t *testing.T, leader *storm.NimbusClient, standbyDir, name string) (id string) {
	t.Helper()
	conf := config.Conf{config.TopologyMinReplicationCount: int64(2), config.TopologyMaxReplicationWaitTimeSec: int64(-1), "by": name}
	id = nimbustest.Submit(t, leader, name, conf, nimbustest.WordCount(1, 1, 1))
	for _, content := range []string{name + " first", name + " second"} {
		upload(t, leader, "words", content)
		awaitFile(t, standbyDir, "words", content)
		awaitRegistered(t, leader, "words")
	}
	upload(t, leader, "brief", name)
	awaitFile(t, standbyDir, "brief", name)
	testbed.Must(t, leader.DeleteBlob(t.Context(), "brief"))
	awaitFile(t, standbyDir, "brief", "")
	return id
}

// awaitLeading waits until a Nimbus leads and can read the code of these topologies.
func awaitLeading(t *testing.T, c *storm.NimbusClient, ids ...string) {
	t.Helper()
	for _, id := range ids {
		nimbustest.Until(t, "the new leader has "+id, func() bool {
			_, leads := c.BeginFileUpload(t.Context())
			_, code := c.GetTopology(t.Context(), id)
			conf, err := c.GetTopologyConf(t.Context(), id)
			return errors.Join(leads, code, err) == nil && strings.Contains(conf, `"by"`)
		})
	}
}

func TestStormAndGustShareAnElection(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	testbed.NeedJava(t)
	testbed.JVMs(t, testbed.JVMBudget)
	conf := config.Conf{config.NimbusSeeds: []any{nimbustest.Host, "localhost"}, config.NimbusCodeSyncFreqSecs: int64(2)}
	gust := nimbustest.Start(t, nimbustest.Options{Conf: conf})
	other := newStock(t, gust)
	client := other.start(t)
	if leader, err := client.GetLeader(t.Context()); err != nil || int(leader.Port) != gust.Port() {
		t.Fatalf("Storm's standby names %v, %v", leader, err)
	}
	first := lead(t, gust.Client(t), other.dir, "from-gust")

	gust.StopNimbus()
	awaitLeading(t, client, first)
	gust.RejoinNimbus(t, nil)
	second := lead(t, client, gust.Conf.String(config.StormLocalDir, ""), "from-storm")
	version := func(c *storm.NimbusClient) int64 {
		meta, err := c.GetBlobMeta(t.Context(), first+"-stormconf.ser")
		if err != nil {
			return 0
		}
		return meta.Version
	}
	before, standby := version(client), gust.Client(t)
	testbed.Must(t, client.Rebalance(t.Context(), "from-gust", &storm.RebalanceOptions{WaitSecs: new(int32), TopologyConfOverrides: new(`{"colour":"green"}`)}))
	nimbustest.Until(t, "gust has the conf that Storm has rewritten", func() bool {
		now := version(client)
		return now != 0 && now != before && now == version(standby)
	})

	other.process.Kill()
	awaitLeading(t, gust.Client(t), first, second) // after the expiry of its session
	client = other.start(t)
	// A new blob would start a second synchronization beside the one at start-up. Storm's Nimbus halts if registering a blob fails.
	awaitRegistered(t, gust.Client(t), "words")
	for _, id := range []string{first, second} {
		awaitRegistered(t, gust.Client(t), id+"-stormjar.jar", id+"-stormcode.ser", id+"-stormconf.ser")
	}
	lead(t, gust.Client(t), other.dir, "from-gust-again")
	gust.StopNimbus()
	awaitLeading(t, client, first, second)
}
