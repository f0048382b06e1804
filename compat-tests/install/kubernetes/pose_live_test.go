// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file uses all keys of a supervisor's pod to speak for another supervisor, in each way that would make Nimbus empty that one.

package kubernetes

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"

	clusterstate "github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func (p *pods) pose(t *testing.T, pod, other string) {
	t.Helper()
	ctx := t.Context()
	secret, err := os.ReadFile(p.path(pod, "data/supervisor/isupervisor/secret"))
	testbed.Must(t, err)
	state := p.connect(clusterstate.ConfigFor(p.conf(pod), config.SupervisorChildopts))
	defer state.Close()
	testbed.Must(t, state.LogInToHome(ctx, string(secret)))
	infos, err := state.Supervisors(ctx)
	testbed.Must(t, err)
	ids := map[string]string{}
	for id, info := range infos {
		ids[strings.TrimSuffix(info.Hostname, "."+podDomain)] = id
	}
	victim := ids["gust-"+other]
	refuseHome(t, state.Nodes(), victim)

	way, err := thriftauth.NewClient(p.conf(pod), thriftauth.Nimbus)
	testbed.Must(t, err)
	conn, err := rpc.Dial(ctx, p.network.Hosts["nimbus-0"]+":6667", way.Leader(leader.Config{}).RPC)
	testbed.Must(t, err)
	defer func() { testbed.Must(t, conn.Close()) }()
	nimbus := storm.NewNimbusClient(conn)
	testbed.Must(t, monitor.Symptoms{Supervisor: ids["gust-"+pod], Secret: string(secret)}.Report(ctx, nimbus))
	for _, shown := range []string{string(secret), ""} {
		stalled := monitor.Symptoms{Supervisor: victim, Secret: shown, Disk: monitor.DiskSymptoms{StalledMillis: 60_000}}
		if err := stalled.Report(ctx, nimbus); !strings.Contains(fmt.Sprint(err), "without its secret") {
			t.Errorf("a report of another's stalled disk: %v", err)
		}
	}

	// The copy of the entry is open to all supervisors. A new supervisor makes Nimbus read all entries, and shows that it has done so.
	clusterstate.SetLeaving(infos[victim])
	forged, err := clusterstate.Gzip.Encode(ctx, infos[victim])
	testbed.Must(t, err)
	testbed.Must(t, state.Nodes().Set(ctx, "/supervisors/"+victim, forged), state.SetSupervisor(ctx, "new", &storm.SupervisorInfo{Hostname: "new"}))
	p.await("gust top --json", `"supervisors": 3`)
	testbed.Must(t, state.Nodes().Set(ctx, "/supervisors/"+victim, forged))
	standing, err := machines.StandingCall().Ask(ctx, nimbus, machines.StandingRequest{Supervisor: victim, Leaving: true})
	if err != nil || standing.Handover != nil {
		t.Errorf("Nimbus empties the other supervisor: %+v, %v", standing.Handover, err)
	}
}

// refuseHome tries to change the entries and the claim of a supervisor.
func refuseHome(t *testing.T, nodes znode.Conn, id string) {
	t.Helper()
	home := znode.HomesDir + "/" + id
	attempts := []any{&zk.CreateRequest{Path: nodes.Root() + home + "/new", Acl: zk.WorldACL(zk.PermAll)}}
	for _, name := range []string{"", "/supervisors", "/peers", "/supervisor-" + id, "/supervisor-" + id + ".running"} {
		path := nodes.Root() + home + name
		attempts = append(attempts, &zk.SetDataRequest{Path: path, Version: -1}, &zk.DeleteRequest{Path: path, Version: -1})
	}
	for _, attempt := range attempts {
		if err := nodes.Multi(attempt); !errors.Is(err, zk.ErrNoAuth) {
			t.Errorf("%T%+[1]v: %v", attempt, err)
		}
	}
}
