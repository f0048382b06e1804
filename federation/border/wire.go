// SPDX-License-Identifier: Apache-2.0

// This file has the bytes: a tuple as workers send it, and as it lies in a batch between gateways.

package border

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

const (
	// maxTuple bounds a tuple's bytes. A batch ends with the tuple that brings it to batchBytes or batchTuples.
	maxTuple    = 32 << 20
	batchBytes  = 60 << 10
	batchTuples = 1 << indexBits
	maxBatch    = maxTuple + 2*batchBytes
	// window is how many bytes a site may have sent on one way that the other has not released, a last batch aside.
	window = 16 << 20

	anchorSize = 16 // root and edge
	frameHead  = 6  // i16 task, i32 length
	batchHead  = 12 // between gateways: u64 its end in the buffer, u32 its length, big-endian
)

// task is what a border knows of a task.
type task struct {
	site    string // "" for the system's
	first   int32  // of its component
	streams []string
	// shed has way.Shed for each of them.
	shed []int
	// ack is the id of its stream __ack_ack, 0 for a spout.
	ack uint64
}

// tasks is a plan, laid out by task id.
type tasks struct {
	all    []task
	ackers []int32
	// spout is the task of topology.BorderID, and init the id of its stream __ack_init.
	spout int32
	init  uint64
	// checkpoints is the task of topology.CheckpointID, or 0.
	checkpoints uint64
	// slid says that tasks have changed sites, so a tuple may be of a task that is elsewhere by now.
	slid bool
	at   span.Placement
}

func tasksOf(p span.Plan) *tasks {
	t := &tasks{all: make([]task, 1), at: p.Placement, slid: p.Placement.After(span.Placement{})}
	for _, c := range p.Components {
		one := task{first: c.First, streams: c.Streams, ack: uint64(slices.Index(c.Streams, tuple.AckStream) + 1)}
		for _, stream := range c.Streams {
			one.shed = append(one.shed, 1+slices.IndexFunc(p.Shed, func(s span.Shed) bool { return s.Component == c.ID && s.Stream == stream }))
		}
		for id := c.First; id <= c.Last; id++ {
			one.site = p.Placement.SiteOf(c, id)
			t.all = append(t.all, one)
			switch c.ID {
			case topology.AckerID:
				t.ackers = append(t.ackers, id)
			case topology.BorderID:
				t.spout, t.init = id, uint64(slices.Index(c.Streams, tuple.InitStream)+1)
			case topology.CheckpointID:
				t.checkpoints = uint64(id)
			}
		}
	}
	return t
}

// isBolt says whether a task is one of the user's bolts.
func (t *tasks) isBolt(id uint64) bool {
	return id < uint64(len(t.all)) && t.all[id].site != "" && t.all[id].ack != 0
}

// streamOf names the stream that a tuple is on, "" if its source has none of that id.
func (t *tasks) streamOf(c *crossing) string {
	if c.source >= uint64(len(t.all)) || c.stream-1 >= uint64(len(t.all[c.source].streams)) {
		return ""
	}
	return t.all[c.source].streams[c.stream-1]
}

// wayOf finds the way of a tuple that a site sends, and refuses one that it may not. An unknown task or stream would end a stock worker.
func (t *tasks) wayOf(c *crossing, from string) (way, error) {
	if stream := t.streamOf(c); stream != "" && !strings.HasPrefix(stream, "__") && t.isBolt(c.task) {
		source, to := &t.all[c.source], &t.all[c.task]
		if source.site == from && to.site != from || t.slid && source.site != "" {
			return way{site: to.site, Bolt: to.first, Shed: source.shed[c.stream-1]}, nil
		}
	}
	return way{}, fmt.Errorf("%w: no way leads from task %d, stream %d in site %s to task %d", frame.ErrMalformed, c.source, c.stream, from, c.task)
}

// speaksFor says whether a task, which wayOf has found to be one, is or was in a site.
func (t *tasks) speaksFor(site string, task uint64) bool {
	return t.all[task].site == site || t.at.Ran(site, task)
}

// crossing is a tuple without its anchors. In a batch it is four varints, task, source, stream and the length of values, and then those.
type crossing struct {
	task, source, stream uint64
	values               []byte
}

// uvarint takes a number from the start of b. The rest is nil if there is none, so one look after the last of several tells.
func uvarint(b []byte) (n uint64, rest []byte) {
	if len(b) > 0 && b[0] < 0x80 {
		return uint64(b[0]), b[1:]
	}
	n, size := binary.Uvarint(b)
	if size <= 0 {
		return 0, nil
	}
	return n, b[size:]
}

// fromFrame reads a worker's frame, and gives the anchors apart.
func (c *crossing) fromFrame(f frame.Frame) (anchors []byte, err error) {
	b := f.Payload
	c.source, b = uvarint(b)
	c.stream, b = uvarint(b)
	n, b := uvarint(b)
	if b == nil || n > uint64(len(b))/anchorSize {
		return nil, fmt.Errorf("%w: head of a tuple for task %d", frame.ErrMalformed, f.Code)
	}
	c.task, c.values = uint64(f.Code), b[n*anchorSize:]
	return b[:n*anchorSize], nil
}

// fromBatch reads the first tuple of what is left of a batch.
func (c *crossing) fromBatch(b []byte) (rest []byte, err error) {
	c.task, b = uvarint(b)
	c.source, b = uvarint(b)
	c.stream, b = uvarint(b)
	n, b := uvarint(b)
	if b == nil || n > uint64(len(b)) {
		return nil, fmt.Errorf("%w: tuple passes the end of its batch", frame.ErrMalformed)
	}
	c.values = b[:n]
	return b[n:], nil
}

func (c *crossing) appendToBatch(b []byte) []byte {
	for _, n := range [...]uint64{c.task, c.source, c.stream, uint64(len(c.values))} {
		b = binary.AppendUvarint(b, n)
	}
	return append(b, c.values...)
}

// appendBatch appends a batch as it goes to another gateway; end is its position.
func appendBatch(b []byte, end uint64, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, end), uint32(len(body))), body...)
}

// appendFrame appends the tuple for a worker, with one anchor, or none where edge is 0.
func (c *crossing) appendFrame(b []byte, root, edge int64) []byte {
	start := len(b)
	b = append(binary.BigEndian.AppendUint16(b, uint16(c.task)), 0, 0, 0, 0)
	b = binary.AppendUvarint(binary.AppendUvarint(b, c.source), c.stream)
	if edge == 0 {
		b = append(b, 0)
	} else {
		b = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(append(b, 1), uint64(root)), uint64(edge))
	}
	b = append(b, c.values...)
	binary.BigEndian.PutUint32(b[start+2:], uint32(len(b)-start-frameHead))
	return b
}

// appendInit appends the frame that begins a tree in the name of the border's spout.
func (t *tasks) appendInit(b []byte, acker int32, root, edge int64) []byte {
	var space [40]byte
	c := crossing{uint64(acker), uint64(t.spout), t.init, kryo.AppendTree(space[:0], root, edge, t.spout, 3)}
	return c.appendFrame(b, 0, 0)
}

// appendAck appends the frame by which a bolt acks a tuple.
func (t *tasks) appendAck(b []byte, acker int32, a anchor) []byte {
	var space [40]byte
	c := crossing{uint64(acker), uint64(a.bolt), t.all[a.bolt].ack, kryo.AppendTree(space[:0], a.root, a.edge, 0, 2)}
	return c.appendFrame(b, 0, 0)
}

// anchor ties a tuple for a bolt of another site to a tree of this one.
type anchor struct {
	root, edge int64
	bolt       int32
}
