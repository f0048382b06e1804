// SPDX-License-Identifier: Apache-2.0

// This file tests that supervisors with a shared login cannot speak for each other.

package cluster_test

import (
	"testing"

	gozk "github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/server"
)

func digestOf(login string) string { return cluster.ConfigFrom(digestConf(login)).DigestID() }

// checkSupervisorsAreSeparate needs an empty server, and a function that restarts it.
func checkSupervisorsAreSeparate(t *testing.T, port int, restart func()) {
	t.Helper()
	ctx := t.Context()
	old := confAt(port, digestConf("daemons:sesame"))
	daemons := config.Merge(old, config.Conf{config.GustZookeeperSupervisorACL: digestOf("supervisors:shared")})
	shared := config.Merge(daemons, config.Merge(digestConf("supervisors:shared"), config.Conf{config.StormZookeeperSuperACL: digestOf("daemons:sesame")}))
	nimbus := session(t, cluster.ConfigFrom(daemons))
	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Fix: true}))
	start := func(secret string) *cluster.State {
		s := session(t, cluster.ConfigFor(shared, config.SupervisorChildopts))
		succeed(t, s.LogInToHome(ctx, secret))
		return s
	}
	register := func(s *cluster.State, id, host string) []error {
		return []error{s.SetSupervisor(ctx, id, &storm.SupervisorInfo{Hostname: host}), statestore.New(s).SetHost(ctx, id, statestore.Host{Addr: host})}
	}
	expect := func(reader *cluster.State, id, host string) {
		t.Helper()
		infos, errInfos := reader.Supervisors(ctx)
		info, errInfo := reader.Supervisor(ctx, id)
		hosts, errHosts := statestore.New(reader).Hosts(ctx)
		one, _, errHost := statestore.New(reader).Host(ctx, id)
		succeed(t, errInfos, errInfo, errHosts, errHost)
		for i, found := range []string{hostOf(infos[id]), hostOf(info), hosts[id].Addr, one.Addr} {
			if found != host {
				t.Fatalf("read %d of %s gives %q, want %q", i, id, found, host)
			}
		}
	}
	honest := start("one")
	other := start("two")
	succeed(t, register(honest, "a", "host-a")...)
	succeed(t, register(other, "b", "host-b")...)

	// The shared login can write the copies of a's entries, and nothing else of a.
	forger := cluster.ConfigFor(shared, config.SupervisorChildopts)
	forger.SupervisorACL = ""
	succeed(t, register(session(t, forger), "a", "forged")...)
	expect(nimbus, "a", "host-a")
	expect(other, "a", "host-a")
	denied(t, "another's entries", register(other, "a", "forged")...)
	nodes := other.Nodes()
	home := znode.HomesDir + "/a"
	denied(t, "another's home", nodes.Remove(ctx, home), nodes.Remove(ctx, home+"/supervisors"), nodes.Create(ctx, home+"/new", nil, 0))

	// The home outlasts a repair of the ACLs, a new connection and the supervisor's process.
	succeed(t, nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Fix: true}), nimbus.VerifyACLs(ctx, cluster.ACLPolicy{Check: true}))
	restart()
	testbed.Until(t, "a write after the reconnect", func() bool { return honest.Nodes().Create(ctx, home+"/new", nil, gozk.FlagEphemeral) == nil })
	honest.Close()
	expect(nimbus, "a", "")
	denied(t, "the entries of one that is down", register(other, "a", "forged")...)
	succeed(t, nimbus.Nodes().Remove(ctx, "/supervisors/a"))
	succeed(t, register(start("one"), "a", "host-a2")...)
	expect(nimbus, "a", "host-a2")

	// A supervisor of an older release, or with older settings, knows nothing of homes.
	withOldKeys := session(t, cluster.ConfigFrom(old))
	succeed(t, register(withOldKeys, "c", "host-c")...)
	expect(nimbus, "c", "host-c")
	expect(withOldKeys, "a", "host-a2")
}

func hostOf(info *storm.SupervisorInfo) string {
	if info == nil {
		return ""
	}
	return info.Hostname
}

func TestSupervisorsAreSeparate(t *testing.T) {
	t.Parallel()
	port := testbed.Port(t)
	logins := &server.Logins{Required: true, Admins: []string{digestOf("daemons:sesame")}, Users: []string{digestOf("supervisors:shared")}}
	cfg := server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: logins}
	stop := serve(t, cfg)
	checkSupervisorsAreSeparate(t, port, func() {
		stop()
		serve(t, cfg)
	})
}
