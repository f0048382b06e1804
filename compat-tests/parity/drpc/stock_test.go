// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file makes the same Thrift calls on gust's server and on Storm's classes.

package drpc

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func dial(t *testing.T, port int) *rpc.Client {
	t.Helper()
	conn, err := rpc.Dial(t.Context(), fmt.Sprint("127.0.0.1:", port), rpc.ClientConfig{CallTimeout: limit})
	testbed.Must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func describe(result string, err error) string {
	if fault, ok := errors.AsType[*storm.DRPCExecutionException](err); ok {
		return fmt.Sprintf("exception %q, type %v %s", fault.Msg, fault.IsSetType(), fault.GetType())
	}
	if fault, ok := errors.AsType[thrift.TApplicationException](err); ok {
		return fmt.Sprintf("application exception %d %q", fault.TypeId(), fault.Error())
	}
	return fmt.Sprintf("%d bytes %.40q, error %v", len(result), result, err)
}

// transcript returns a server's answers, by the name of the case.
func transcript(t *testing.T, ports gustcluster.DRPCPorts) map[string]string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	caller := storm.NewDistributedRPCClient(dial(t, ports.Calls))
	topology := storm.NewDistributedRPCInvocationsClient(dial(t, ports.Invocations))
	answers := map[string]string{}
	call := func(name, function, args string, respond func(id string) error) {
		answered := make(chan string, 1)
		go func() { answered <- describe(caller.Execute(ctx, function, args)) }()
		var r *storm.DRPCRequest
		testbed.Must(t, testbed.Await(ctx, name, 50*time.Millisecond, func() (_ bool, err error) {
			r, err = topology.FetchRequest(ctx, function)
			return err == nil && r.RequestID != "", err
		}))
		_, err := strconv.ParseInt(r.RequestID, 10, 64)
		testbed.Must(t, err, respond(r.RequestID))
		answers[name] = describe(r.FuncArgs_, nil) + " => " + <-answered
		testbed.Must(t, topology.Result_(ctx, r.RequestID, "a late result"))
	}
	result := func(text string) func(string) error {
		return func(id string) error { return topology.Result_(ctx, id, text) }
	}
	fail := func(fault *storm.DRPCExecutionException) func(string) error {
		return func(id string) error { return topology.FailRequestV2(ctx, id, fault) }
	}
	call("result", "f", "ä\x00\n", result("ö\U0001F600"))
	call("empty", "", "", result(""))
	call("large", "f", strings.Repeat("a", 1_000_000), result(strings.Repeat("b", 1_000_000)))
	call("failRequest", "f", "a", func(id string) error { return topology.FailRequest(ctx, id) })
	call("failRequestV2 without a type", "f", "a", fail(&storm.DRPCExecutionException{Msg: "own"}))
	for kind := range storm.DRPCExceptionType(4) {
		call("failRequestV2 "+kind.String(), "f", "a", fail(&storm.DRPCExecutionException{Msg: "own", Type: &kind}))
	}
	answers["timeout"] = describe(caller.Execute(ctx, "nobody", "a"))
	r, err := topology.FetchRequest(ctx, "nobody")
	answers["fetch after a timeout"] = fmt.Sprint(r, err)
	answers["unknown id"] = describe("", errors.Join(topology.Result_(ctx, "x", "a"), topology.FailRequest(ctx, "")))
	answers["execute on the other port"] = describe(storm.NewDistributedRPCClient(dial(t, ports.Invocations)).Execute(ctx, "f", "a"))
	answers["result on the other port"] = describe("", storm.NewDistributedRPCInvocationsClient(dial(t, ports.Calls)).Result_(ctx, "1", "a"))
	return answers
}

func TestAnswersAreStorms(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	gustcluster.Need(t, 2)
	const timeout = "drpc.request.timeout.secs: 10"
	theirs, err := gustcluster.NewDRPCPorts()
	ours, err2 := gustcluster.NewDRPCPorts()
	testbed.Must(t, err, err2)
	stock, err := gustcluster.StartStockDRPC(t.Context(), t.TempDir(), theirs.Calls, append(theirs.Conf("localhost"), timeout)...)
	testbed.Must(t, err)
	t.Cleanup(stock.Kill)
	gust, err := gustcluster.StartGustDRPC(t.Context(), t.TempDir(), "127.0.0.1", append(ours.Conf("localhost"), timeout)...)
	testbed.Must(t, err)
	t.Cleanup(gust.Stop)
	expected := transcript(t, theirs)
	if diff := cmp.Diff(expected, transcript(t, ours)); diff != "" {
		t.Errorf("(-stock +gust):\n%s", diff)
	}
	want(t, expected["timeout"], "SERVER_TIMEOUT")
}
