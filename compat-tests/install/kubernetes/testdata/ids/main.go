// SPDX-License-Identifier: Apache-2.0

// Command ids is a topology that keeps unique ids in keyed state, and reports each acked one over UDP to the address in test.reports.
package main

import (
	"fmt"
	"net"
	"os"
	"time"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/program"
	"github.com/gust-stream/gust/stateapi/client"
)

func main() {
	t := component.NewTopology("ids").Workers(2)
	t.Spout("ids", func() component.Spout { return &ids{} }).Output("id")
	t.Bolt("keep", func() component.Bolt { return &keep{} }).Parallelism(2).From("ids").Fields("id")
	program.Main(t)
}

type ids struct {
	reports net.Conn
	last    time.Time
}

func (s *ids) Open(ctx *component.Context, _ *component.SpoutOutput) (err error) {
	s.reports, err = net.Dial("udp", fmt.Sprint(ctx.Conf["test.reports"]))
	return err
}

func (s *ids) Next(out *component.SpoutOutput) error {
	if time.Since(s.last) < 50*time.Millisecond {
		return nil
	}
	s.last = time.Now()
	id := fmt.Sprint("id", s.last.UnixMilli())
	return out.Emit(id, id)
}

func (s *ids) Ack(id any) { fmt.Fprint(s.reports, "ids ", id) }
func (s *ids) Fail(any)   {}

type keep struct{ *client.Task }

func (k *keep) Prepare(ctx *component.Context, out *component.Output) (err error) {
	if ctx.Conf["test.broken"] == true {
		os.Exit(1)
	}
	k.Task, err = client.ForTask(ctx, out)
	return err
}

func (k *keep) Execute(t *component.Tuple, _ *component.Output) error {
	if err := k.Put(fmt.Append(nil, t.Values[0]), []byte("1")); err != nil {
		return err
	}
	k.Hold(t)
	return k.CommitAndAck()
}
