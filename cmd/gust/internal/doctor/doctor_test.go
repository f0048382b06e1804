// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func input(t *testing.T, set config.Conf) Input {
	t.Helper()
	conf, sources, err := config.Load(config.Options{Overrides: set})
	if err != nil {
		t.Fatal(err)
	}
	return Input{Conf: conf, Sources: sources, Daemons: config.AllDaemons}
}

func want(t *testing.T, f Finding, verdict Verdict, says string) {
	t.Helper()
	if f.Verdict != verdict || !strings.Contains(f.Detail+" "+f.Action, says) || f.Verdict == Blocks && f.Action == "" {
		t.Errorf("got %+v, want %s with %q", f, verdict, says)
	}
}

// TestKeysAgreeWithTheDaemons sets each of Storm's keys to values of each type.
func TestKeysAgreeWithTheDaemons(t *testing.T) {
	t.Parallel()
	in := input(t, nil)
	for _, key := range config.StormKeys() {
		before, had := in.Conf[key]
		for _, value := range []any{"com.example.Own", true, int64(7), []any{"a", "b"}} {
			in.Conf[key] = value
			_, refused := config.CheckDaemon(in.Conf, in.Daemons)
			if f := judgeKey(key, config.ExplainKey(in.Conf, key, in.Daemons)); (f.Verdict == Blocks) != (refused != nil) {
				t.Errorf("%s: %v: the doctor says %s, the daemons %v", key, value, f.Verdict, refused)
			}
		}
		if in.Conf[key] = before; !had {
			delete(in.Conf, key)
		}
	}
}

func TestPortOfAnotherProgram(t *testing.T) {
	t.Parallel()
	taken, free := testbed.Port(t), testbed.Port(t)
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", taken))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close() //nolint:errcheck // the end of the test
	in := input(t, config.Conf{config.SupervisorThriftPort: taken, config.SupervisorSlotsPorts: []any{free, free}})
	in.Daemons = config.DaemonSupervisor
	found := checkPorts(in, true)
	if len(found) != 3 {
		t.Fatalf("findings: %+v", found)
	}
	want(t, found[0], Blocks, fmt.Sprintf("in use by doctor.test (process %d)", os.Getpid()))
	want(t, found[1], Works, "free")
	want(t, found[2], Blocks, "has the same port")
	for member, verdict := range map[bool]Verdict{true: Unchecked, false: Blocks} {
		if got, _, _ := judgeOwner(port{}, owner{}, member); got != verdict {
			t.Errorf("an unknown owner, on a machine of the cluster (%t): %s", member, got)
		}
	}
}

func TestPortsThatTLSReplacesAreNotNeeded(t *testing.T) {
	t.Parallel()
	for _, only := range []bool{true, false} {
		in := input(t, config.Conf{
			config.NimbusThriftTlsPort: 6667, config.UiHttpsPort: 8443, config.LogviewerHttpsPort: 8444, config.DrpcHttpsPort: 3775,
			config.NimbusThriftTlsServerOnly: only, config.UiDisableHttpBinding: only, config.LogviewerDisableHttpBinding: only, config.DrpcDisableHttpBinding: only,
		})
		in.Daemons |= config.DaemonDRPC
		ports := wantedPorts(in)
		for _, key := range []string{config.NimbusThriftPort, config.UiPort, config.LogviewerPort, config.DrpcHttpPort} {
			if slices.ContainsFunc(ports, func(p port) bool { return p.key == key }) == only {
				t.Errorf("with TLS only (%t), %s is judged wrongly: %v", only, key, ports)
			}
		}
	}
}

func TestSmallAndFullFileSystems(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	testbed.SmallDisk(t, dir, "64m")
	in := input(t, config.Conf{config.GustStateDir: dir + "/state", config.StormLocalDir: dir + "/a/b"})
	want(t, checkSharedMemory(in)[0], Differs, "--shm-size")
	want(t, checkDirectories(in)[0], Differs, "on a tmpfs")
	testbed.Fill(t, dir)
	want(t, checkDirectories(in)[0], Blocks, "the disk is full")
	want(t, judgeSharedMemory(in.Conf, dir, space{size: 1 << 40, free: 1 << 39}, nil), Works, "on a disk")
	gone := errors.New("read-only file system")
	want(t, judgeSharedMemory(in.Conf, dir, space{}, gone), Differs, "Mount a tmpfs")
	want(t, judgeSharedMemory(config.Conf{config.TopologyStateProvider: stormcli.GustProvider}, dir, space{}, gone), Blocks, "Mount a tmpfs")
}

func TestZookeeperNeedsAMajority(t *testing.T) {
	t.Parallel()
	servers, down := []string{"a", "b", "c"}, errors.New("refused")
	want(t, judgeZookeeper(servers, []error{nil, nil, nil}, false), Works, "3 of 3")
	want(t, judgeZookeeper(servers, []error{nil, down, nil}, false), Differs, "2 of 3")
	want(t, judgeZookeeper(servers, []error{nil, down, down}, false), Blocks, "1 of 3")
	want(t, judgeZookeeper([]string{"localhost"}, []error{down}, true), Unchecked, "gust zookeeper")
	want(t, judgeZookeeper(servers[:1], []error{nil}, true), Warning, "no standby")
}

