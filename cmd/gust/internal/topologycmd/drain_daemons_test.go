// SPDX-License-Identifier: Apache-2.0

// This file tests what a drain says about the other daemons of a host.

package topologycmd

import (
	"bytes"
	"net"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestWhatStopsWithoutAHost(t *testing.T) {
	t.Parallel()
	one := []string{"a"}
	two := []string{"a", "b"}
	three := []string{"a", "b", "c"}
	for want, hosts := range map[string]daemonHosts{
		"the only running Nimbus": {nimbus: one}, "another one will lead": {nimbus: two}, "that the quorum needs": {zookeeper: two},
		"while 2 of the other 2 run": {zookeeper: three}, "the only DRPC server": {drpc: one},
		"only gateway":         {gateway: gatewayHosts(config.Conf{config.GustSiteName: "eu"}, one)},
		"a standby takes over": {gateway: gatewayHosts(config.Conf{config.GustSiteName: "eu", config.GustGatewayHosts: []any{"a", "b"}}, nil)},
	} {
		if got := hosts.on(func(host string) bool { return host == "a" }); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%+v: %q", hosts, got)
		}
		if got := hosts.on(func(string) bool { return false }); len(got) > 0 {
			t.Errorf("%+v on another host: %q", hosts, got)
		}
	}
}

func TestADrainNamesWhatMayExistOnlyOnTheHost(t *testing.T) {
	t.Parallel()
	hosts := daemonHosts{nimbus: []string{"n"}, gateway: []string{"g"}}
	problems := []monitor.Problem{
		{Kind: "gateway-data", Host: "unlisted", What: "tuples"},
		{Kind: "standby-behind", What: "mirror"},
		{Kind: "blobs-under-replicated", What: "blobs"},
		{Kind: "clock-skew", Host: "n", What: "clock"},
	}
	for host, want := range map[string]string{"unlisted": "tuples", "g": "mirror", "n": "blobs"} {
		if got := hosts.dataOn(func(other string) bool { return other == host }, problems); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: %q", host, got)
		}
	}
	if text := drainedText(machines.Drain{Host: "a", Done: true, Idle: 2}); !strings.Contains(text, "keep its disk") || strings.Contains(text, "switched off") {
		t.Errorf("a host with unused states: %s", text)
	}
}

func TestTheOnlyNimbusIsNotSaidToBeSafeToSwitchOff(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.SupervisorOn(t, "beside", nimbustest.Host, nil, 6700)
	site.SupervisorOn(t, "apart", "127.0.0.9", nil, 6700)
	host, port, err := net.SplitHostPort(site.Addr())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ args, want string }{
		{"beside --dry-run", "the only running Nimbus"}, {"beside", "the only running Nimbus"}, {"apart", "is drained, and can be switched off."},
	} {
		var out bytes.Buffer
		nimbustest.Until(t, "the drain is accepted", func() bool {
			cmd := NewDrain()
			out.Reset()
			cmd.SetOut(&out)
			cmd.SetArgs(append(strings.Fields(c.args), "-c", "nimbus.seeds=["+host+"]", "-c", "nimbus.thrift.port="+port))
			return cmd.ExecuteContext(t.Context()) == nil
		})
		if text := out.String(); !strings.Contains(text, c.want) || strings.Contains(text, "Nimbus") && strings.Contains(text, "can be switched off") {
			t.Errorf("gust drain %s: %s", c.args, text)
		}
	}
	summary, err := site.Client(t).GetClusterInfo(t.Context())
	if err != nil || summary.Supervisors[0].NumWorkers+summary.Supervisors[1].NumWorkers != 0 {
		t.Errorf("drained machines have free slots: %v, %v", summary, err)
	}
}
