// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the topology on a few machines, replaces those that are lost, and compares the state with the acks.

package losses

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// shards is the number of shards of each state.
const shards = 4

type cluster struct {
	*rig.Cluster
	t      *testing.T
	states *statestore.Store
	acked  string
}

// start starts the daemons of some machines from a binary, or from today's build if that is "".
func start(t *testing.T, binary string, machines int) cluster {
	t.Helper()
	c := cluster{
		t: t, acked: filepath.Join(t.TempDir(), "acked"),
		Cluster: rig.Start(t, rig.Options{
			Supervisors: []string{"127.0.0.1", "127.0.0.2", "127.0.0.3", "127.0.0.4"}[:machines],
			Adjust: func(o *gustcluster.Options) {
				o.JVMs = gustcluster.NoJVMs
				o.Binary = binary
			},
			More: []string{
				"gust.update.healthy.secs: 2", fmt.Sprint("gust.state.shards: ", shards),
				"nimbus.monitor.freq.secs: 1", "storm.zookeeper.session.timeout: 10000",
			},
		}),
	}
	c.states = c.States()
	c.Must(os.WriteFile(c.acked, nil, 0o600))
	return c
}

// submit submits a version with a number of tasks, and does not wait for it.
func (c cluster) submit(tasks int, broken bool) {
	c.t.Helper()
	settings := map[string]string{"TASKS": strconv.Itoa(tasks), "ACKED": c.acked}
	if broken {
		settings["BROKEN"] = "yes"
	}
	c.Must(c.Submit(name, settings, "--update", "--no-wait"))
}

func (c cluster) gust(args ...string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), testbed.Gust(c.t), args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+c.ClientConf())
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("gust %v: %w: %s", args, err, out)
	}
	return string(out), err
}

func (c cluster) run(args ...string) string {
	c.t.Helper()
	out, err := c.gust(args...)
	c.Must(err)
	return out
}

// await waits until the history is as wanted, and returns it.
func (c cluster) await(what string, wanted func(update.History) bool) (h update.History) {
	c.t.Helper()
	var nimbus string
	c.Must(c.Ask(c.t.Context(), func(_ context.Context, n *leader.Nimbus) error {
		nimbus = n.Addr()
		return nil
	}))
	conn, err := rpc.Dial(c.t.Context(), nimbus, rpc.ClientConfig{})
	c.Must(err)
	defer func() { c.Must(conn.Close()) }()
	poll := testbed.Poll{Limit: 4 * time.Minute, Every: 2 * time.Millisecond, Explain: func() string { return fmt.Sprintf("%+v", h) }}
	poll.Until(c.t, what, func() bool {
		h, err = update.HistoryCall().Ask(c.t.Context(), storm.NewNimbusClient(conn), update.Query{Topology: name})
		c.Must(err)
		return wanted(h)
	})
	return h
}

// current returns the number of the version that has the topology's name.
func (c cluster) current() int {
	c.t.Helper()
	return c.await("the history", func(update.History) bool { return true }).Current
}

func newest(h update.History) update.Version { return h.Versions[len(h.Versions)-1] }

// ack is the ack of a key at a time in milliseconds.
type ack struct {
	key string
	at  int64
}

func (c cluster) acks() (all []ack) {
	c.t.Helper()
	text, err := os.ReadFile(c.acked)
	c.Must(err)
	lines := strings.Split(string(text), "\n")
	for _, line := range lines[:len(lines)-1] {
		key, millis, _ := strings.Cut(line, "\t")
		at, err := strconv.ParseInt(millis, 10, 64)
		c.Must(err)
		all = append(all, ack{key, at})
	}
	return all
}

func (c cluster) ackedKeys() (keys []string) {
	c.t.Helper()
	for _, a := range c.acks() {
		keys = append(keys, a.key)
	}
	return keys
}

func (c cluster) awaitAcks(more int) {
	c.t.Helper()
	before := len(c.ackedKeys())
	c.AwaitEvery(100*time.Millisecond, "more acks", func() bool { return len(c.ackedKeys()) >= before+more })
}