func TestMachinesOfAStormCluster(t *testing.T) {
	t.Parallel()
	s := snapshot{conf: config.Conf{config.NimbusBlobstoreClass: "com.example.Own"}}
	want(t, s.judgeNimbus(&storm.NimbusSummary{IsLeader: true, Version: "2.8.0"}, "2.8.3"), Blocks, "it runs with nimbus.blobstore.class")
	want(t, s.judgeNimbus(&storm.NimbusSummary{}, "2.8.3"), Works, "a standby")
	pair := snapshot{conf: config.Conf{config.TopologyMinReplicationCount: int64(3)}, summary: &storm.ClusterSummary{
		Nimbuses: make([]*storm.NimbusSummary, 2), Topologies: []*storm.TopologySummary{{ReplicationCount: new(int32(1))}},
	}}
	replicas := Finding{Verdict: Works}
	pair.noteReplicas(&replicas, config.Conf{config.NimbusSeeds: []any{"a"}})
	for _, text := range []string{"each submit waits", "may not be found", "the blobs of 1 of"} {
		want(t, replicas, Differs, text)
	}
	for version, verdict := range map[string]Verdict{"2.8.0": Works, "2.4.0": Differs, "1.2.4": Blocks, "VERSION_NOT_PROVIDED": Works} {
		want(t, judgeSupervisor(&storm.SupervisorSummary{Version: version}, "2.8.3"), verdict, version)
	}
	want(t, judgeSupervisor(&storm.SupervisorSummary{Blacklisted: new(true)}, "2.8.3"), Differs, "blacklisted")
}

func TestTopologies(t *testing.T) {
	t.Parallel()
	for says, test := range map[string]struct {
		change  func(*running)
		verdict Verdict
	}{
		"ACTIVE":               {func(*running) {}, Works},
		"it has no workers":    {func(r *running) { r.summary.NumWorkers = 0 }, Differs},
		"does not describe it": {func(r *running) { r.fault = errors.New("denied") }, Unchecked},
		"with Storm 1.2.4":     {func(r *running) { r.summary.StormVersion = new("1.2.4") }, Blocks},
		"older 2.8.3":          {func(r *running) { r.summary.StormVersion = new("2.9.0") }, Differs},
		"with Java 21":         {func(r *running) { r.system.JdkVersion = new("21") }, Differs},
		"backpressure.enable":  {func(r *running) { r.conf[config.TopologyBackpressureEnable] = true }, Differs},
		"refuse its conf":      {func(r *running) { r.conf[config.GustStateCopies] = "many" }, Blocks},
		"strategy com.example": {func(r *running) { r.conf[config.TopologySchedulerStrategy] = "com.example.Own" }, Blocks},
		"upload-credentials":   {func(r *running) { r.conf[config.TopologyAutoCredentials] = []any{"a.AutoTGT"} }, Differs},
		"DRPC requests from a, b": {func(r *running) {
			r.conf[config.DrpcServers] = []any{"a", "b"}
			for _, spout := range r.system.Spouts {
				spout.SpoutObject = &storm.ComponentObject{SerializedJava: []byte("\xac\xed\x00\x05sr\x00\x1forg.apache.storm.drpc.DRPCSpout")}
			}
		}, Works},
		"workers of 2.8.3 cannot read them": {func(r *running) {
			r.summary.StormVersion = new("2.8.7")
			for _, bolt := range r.system.Bolts {
				bolt.BoltObject = &storm.ComponentObject{SerializedJava: []byte("\xac\xed\x00\x05sr\x00\x28org.apache.storm.shade.org.jgrapht.Graph")}
			}
		}, Blocks},
		"no DRPC server": {func(r *running) {
			for _, spout := range r.system.Spouts {
				spout.SpoutObject = &storm.ComponentObject{SerializedJava: []byte("\xac\xed\x00\x05sr\x00\x1forg.apache.storm.drpc.DRPCSpout")}
			}
		}, Differs},
	} {
		t.Run(says, func(t *testing.T) {
			t.Parallel()
			r := running{summary: &storm.TopologySummary{Status: "ACTIVE", NumWorkers: 1}, conf: config.Conf{}, system: nimbustest.WordCount(1, 1, 1)}
			test.change(&r)
			in := input(t, nil)
			in.Sources.StormVersion = "2.8.3"
			r.system.StormVersion = new("2.8.3")
			f, _ := snapshot{}.judgeTopology(r, in, 17)
			want(t, f, test.verdict, says)
		})
	}
}

func TestNamesCannotControlTheTerminal(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	err := NewReport([]Finding{{Topologies, "a\x1b[2J\nResult: works", Blocks, "b\r", "c\a"}}).Print(&out)
	page := "Topologies\n  blocks     a?[2J?Result: works: b?\n             To do: c?\n\nResult: blocks (works 0, differs 0, blocks 1, unchecked 0)\n"
	if err != nil || out.String() != page {
		t.Errorf("%v:\n%q", err, out.String())
	}
}
