// SPDX-License-Identifier: Apache-2.0

// This file tests what the daemons, a topology and an unauthenticated client may do with each znode.

package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	gozk "github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/scaleout"
	"github.com/gust-stream/gust/zookeeper/server"
)

func loginOf(id string) string { return id + ":secret-of-" + id }

// workerConfig returns the settings of a topology's workers in the cluster whose daemons have the given conf.
func workerConfig(daemons config.Conf, id string) cluster.Config {
	return cluster.ConfigForWorker(config.ForWorkers(daemons), config.Conf{
		config.StormZookeeperTopologyAuthScheme: "digest", config.StormZookeeperTopologyAuthPayload: loginOf(id),
		config.StormZookeeperSuperACL: cluster.ConfigFrom(daemons).DaemonID(),
	})
}

// submit writes the znodes that Nimbus writes for a topology.
func submit(t *testing.T, nimbus *cluster.State, id string) {
	t.Helper()
	ctx, batch := t.Context(), nimbus.Batch()
	batch.MakeTopology(id)
	batch.SetStorm(ctx, id, &storm.StormBase{})
	batch.SetCredentials(ctx, id, &storm.Credentials{})
	succeed(t, batch.Commit(ctx), nimbus.SetAssignment(ctx, id, &storm.Assignment{}), nimbus.SetLogConfig(ctx, id, &storm.LogConfig{}),
		nimbus.MakeRoutes(ctx, id), nimbus.SetRoutes(ctx, id, scaleout.Routes{}))
}

// work does all that a worker does in ZooKeeper, and returns the error of each request.
func work(t *testing.T, s *cluster.State, id string) []error {
	t.Helper()
	ctx := t.Context()
	of := func(_ any, err error) error { return err }
	return []error{
		of(s.Storm(ctx, id)), of(s.Assignment(ctx, id)), of(s.Credentials(ctx, id)), of(s.LogConfig(ctx, id)), of(s.Routes(ctx, id)),
		s.SetWorkerBeat(ctx, id, "node", 1, &storm.ClusterWorkerHeartbeat{}), s.AddError(ctx, id, "bolt", &storm.ErrorInfo{}, 1),
		s.SetMeasures(ctx, id, "node", 1, []scaleout.Measure{{Task: 1, Time: 1}}),
	}
}

func denied(t *testing.T, what string, errs ...error) {
	t.Helper()
	for i, err := range errs {
		if !errors.Is(err, gozk.ErrNoAuth) {
			t.Errorf("%s, request %d: got %v, want %v", what, i, err, gozk.ErrNoAuth)
		}
	}
}

// checkTopologiesAreSeparate needs the conf of the daemons of an empty cluster.
func checkTopologiesAreSeparate(t *testing.T, conf config.Conf) {
	t.Helper()
	ctx := t.Context()
	nimbus := session(t, cluster.ConfigFrom(conf)).WithLogins(loginOf)
	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Fix: true}))
	submit(t, nimbus, "ann-1")
	submit(t, nimbus, "bob-1")
	succeed(t, nimbus.Nodes().Set(ctx, znode.KeyNode, []byte("key")), nimbus.Nodes().Set(ctx, znode.StreamAddressNode, []byte("address")))

	ann := session(t, workerConfig(conf, "ann-1"))
	succeed(t, work(t, ann, "ann-1")...)
	denied(t, "another topology", work(t, ann, "bob-1")...)
	_, key := ann.Nodes().Get(ctx, znode.KeyNode)
	_, listing := ann.CredentialTopologies(ctx)
	denied(t, "the daemons' znodes", key, listing, ann.SetStorm(ctx, "ann-1", &storm.StormBase{}), ann.SetStorm(ctx, "new-1", &storm.StormBase{}),
		ann.SetAssignment(ctx, "ann-1", &storm.Assignment{}), ann.SetRoutes(ctx, "ann-1", nil), ann.SetSupervisor(ctx, "fake", &storm.SupervisorInfo{}))
	_, address := ann.Nodes().Get(ctx, znode.StreamAddressNode)
	_, tested := ann.Nodes().Get(ctx, "/backpressure") // as a Java worker does at its start
	beat, err := nimbus.WorkerBeat(ctx, "ann-1", "node", 1)
	measures, err2 := nimbus.Measures(ctx, "ann-1")
	if succeed(t, address, tested, err, err2); beat == nil || len(measures) != 1 {
		t.Errorf("Nimbus reads the heartbeat %v and the measures %v", beat, measures)
	}
	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Check: true}),
		nimbus.RemoveWorkerBeats(ctx, "ann-1"), nimbus.RemoveErrors(ctx, "ann-1"), nimbus.RemoveRoutes(ctx, "ann-1"))
}

