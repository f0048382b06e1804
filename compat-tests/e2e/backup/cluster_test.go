// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs commands on a cluster and reads its states.

package backup

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

type cluster struct {
	*rig.Cluster
	t *testing.T
}

func start(t *testing.T, more []string, supervisors ...string) cluster {
	t.Helper()
	return cluster{rig.Start(t, rig.Options{Supervisors: supervisors, More: more}), t}
}

// command returns "gust state" with arguments.
func (c cluster) command(args ...string) *exec.Cmd {
	c.t.Helper()
	gust, err := testbed.Binary()
	c.Must(err)
	cmd := exec.CommandContext(c.t.Context(), gust, append([]string{"state"}, args...)...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(c.Dir, "conf"))
	return cmd
}

// run runs a command that must succeed, and decodes its JSON unless result is nil.
func (c cluster) run(result any, args ...string) {
	c.t.Helper()
	var errs strings.Builder
	cmd := c.command(append(args, "--json")...)
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("%v: %v\n%s%s", args, err, out, &errs)
	}
	if result != nil {
		c.Must(json.Unmarshal(out, result))
	}
}

// refused runs a command that must fail with a message.
func (c cluster) refused(want string, args ...string) {
	c.t.Helper()
	if out, err := c.command(args...).CombinedOutput(); err == nil || !strings.Contains(string(out), want) {
		c.t.Fatalf("%v should fail with %q: %v\n%s", args, want, err, out)
	}
}

// call runs do with a connection to Nimbus.
func (c cluster) call(do func(context.Context, relay.Caller) error) error {
	return c.Ask(c.t.Context(), func(ctx context.Context, nimbus *leader.Nimbus) error {
		client := relay.NewClient(func(ctx context.Context) (relay.Conn, error) {
			return rpc.Dial(ctx, nimbus.Addr(), rpc.ClientConfig{})
		})
		defer client.Close()
		return do(ctx, client)
	})
}

// totals returns the total of each of a topology's states, which must all be consistent. It returns nil if they cannot be read.
func (c cluster) totals(topology string) (totals []uint64) {
	c.t.Helper()
	err := c.call(func(ctx context.Context, nimbus relay.Caller) error {
		cut, err := relay.OpenCut(ctx, nimbus, relay.Scope{Topology: topology})
		if err != nil {
			return err
		}
		defer cut.Close(ctx)
		for i := range cut.States {
			content := map[string]uint64{}
			if err := cut.Read(ctx, i, func(r relay.Record) error { return apply(content, r) }); err != nil {
				return err
			}
			total, err := check(content)
			c.Must(err)
			totals = append(totals, total)
		}
		return nil
	})
	if err != nil {
		return nil
	}
	return totals
}

func apply(content map[string]uint64, r relay.Record) error {
	if r.Kind == relay.Image {
		return segment.Each(r.Data, func(key []byte, v segment.Value) bool {
			content[string(key)] = binary.BigEndian.Uint64(v.Bytes)
			return true
		})
	}
	return stateapi.Operations(r.Data, func(op byte, key, value []byte) error {
		if delete(content, string(key)); op == stateapi.OpPut {
			content[string(key)] = binary.BigEndian.Uint64(value)
		}
		return nil
	})
}

func (c cluster) expect(topology string, want []uint64) {
	c.t.Helper()
	if got := c.totals(topology); !slices.Equal(got, want) {
		c.t.Fatalf("%s has the totals %v instead of %v", topology, got, want)
	}
}

// submit submits the topology, checks that its tasks find the given totals, and waits until each has counted more.
func (c cluster) submit(topology string, want []uint64, more uint64) {
	c.t.Helper()
	out := c.t.TempDir()
	c.Must(c.Submit(topology, map[string]string{"OUT": out}))
	for task := range tasks {
		var found []byte
		c.Await("the tasks of "+topology, func() bool {
			found, _ = os.ReadFile(filepath.Join(out, strconv.Itoa(task)))
			return len(found) > 0
		})
		if string(found) != fmt.Sprintf("%d <nil>\n", want[task]) {
			c.t.Fatalf("task %d should find the total %d, and finds %s", task, want[task], found)
		}
	}
	c.Await("more counts", func() bool {
		totals := c.totals(topology)
		return len(totals) == tasks && slices.Min(totals) >= slices.Max(want)+more
	})
}
