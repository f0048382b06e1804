// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the topology, whose program is the test binary.

package backup

import (
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	tasks = 3
	keys  = 100_000
	// perCommit is the number of counts in each commit.
	perCommit = 500
	totalKey  = "total"
)

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && slices.Contains([]string{"worker", "--describe", "--component"}, os.Args[1]) {
		t := component.NewTopology("counts").Workers(2).Ackers(1).MaxSpoutPending(tasks).Set("test.out", rig.Setting("OUT"))
		t.Spout("pulse", func() component.Spout { return &pulse{} }).Output("n")
		t.Bolt("count", func() component.Bolt { return &counter{} }).Parallelism(tasks).From("pulse").All()
		program.Main(t)
		return
	}
	m.Run()
}

// pulse emits as fast as its tuples are acked.
type pulse struct{ n int64 }

func (*pulse) Open(*component.Context, *component.SpoutOutput) error { return nil }

func (p *pulse) Next(out *component.SpoutOutput) error {
	p.n++
	return out.Stream("default").Send(component.Options{ID: p.n}, p.n)
}

// counter counts the keys in turn, and also counts its counts. So the total of a consistent state determines all its other values.
type counter struct{ *client.Task }

func keyOf(n uint64) string { return fmt.Sprintf("key %06d", n%keys) }

// check returns the total of a state, or an error if another value does not match it.
func check(content map[string]uint64) (uint64, error) {
	total := content[totalKey]
	for n := range uint64(keys) {
		if want := (total + keys - 1 - n) / keys; content[keyOf(n)] != want {
			return total, fmt.Errorf("with a total of %d, %s has %d instead of %d", total, keyOf(n), content[keyOf(n)], want)
		}
	}
	return total, nil
}

// Prepare writes down what the task finds in its state.
func (c *counter) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if c.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	content := map[string]uint64{}
	for key, value := range c.All(&err) {
		content[string(key)] = binary.BigEndian.Uint64(value)
	}
	if err != nil {
		return err
	}
	total, wrong := check(content)
	dir, _ := ctx.Conf["test.out"].(string)
	def, _ := client.DefinitionOf(ctx) // ForTask has checked it
	return os.WriteFile(filepath.Join(dir, strconv.Itoa(int(def.Task))), fmt.Appendf(nil, "%d %v\n", total, wrong), 0o600)
}

func (c *counter) increment(key string) (before uint64, _ error) {
	value, found, err := c.Get(nil, []byte(key))
	if err != nil {
		return 0, err
	}
	if found {
		before = binary.BigEndian.Uint64(value)
	}
	return before, c.Put([]byte(key), binary.BigEndian.AppendUint64(nil, before+1))
}

func (c *counter) Execute(t *component.Tuple, _ *component.Output) error {
	for range perCommit {
		n, err := c.increment(totalKey)
		if err == nil {
			_, err = c.increment(keyOf(n))
		}
		if err != nil {
			return err
		}
	}
	c.Hold(t)
	return c.CommitAndAck()
}