// expectWhole checks that the states have a number of tasks, and every key that has been acked.
func (c cluster) expectWhole(tasks int) {
	c.t.Helper()
	c.expectKeys(tasks, c.ackedKeys())
	if gaps := c.gaps(); len(gaps) > 0 {
		c.t.Fatalf("the states are whole, but show the gaps %v", gaps)
	}
}

// expectKeys checks that the states have a number of tasks, and the given acked keys.
func (c cluster) expectKeys(tasks int, acked []string) {
	c.t.Helper()
	stored := c.storedKeys(tasks)
	if missing := slices.DeleteFunc(slices.Clone(acked), func(key string) bool { return stored[key] }); len(missing) > 0 {
		c.t.Fatalf("%d of %d acked keys are missing, such as %q", len(missing), len(acked), missing[0])
	}
}

// storedKeys returns the keys of all states, and checks that there is a number of them.
func (c cluster) storedKeys(tasks int) map[string]bool {
	c.t.Helper()
	stored := map[string]bool{}
	c.Must(c.Ask(c.t.Context(), func(_ context.Context, nimbus *leader.Nimbus) error {
		client := relay.NewClient(func(ctx context.Context) (relay.Conn, error) {
			return rpc.Dial(ctx, nimbus.Addr(), rpc.ClientConfig{})
		})
		defer client.Close()
		return readKeys(c.t.Context(), client, tasks, stored)
	}))
	return stored
}

func readKeys(ctx context.Context, nimbus relay.Caller, tasks int, into map[string]bool) error {
	cut, err := relay.OpenCut(ctx, nimbus, relay.Scope{Topology: name})
	if err != nil {
		return err
	}
	defer cut.Close(ctx)
	if len(cut.States) != tasks {
		return fmt.Errorf("there are %d states instead of %d", len(cut.States), tasks)
	}
	add := func(key, _ []byte) error {
		into[string(key)] = true
		return nil
	}
	for i := 0; i < tasks && err == nil; i++ {
		err = cut.Read(ctx, i, func(r relay.Record) error {
			switch r.Kind {
			case relay.Image:
				return table.EachOfImage(r.Data, r.Prefix, r.Depth, add)
			case relay.Batch:
				return stateapi.Operations(r.Data, func(_ byte, key, value []byte) error { return add(key, value) })
			default:
				return nil
			}
		})
	}
	return err
}

func (c cluster) records() []statestore.Record {
	c.t.Helper()
	records, _, err := c.states.Records(c.t.Context())
	c.Must(err)
	return records
}

// machineOf returns the name of the supervisor with an id.
func (c cluster) machineOf(id replica.Peer) string {
	c.t.Helper()
	for machine := range c.Supervisors {
		if own, err := c.SupervisorID(machine); err == nil && own == string(id) {
			return machine
		}
	}
	c.t.Fatalf("no supervisor has the id %s", id)
	return ""
}

// awaitRest waits until every shard has a replica and none is being built.
func (c cluster) awaitRest() {
	c.t.Helper()
	c.AwaitReplicas()
	c.AwaitEvery(100*time.Millisecond, "all replicas", func() bool {
		hosts, err := c.states.Hosts(c.t.Context())
		c.Must(err)
		return !slices.ContainsFunc(c.records(), func(r statestore.Record) bool {
			gone := slices.ContainsFunc(r.Config.Peers(), func(p replica.Peer) bool { return hosts[string(p)].Addr == "" })
			bare := slices.ContainsFunc(r.Config.Copies, func(p []replica.Peer) bool { return len(p) == 0 })
			return gone || bare || !r.Config.Opened || len(slices.Concat(r.Config.Learners...)) > 0
		})
	})
}

// replace starts an empty machine in the place of a lost one.
func (c cluster) replace(machine string) {
	c.t.Helper()
	c.Must(c.WriteConfOf(machine))
	c.Must(c.StartDaemon(c.t.Context(), machine))
	c.awaitRest()
}
