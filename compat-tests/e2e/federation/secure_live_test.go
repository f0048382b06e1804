// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs Java workers and gateways with Netty's authentication and TLS.

package federation

import (
	"maps"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

// protected returns the lines of a storm.yaml that protect the connections of workers and of keyed state.
func protected(t *testing.T) string {
	t.Helper()
	ca := pkitest.New(t)
	conf := ca.Must(t, "worker", pkitest.Valid).Workers()
	maps.Copy(conf, ca.Must(t, "daemon", pkitest.Valid).Machine(config.GustStateTls))
	conf[config.StormMessagingNettyAuthentication] = true
	return strings.Join(pkitest.Lines(conf), "\n")
}

func TestWordCountThroughProtectedGateways(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	all := start(t, protected(t)+"\n"+`gust.topology.sites: {"*": [eu, us], count: us}`, "eu", "us")
	ctx, out := t.Context(), books(t.TempDir())
	testbed.Must(t, all[0].JavaSubmit(ctx, "org.gust.compat.WordCount", "words", string(out), "compat.rows=1000000", "compat.pause.ms=2",
		"topology.message.timeout.secs=15"))
	out.acked(t)
	out.counted(t)

	t.Log("a restarted gateway gets the secret again")
	all[1].Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, all[1].StartDaemon(ctx, gustcluster.Gateway))
	out.acked(t)
	out.counted(t)
}

func TestStateAndStreamsPassProtectedGateways(t *testing.T) {
	t.Parallel()
	program := buildCounting(t)
	all := start(t, protected(t)+"\n"+countingConf+"\ngust.state.standby: wait\ngust.gateway.streams.tls: true", "eu", "us", "asia")
	eu, us := all[0], all[1]
	configure(t, us, "gust.site.standby: eu\n")
	gateways := withTwoGateways(t, eu)
	gateways.processes[1].Kill() // It must not mirror the stream.
	command(t, eu, "stream create notes n:int")
	_, counts := submitCounting(t, eu, program)
	counts()
	awaitText(t, eu, "site ls", "complete replicas of the states of 1 of 1 tasks")
	command(t, eu, "slide counting --from us --to eu")
	counts()

	gateways.processes[0].Kill()
	gateways.start(t, 1)
	awaitText(t, eu, "events", "has replaced the one on "+hostOf(0))
	if text := command(t, eu, "site forget "+hostOf(0)); !strings.Contains(text, "the named stream notes") {
		t.Errorf("the command says %q", text)
	}
}
