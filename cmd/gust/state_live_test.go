// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the "gust state" commands of several users against a cluster of separate processes.

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

func TestStatesFromAClientMachine(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Files: []string{filepath.Join("testdata", "states.txt")}, RequireExplicitExec: true,
		Setup: func(env *testscript.Env) error {
			ports, err := testbed.Ports(2)
			for i, port := range ports {
				env.Setenv(fmt.Sprint("Q", i), strconv.Itoa(port))
			}
			if err != nil {
				return err
			}
			return setupScript(env)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){"await": await, "fill": fillState, "rest": askREST},
	})
}

// fillState is the script command "fill DIR TOPOLOGY OWNER TASK COUNT [KEY VALUE]...". It commits COUNT numbered keys and the given
// entries to a task of the component count, with the state server in DIR. A VALUE of "long" is 300,000 bytes. The state stays open if DIR
// ends with "+".
func fillState(ts *testscript.TestScript, _ bool, args []string) {
	task, err := strconv.ParseInt(args[3], 10, 32)
	ts.Check(err)
	count, err := strconv.Atoi(args[4])
	ts.Check(err)
	dir, keep := strings.CutSuffix(args[0], "+")
	state, err := client.Open(context.Background(), client.Config{Socket: ts.MkAbs(dir + "/state.sock"), Wait: time.Minute}, stateapi.Definition{
		Topology: args[1], Owner: args[2], Component: "count", Task: int32(task), Tasks: 2, Shards: 8, Encoder: "json",
	})
	ts.Check(err)
	for i := range count {
		ts.Check(state.Put(fmt.Appendf(nil, `"k%d-%d"`, task, i), []byte(strconv.Itoa(i))))
	}
	for pairs := args[5:]; len(pairs) > 0; pairs = pairs[2:] {
		ts.Check(state.Put([]byte(pairs[0]), []byte(strings.Replace(pairs[1], "long", strings.Repeat("x", 300_000), 1))))
	}
	ts.Check(state.CommitNow())
	if keep {
		ts.Defer(func() { _ = state.Close() }) // the script has removed it
	} else {
		ts.Check(state.Close())
	}
}

// askREST is the script command "rest USER PATH". It prints the status and the body.
func askREST(ts *testscript.TestScript, _ bool, args []string) {
	request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, "http://127.0.0.1:"+ts.Getenv("Q1")+"/api/v1/"+args[1], http.NoBody)
	ts.Check(err)
	request.Close = true
	request.Header.Set("X-Forwarded-User", args[0])
	request.Header.Set("Sec-Fetch-Site", "same-origin") // a browser needs no token to read
	answer, err := http.DefaultClient.Do(request)
	ts.Check(err)
	defer func() { ts.Check(answer.Body.Close()) }()
	body, err := io.ReadAll(answer.Body)
	ts.Check(err)
	fmt.Fprintf(ts.Stdout(), "%d %s", answer.StatusCode, body)
}