func TestTopologiesAreSeparate(t *testing.T) {
	t.Parallel()
	for _, required := range []bool{false, true} {
		port := testbed.Port(t)
		conf := confAt(port, digestConf("daemons:sesame"))
		logins := &server.Logins{Required: required, Admins: []string{cluster.ConfigFrom(conf).DigestID()}, Topologies: "/storm/storms"}
		serve(t, server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: logins})
		checkTopologiesAreSeparate(t, conf)
		if !required {
			continue
		}
		batch := session(t, cluster.ConfigFrom(conf)).Batch()
		batch.RemoveStorm("ann-1")
		succeed(t, batch.Commit(t.Context()))
		for _, id := range []string{"ann-1", "never-1"} {
			if _, err := cluster.Dial(t.Context(), workerConfig(conf, id)); !errors.Is(err, cluster.ErrAuthentication) {
				t.Errorf("the login of %s, which does not exist, gives %v", id, err)
			}
		}
	}
}

func TestACLsAreCheckedAndRepaired(t *testing.T) {
	t.Parallel()
	ctx, port := t.Context(), testbed.Port(t)
	serve(t, server.Config{Addr: loopback(port), Dir: t.TempDir()})
	open := session(t, cluster.ConfigFrom(confAt(port)))
	submit(t, open, "ann-1")
	submit(t, open, "unknown-1")
	succeed(t, open.Nodes().Set(ctx, znode.KeyNode, nil), open.Nodes().Set(ctx, "/foreign", nil), open.Nodes().Set(ctx, "/secretkeys/DRPC/ann-1", nil))

	conf := confAt(port, digestConf("daemons:sesame"))
	drpc := workerConfig(conf, "drpc")
	conf[config.StormZookeeperDrpcACL] = drpc.DigestID()
	nimbus := session(t, cluster.ConfigFrom(conf)).WithLogins(func(id string) string { return map[string]string{"ann-1": loginOf(id)}[id] })
	if err := nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Check: true}); err == nil || !strings.Contains(err.Error(), "/storm: its ACL is too permissive: it admits world:anyone") {
		t.Errorf("the check of open znodes gives %v", err)
	}
	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{}))
	succeed(t, work(t, open, "ann-1")...)

	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Fix: true, Transactional: "/transactional"}))
	_, key := open.Nodes().Get(ctx, znode.KeyNode)
	denied(t, "an unauthenticated client", append(work(t, open, "ann-1"), key)...)
	succeed(t, work(t, session(t, workerConfig(conf, "ann-1")), "ann-1")...)
	_, foreign := open.Nodes().Get(ctx, "/foreign")
	_, unknown := open.Storm(ctx, "unknown-1")
	_, secret := session(t, drpc).Nodes().Get(ctx, "/secretkeys/DRPC/ann-1")
	succeed(t, foreign, unknown, secret)

	ann, err := cluster.Dial(ctx, workerConfig(conf, "ann-1"))
	succeed(t, err)
	defer ann.Close()
	_, trident := ann.Create("/transactional/spout", nil, 0, gozk.AuthACL(gozk.PermAll))
	_, locked := ann.SetACL("/storm/errors/ann-1", gozk.AuthACL(gozk.PermAll), -1)
	_, opened := ann.SetACL("/storm/workerbeats/ann-1", gozk.WorldACL(gozk.PermAll), -1)
	succeed(t, trident, locked, opened, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Check: true})) // a topology cannot stop Nimbus

	acl, _, err := ann.GetACL("/storm/storms/ann-1")
	if succeed(t, err); !slices.Equal(acl, []gozk.ACL{{Perms: gozk.PermAll, Scheme: "digest", ID: "daemons:x"}, {Perms: gozk.PermRead, Scheme: "digest", ID: "ann-1:x"}}) {
		t.Errorf("the ACL of a topology is %v", acl)
	}
}

func TestAWrongSuperACLLocksNobodyOut(t *testing.T) {
	t.Parallel()
	port := testbed.Port(t)
	serve(t, server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: &server.Logins{DigestMD5: digestMD5}})
	conf := confAt(port, saslConf(writeJAAS(t, digestClient, "sesame")), config.Conf{config.StormZookeeperSuperACL: "sasl:other"})
	nimbus := session(t, cluster.ConfigFrom(conf))
	if err := nimbus.VerifyACLs(t.Context(), cluster.ACLPolicy{Fix: true}); err == nil || !strings.Contains(err.Error(), "does not know this Nimbus") {
		t.Errorf("got %v", err)
	}
	conf[config.StormZookeeperSuperACL] = "sasl:storm"
	checkTopologiesAreSeparate(t, conf)
}
