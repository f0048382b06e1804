// SPDX-License-Identifier: Apache-2.0

package doctor

import (
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func inputOf(t *testing.T, yaml string) Input {
	t.Helper()
	own, err := config.ParseYAML([]byte(yaml))
	testbed.Must(t, err)
	return input(t, own)
}

func TestWhereDaemonsListen(t *testing.T) {
	t.Parallel()
	const (
		named    = "nimbus.seeds: [node1]\n"
		kerberos = "storm.thrift.transport: org.apache.storm.security.auth.kerberos.KerberosSaslTransportPlugin\n"
	)
	for _, c := range []struct{ daemon, flag, conf, bind, name, outside string }{
		{"nimbus", "", "", "127.0.0.1", "localhost", ""},
		{"ui", "", "", "127.0.0.1", "localhost", ""},
		{"nimbus", "", "nimbus.seeds: [127.0.0.1, LOCALHOST]", "127.0.0.1", "localhost", ""},
		{"nimbus", "", "nimbus.seeds: ['::1']\nstorm.zookeeper.servers: ['::1']", "::1", "::1", ""},
		{"nimbus", "", "nimbus.seeds: [localhost, 'localhost:6628']", "127.0.0.1", "localhost", ""},
		{"nimbus", "", "nimbus.seeds: ['node1:6628']", "", "", "nimbus.seeds names node1"},
		{"nimbus", "", "nimbus.seeds: [127.0.0.2]", "", "localhost", ""},
		{"supervisor", "127.0.0.2", "", "127.0.0.2", "127.0.0.2", ""},
		{"nimbus", "0.0.0.0", "", "0.0.0.0", "", "--bind is 0.0.0.0"},
		{"zookeeper", "", named, "", "", "nimbus.seeds names node1"},
		{"logviewer", "", "storm.local.hostname: node1", "", "", "storm.local.hostname names node1"},
		{"drpc", "", "drpc.servers: [localhost, node2]", "", "", "drpc.servers names node2"},
		{"ui", "", "ui.host: 0.0.0.0", "", "", "ui.host names 0.0.0.0"},
		{"nimbus", "", "ui.host: 0.0.0.0", "127.0.0.1", "localhost", ""},
		{"ui", "", named + "ui.host: localhost", "", "", ""},
		{"ui", "localhost", named, "localhost", "", ""},
		{"nimbus", "", named + kerberos, "", "", ""},
		{"supervisor", "", named + kerberos, "", "", "nimbus.seeds names node1"},
		{"nimbus", "", named + "gust.trusted.networks: []", "", "", "nimbus.seeds names node1"},
		{"nimbus", "", named + "gust.trusted.networks: 10.0.0.0/8", "", "", ""},
		{"nimbus", "", "gust.trusted.networks: [10.0.0.0/8]", "", "", ""},
	} {
		in := inputOf(t, c.conf)
		got := DecideAccess(in.Conf, in.Sources, DaemonNamed(c.daemon), c.flag)
		if [3]string{got.Bind, got.LoopbackName, got.Outside} != [3]string{c.bind, c.name, c.outside} {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestTheLineHasTheMachinesOfARunningCluster(t *testing.T) {
	t.Parallel()
	cluster := snapshot{summary: &storm.ClusterSummary{
		Nimbuses:    []*storm.NimbusSummary{{Host: "203.0.113.1"}},
		Supervisors: []*storm.SupervisorSummary{{Host: "203.0.113.7"}, {Host: "2001:db8::7"}},
	}}
	for _, conf := range []string{"nimbus.seeds: [203.0.113.1]", "nimbus.seeds: [localhost]"} {
		refusal := cluster.checkAccess(t.Context(), inputOf(t, conf), 25)[0]
		want(t, refusal, Blocks, `"203.0.113.7"`)
		line := regexp.MustCompile(config.GustTrustedNetworks + `: \[.*`).FindString(refusal.Action)
		findings := cluster.checkAccess(t.Context(), inputOf(t, conf+"\n"+line), 25)
		if report := NewReport(findings); report.Verdict != Works {
			t.Errorf("with %s: %+v", line, findings)
		}
		want(t, findings[len(findings)-1], Warning, "Storm's own workers")
	}
	findings := cluster.checkAccess(t.Context(), inputOf(t, "gust.trusted.networks: [203.0.113.0/24]"), 25)
	want(t, findings[len(findings)-2], Differs, "lacks these machines of the cluster: 2001:db8::7")
}

func TestPortsThatGustCannotClose(t *testing.T) {
	t.Parallel()
	offline := snapshot{fault: errOffline}
	in := inputOf(t, "storm.zookeeper.servers: [a, b, c]")
	for daemon, says := range map[string]string{"zookeeper": "quorum and election ports", "nimbus": "ZooKeeper on a, b, c", "supervisor": "Java 8"} {
		in.Daemons = DaemonNamed(daemon)
		if got := strings.Join(offline.beyondGust(in, 8), "\n"); !strings.Contains(got, says) {
			t.Errorf("%s: %q lacks %q", daemon, got, says)
		}
	}
}
