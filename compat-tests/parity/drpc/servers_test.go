// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs linear and Trident topologies on one server and on two, and kills workers and servers.

package drpc

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// awaitCounts waits until the Trident topology has counted its batch.
func awaitCounts(t *testing.T, host string, port int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	testbed.Must(t, testbed.Await(ctx, "the counts", 50*time.Millisecond, func() (bool, error) { return get(t, host, port, "words/red%20blue%20none") == "200 [[4]]", nil }))
}

func TestTridentTopology(t *testing.T) {
	ports, err := gustcluster.NewDRPCPorts()
	testbed.Must(t, err)
	dev := startDev(t, ports.Conf("localhost")...)
	submit(t, dev, "DrpcTrident", "words")
	awaitCounts(t, "127.0.0.1", ports.HTTP)
	want(t, client(t, dev, "words", "green"), `0 words "green" => "[[1]]"`)
}

func TestTwoServers(t *testing.T) {
	gustcluster.Need(t, 2)
	ports, err := gustcluster.NewDRPCPorts()
	testbed.Must(t, err)
	hosts := []string{"127.0.0.2", "127.0.0.3"}
	conf := append(ports.Conf(hosts...), "gust.drpc.lost.worker.secs: 1")
	start := func(host string) *testbed.Process {
		server, err := gustcluster.StartGustDRPC(t.Context(), t.TempDir(), host, conf...)
		testbed.Must(t, err)
		t.Cleanup(server.Stop)
		return server
	}
	first := start(hosts[0])
	start(hosts[1])
	dev := startDev(t, conf...)
	submit(t, dev, "DrpcLinear", "shout")
	submit(t, dev, "DrpcTrident", "words")
	for _, host := range hosts {
		want(t, get(t, host, ports.HTTP, "shout/"+host), "200 "+host+"!")
		want(t, get(t, host, ports.HTTP, "shout/fail"), "400 ", "FAILED_REQUEST")
		awaitCounts(t, host, ports.HTTP)
	}

	want(t, get(t, hosts[0], ports.HTTP, "shout/halt"), "504 ", "the worker that fetched the request has disconnected")
	want(t, get(t, hosts[0], ports.HTTP, "shout/again"), "200 again!")

	first.Kill()
	for range 5 {
		want(t, client(t, dev, "shout", "one", "words", "red"), "0 ", `"one!"`, `"[[3]]"`)
	}
	start(hosts[0])
	if got := get(t, hosts[0], ports.HTTP, "shout/back"); !strings.HasPrefix(got, "200 back!") {
		t.Errorf("the restarted server answers %s", got)
	}
}
