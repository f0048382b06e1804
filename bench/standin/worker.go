// SPDX-License-Identifier: Apache-2.0

// This file is one site's only worker: its assignment, and its two connections with the gateway.

package standin

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

// source is a task and one of its streams. Both are below 128, and so one byte each on the wire.
type source struct{ task, stream byte }

// layout has the tasks of a topology with one spout and bolts of one task.
type layout struct {
	spout, acker source
	border       byte
	bolts        []int32
}

func layoutOf(plan multisite.Plan) (l layout) {
	for _, c := range plan.Components {
		on := func(stream string) source { return source{byte(c.First), byte(slices.Index(c.Streams, stream) + 1)} }
		switch {
		case c.ID == topology.BorderID:
			l.border = byte(c.First)
		case c.ID == topology.AckerID:
			l.acker = on(tuple.AckStream)
		case slices.Contains(c.Streams, tuple.InitStream):
			l.spout = on("default")
		default:
			l.bolts = append(l.bolts, c.First)
		}
	}
	return l
}

// appendFrame takes the number of anchors, the anchors and the values as rest.
func appendFrame(b []byte, task byte, from source, rest []byte) []byte {
	return append(append(binary.BigEndian.AppendUint32(append(b, 0, task), uint32(2+len(rest))), from.task, from.stream), rest...)
}

type worker struct {
	layout
	tasks   []int32
	in, out net.Conn // the gateway's call, and that to its port
	acks    atomic.Int64
	heldUp  atomic.Bool // by the gateway's back-pressure, for any task
}

// join takes the place of Nimbus and the workers in a site, and closes its connections when ctx ends.
func (w *worker) join(ctx context.Context, site *rig.Half, s multisite.Record, tasks ...int32) error {
	site.StopNimbus()
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", site.Host+":0")
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = ln.Close() })
	address, _ := ln.Addr().(*net.TCPAddr)
	a := storm.NewAssignment()
	a.NodeHost, a.ExecutorNodePort = map[string]string{"stand-in": site.Host}, map[storm.ExecutorID]*storm.NodeInfo{}
	w.layout = layoutOf(s.Plan)
	w.tasks = append([]int32{int32(w.acker.task)}, tasks...)
	for _, task := range w.tasks {
		a.ExecutorNodePort[storm.ExecutorID{int64(task), int64(task)}] = &storm.NodeInfo{Node: "stand-in", Port: []int64{int64(address.Port)}}
	}
	if err := site.State.SetAssignment(ctx, s.ID, a); err != nil {
		return err
	}
	if w.in, err = ln.Accept(); err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = w.in.Close() })
	return testbed.Await(ctx, "the gateway's port", poll, func() (bool, error) {
		for _, port := range s.Ports {
			if w.out, err = new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint(site.GatewayHost, ":", port)); err == nil {
				context.AfterFunc(ctx, func() { _ = w.out.Close() })
				return true, w.block(0)
			}
		}
		return false, nil
	})
}

// block tells the gateway that the last n tasks take nothing.
func (w *worker) block(n int) error {
	n = len(w.tasks) - n
	status, err := kryo.AppendObject(nil, kryo.Status{ID: time.Now().UnixNano(), Worker: "stand-in", Free: w.tasks[:n], Blocked: w.tasks[n:]})
	if err == nil {
		_, err = w.in.Write(frame.Append(nil, frame.Status, status))
	}
	return err
}

// read hands tuples to bolt, counts the border's acks, and answers each tree as done. It calls rested when it has worked off what came.
func (w *worker) read(conn net.Conn, bolt func(task int16, values []byte) error, rested func()) error {
	frames := frame.Reader{In: frame.NewInput(conn, frame.NewBudget(1<<20), time.Minute), Max: 1 << 10, Small: 1 << 20}
	var decoder kryo.Decoder
	var answers, values []byte
	for {
		f, err := frames.Next()
		switch {
		case err != nil:
		case f.Kind == frame.Status:
			var status kryo.Status
			decoder.Reset(f.Payload)
			status, err = decoder.Status()
			w.heldUp.Store(len(status.Blocked) > 0)
		case f.Kind != frame.Task:
		case f.Code != int16(w.acker.task) && len(f.Payload) != 2+anchored:
			err = errors.New("a tuple has changed its size")
		case f.Code != int16(w.acker.task):
			err = bolt(f.Code, f.Payload[len(f.Payload)-Size:])
		case f.Payload[0] != w.border:
			w.acks.Add(1)
		default:
			var tree [3]int64
			decoder.Reset(f.Payload[3:])
			tree, _, err = decoder.Tree()
			values = kryo.AppendTree(append(values[:0], 0), tree[0], 0, 0, 2)
			answers = appendFrame(answers, w.border, w.acker, values)
		}
		if err == nil && !frames.Waiting() {
			if rested(); len(answers) > 0 {
				_, err = w.out.Write(answers)
				answers = answers[:0]
			}
		}
		if err != nil {
			return err
		}
	}
}
