// SPDX-License-Identifier: Apache-2.0

package assignfence_test

import (
	"context"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/control/assignfence"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// supervisor reports true for each push that it applies.
type supervisor struct {
	storm.Supervisor
	applied chan bool
}

func (s supervisor) SendSupervisorAssignments(_ context.Context, set *storm.SupervisorAssignments) error {
	s.applied <- set.StormAssignment["wc"].MasterCodeDir == "dir"
	return nil
}

func TestPushesOfFormerLeadersAreIgnored(t *testing.T) {
	t.Parallel()
	for _, guarded := range []bool{true, false} {
		s := supervisor{applied: make(chan bool, 1)}
		processor := storm.NewSupervisorProcessor(s)
		if guarded {
			assignfence.Guard(processor, s, func() { s.applied <- false })
		}
		server := rpc.New(rpc.Config{Addr: "127.0.0.1:0"}, processor, zap.NewNop())
		addr, err := server.Listen()
		if err != nil {
			t.Fatal(err)
		}
		done := make(chan error)
		go func() { done <- server.Run(t.Context()) }()
		t.Cleanup(func() { t.Log("the server has ended:", <-done) })
		client, err := rpc.Dial(t.Context(), addr.String(), rpc.ClientConfig{})
		if err != nil {
			t.Fatal(err)
		}
		set := &storm.SupervisorAssignments{StormAssignment: map[string]*storm.Assignment{"wc": {MasterCodeDir: "dir"}}}
		for i, step := range []struct {
			term int64 // 0 is Storm's Nimbus
			want bool
		}{{2, true}, {2, true}, {3, true}, {2, false}, {0, true}, {3, false}, {5, true}} {
			if step.term == 0 {
				err = storm.NewSupervisorClient(client).SendSupervisorAssignments(t.Context(), set)
			} else {
				err = assignfence.Send(t.Context(), client, step.term, set)
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := <-s.applied; got != (step.want || !guarded) {
				t.Errorf("guarded: %t, push %d of term %d was applied: %t", guarded, i, step.term, got)
			}
		}
		_ = client.Close()
	}
}
