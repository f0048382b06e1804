// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"errors"
	"fmt"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// behindProxy connects through a proxy, with the settings of a conf.
func (z *zk) behindProxy(conf config.Conf) (*cluster.State, *zktest.Proxy) {
	z.t.Helper()
	proxy := zktest.StartProxy(z.t, z.servers()...)
	cfg := cluster.ConfigFrom(conf)
	cfg.Servers = []string{proxy.Addr, proxy.Addr}
	var s *cluster.State
	testbed.Until(z.t, "a session", func() bool { // a short connection timeout may not be enough on a busy machine
		s, _ = cluster.Connect(z.t.Context(), cfg, zap.NewNop())
		return s != nil
	})
	z.t.Cleanup(s.Close)
	return s, proxy
}

func TestRepeatedWritesHappenOnce(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s, proxy := z.behindProxy(nil)
	epoch, id := s.Epoch(), cluster.NimbusID{Host: "a", Port: 1}

	proxy.Arm(zktest.Cut{Only: jute.OpCreate, Applied: true})
	mine := must(s.JoinElection(t.Context(), id))(t)
	if _, node, err := s.Leader(t.Context()); !proxy.Disarm() || node != mine {
		t.Errorf("the election's first entry is %q, ours is %q: %v", node, mine, err)
	}

	proxy.Arm(zktest.Cut{Only: jute.OpMulti, Applied: true})
	batch := s.Batch()
	batch.SetStorm(t.Context(), "wc-1", &storm.StormBase{Name: "wc"})
	batch.AddBlob("key", id, 7)
	if err := batch.Commit(t.Context()); !proxy.Disarm() || err != nil {
		t.Errorf("a batch whose answer was lost: %v", err)
	}
	if sequence := must(s.BlobSequence(t.Context(), "key"))(t); sequence != 7 {
		t.Errorf("the blob's sequence is %d", sequence)
	}

	proxy.Arm(zktest.Cut{Only: jute.OpCreate, Applied: true})
	if err := s.SetSupervisor(t.Context(), "sup", &storm.SupervisorInfo{Hostname: "h"}); !proxy.Disarm() || err != nil {
		t.Errorf("an ephemeral node whose answer was lost: %v", err)
	}
	if s.Epoch() != epoch {
		t.Errorf("the epoch changed from %d to %d, although the session held", epoch, s.Epoch())
	}
}

func TestErrorsTellWhatHappened(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s, proxy := z.behindProxy(config.Conf{
		config.StormZookeeperConnectionTimeout: int64(500), config.StormZookeeperRetryTimes: int64(2), config.StormZookeeperRetryInterval: int64(200),
	})
	epoch := s.Epoch()
	proxy.Arm(zktest.Cut{Only: jute.OpCreate, Applied: true, Block: true})
	if err := s.SetStorm(t.Context(), "wc-1", &storm.StormBase{Name: "wc"}); !errors.Is(err, cluster.ErrOutcomeUnknown) || s.Epoch() == epoch {
		t.Errorf("a write whose answer was lost says %v, in epoch %d after %d", err, s.Epoch(), epoch)
	}
	began := time.Now()
	err := s.SetStorm(t.Context(), "wc-2", &storm.StormBase{Name: "wc"})
	if !errors.Is(err, cluster.ErrUnreachable) || errors.Is(err, cluster.ErrOutcomeUnknown) {
		t.Errorf("a write that was never sent says %v", err)
	}
	if took := time.Since(began); took < 900*time.Millisecond {
		t.Errorf("it was given up after %v, before the connection timeout and two pauses", took)
	}
	if _, err := s.Storm(t.Context(), "wc-1"); !errors.Is(err, cluster.ErrUnreachable) || cluster.Damaged(err) {
		t.Errorf("a read without a connection says %v", err)
	}
	proxy.Block(false)
	testbed.Until(t, "only the first write is there", func() bool {
		ids, _ := s.Storms(t.Context())
		return fmt.Sprint(ids) == "[wc-1]"
	})

	raw, _, err := gozk.Connect([]string{z.addr}, 10*time.Second, gozk.WithLogger(zap.NewStdLog(zap.NewNop())))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	must(raw.Set("/storm/storms/wc-1", []byte("no payload"), -1))(t)
	if _, err := z.connect().Storm(t.Context(), "wc-1"); !cluster.Damaged(err) {
		t.Errorf("a node that cannot be decoded says %v", err)
	}
}

func TestNewSessionAfterZooKeeperLostItsData(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s, _ := z.behindProxy(config.Conf{config.StormZookeeperSessionTimeout: int64(4000)})
	epoch := s.Epoch()
	z.wipe()
	testbed.Until(t, "a new session", func() bool { return s.Epoch() > epoch })
	must(s.JoinElection(t.Context(), cluster.NimbusID{Host: "a", Port: 1}))(t)
}
