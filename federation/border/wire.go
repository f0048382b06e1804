// SPDX-License-Identifier: Apache-2.0

// This file encodes and decodes tuples, both in the frames of workers and in the batches between gateways.

package border

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

const (
	// maxTuple limits the size of a tuple in bytes. A batch ends with the tuple that brings it to batchBytes or
	// batchTuples.
	maxTuple    = 32 << 20
	batchBytes  = 60 << 10
	batchTuples = 1 << indexBits
	maxBatch    = maxTuple + 2*batchBytes
	// window is the credit of a channel: the number of bytes that may be sent but neither released nor evicted (credit.go). The
	// last batch may extend beyond it.
	window = 16 << 20

	anchorSize = 16 // bytes of an encoded anchor: its root id and edge id
	frameHead  = 6  // bytes of the header of a worker's frame: i16 task, i32 length
	batchHead  = 12 // bytes of a batch's header: u64 end position in the sender's buffer, u32 length, both big-endian
)

// task describes one task of the topology.
type task struct {
	component string
	at        multisite.Location
	site      string // the site that runs the task; empty for system and regional tasks, which run in several
	first     int32  // the first task of the task's component
	streams   []string
	// shed has an entry for each of the task's output streams: 1 plus the index of the stream's shedding rule, or 0 if its tuples may not
	// be shed. The entry selects the channel for the stream's tuples (channel.Shed).
	shed []int
	// ack is the id of the task's stream __ack_ack, on which the border acks tuples on its behalf. It is 0 for a spout.
	ack uint64
}

// tasks is the topology's plan, indexed by task id.
type tasks struct {
	all    []task
	ackers []int32
	// detours has the stand-in tasks of this site's detours, whose ids follow the ids of the plan's tasks.
	// detourSite is this site's name if the site has a detour, and otherwise "". Only that site may send tuples through the gateway to its
	// own tasks.
	detours    []detourTask
	detourSite string
	// spout is the task of topology.BorderID, in whose name the border starts the trees of incoming tuples. init is the id of its stream
	// __ack_init.
	spout int32
	init  uint64
	// checkpoints is the task of Storm's checkpoint spout, whose tuples never leave the site, or 0 if there is none.
	checkpoints uint64
	// slid is set if tasks may have changed sites. A buffered tuple may then come from a task that now runs elsewhere.
	slid bool
	at   multisite.Placement

	broadcasts broadcasts
	// here is the site of the border.
	here string
}

func tasksOf(p multisite.Plan) *tasks {
	t := &tasks{all: make([]task, 1), at: p.Placement, slid: p.Placement.After(multisite.Placement{})}
	t.broadcasts = broadcastsOf(p)
	for _, c := range p.Components {
		one := task{component: c.ID, first: c.First, streams: c.Streams, ack: uint64(slices.Index(c.Streams, tuple.AckStream) + 1)}
		for _, stream := range c.Streams {
			rule := slices.IndexFunc(p.Shed, func(s multisite.Shed) bool { return s.Component == c.ID && s.Stream == stream })
			one.shed = append(one.shed, 1+rule)
		}
		for id := c.First; id <= c.Last; id++ {
			one.at = p.Placement.Locate(c, id)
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

// detourTask is a stand-in for one task of a local bolt. Workers send that task's tuples to the stand-in, so that the tuples pass through
// the gateway. The field task is the bolt's real task, and port names the member on whose gateway port the stand-in is placed.
type detourTask struct {
	task int32
	port string
}

func (t *tasks) addDetours(here string, detours []topology.Detour) {
	for _, d := range detours {
		t.detourSite = here
		for _, task := range d.Tasks {
			t.detours = append(t.detours, detourTask{min(max(task, 0), int32(len(t.all)-1)), d.Port})
		}
	}
}

// resolveDetour returns the bolt's real task if task is a detour's stand-in for it. It returns any other task id unchanged.
func (t *tasks) resolveDetour(task uint64) uint64 {
	if i := task - uint64(len(t.all)); i < uint64(len(t.detours)) {
		return uint64(t.detours[i].task)
	}
	return task
}

// isBolt reports whether a task belongs to one of the user's bolts.
func (t *tasks) isBolt(id uint64) bool {
	return id < uint64(len(t.all)) && t.all[id].at.Sites != nil && t.all[id].ack != 0
}

// streamOf returns the name of a tuple's Storm stream, or "" if the emitting task has no stream with that id.
func (t *tasks) streamOf(c *wireTuple) string {
	if c.source >= uint64(len(t.all)) || c.stream-1 >= uint64(len(t.all[c.source].streams)) {
		return ""
	}
	return t.all[c.source].streams[c.stream-1]
}

// channelOf returns the channel for a tuple that the site from sends, or an error if that site may not send it. The check
// matters because a tuple with an unknown task or stream would crash a stock worker.
func (t *tasks) channelOf(c *wireTuple, from string) (channel, error) {
	if stream := t.streamOf(c); stream != "" && !strings.HasPrefix(stream, "__") && t.isBolt(c.task) {
		source, to := &t.all[c.source], &t.all[c.task]
		site := to.destination(c.region)
		usesGateway := site != from || site == t.detourSite
		leaves := source.at.Has(from) && usesGateway
		rerouted := t.slid && source.at.Sites != nil
		allowed := leaves || rerouted
		if allowed && site != "" {
			return channel{site: site, Bolt: to.first, Shed: source.shed[c.stream-1]}, nil
		}
	}
	return channel{}, fmt.Errorf("%w: no channel leads from task %d, stream %d in site %s to task %d",
		frame.ErrMalformed, c.source, c.stream, from, c.task)
}

// runsOrRanIn reports whether a task runs in a site or did so earlier. The task id must have passed channelOf.
func (t *tasks) runsOrRanIn(site string, task uint64) bool {
	return t.all[task].at.Has(site) || t.at.Ran(site, task)
}

// wireTuple is a tuple without its anchors. In a batch it is encoded as four varints (task, source, stream and the length
// of values), followed by values.
//
// The varint of an untracked tuple's task ends with a redundant zero byte. A gateway of gust 0.5.0 or earlier reads the same number from
// it, and tracks the tuple.
type wireTuple struct {
	task, source, stream uint64
	values               []byte
	untracked            bool // the tuple had no anchor, so the receiver starts no tree for it
	// region names the destination of a tuple for a regional task, as 1 plus the index of the site among the task's regions. It is 0 for
	// other tasks. In a batch, it shares a varint with task, in the higher bits.
	region uint64
}

// uvarint decodes a number from the start of b, and returns the remaining bytes in rest. If b does not begin with a valid number, rest is
// nil. A nil b gives a nil rest again, so a caller that decodes several numbers in a row needs to check only the last result.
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

// fromFrame decodes a worker's frame, and returns the encoded anchors separately. The anchors and the values point into the
// frame's payload.
func (c *wireTuple) fromFrame(f frame.Frame) (anchors []byte, err error) {
	b := f.Payload
	c.source, b = uvarint(b)
	c.stream, b = uvarint(b)
	n, b := uvarint(b)
	if b == nil || n > uint64(len(b))/anchorSize {
		return nil, fmt.Errorf("%w: head of a tuple for task %d", frame.ErrMalformed, f.Code)
	}
	c.task, c.values = uint64(f.Code), b[n*anchorSize:]
	c.untracked = n == 0
	return b[:n*anchorSize], nil
}

// fromBatch decodes the first tuple in b, and returns the rest of the batch.
func (c *wireTuple) fromBatch(b []byte) (rest []byte, err error) {
	whole := b
	c.task, b = uvarint(b)
	size := len(whole) - len(b)
	c.region = c.task >> regionShift
	c.task -= c.region << regionShift
	c.untracked = size > 1 && whole[size-1] == 0
	c.source, b = uvarint(b)
	c.stream, b = uvarint(b)
	n, b := uvarint(b)
	if b == nil || n > uint64(len(b)) {
		return nil, fmt.Errorf("%w: tuple extends past the end of its batch", frame.ErrMalformed)
	}
	c.values = b[:n]
	return b[n:], nil
}

func (c *wireTuple) appendToBatch(b []byte) []byte {
	b = binary.AppendUvarint(b, c.task|c.region<<regionShift)
	if c.untracked {
		b[len(b)-1] |= 0x80
		b = append(b, 0)
	}
	for _, n := range [...]uint64{c.source, c.stream, uint64(len(c.values))} {
		b = binary.AppendUvarint(b, n)
	}
	return append(b, c.values...)
}

// appendBatch appends a batch in the form in which it is sent to another gateway. end is its end position.
func appendBatch(b []byte, end uint64, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, end), uint32(len(body))), body...)
}

// appendFrame appends the tuple as a frame for a worker. The tuple gets one anchor, or none if edge is 0.
func (c *wireTuple) appendFrame(b []byte, root, edge int64) []byte {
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

// appendInit appends the __ack_init frame that starts a tree on behalf of the border's spout.
func (t *tasks) appendInit(b []byte, acker int32, root, edge int64) []byte {
	var space [40]byte
	c := wireTuple{task: uint64(acker), source: uint64(t.spout), stream: t.init, values: kryo.AppendTree(space[:0], root, edge, t.spout, 3)}
	return c.appendFrame(b, 0, 0)
}

// appendAck appends the frame by which a bolt acks a tuple.
func (t *tasks) appendAck(b []byte, acker int32, a anchor) []byte {
	var space [40]byte
	c := wireTuple{task: uint64(acker), source: uint64(a.bolt), stream: t.all[a.bolt].ack, values: kryo.AppendTree(space[:0], a.root, a.edge, 0, 2)}
	return c.appendFrame(b, 0, 0)
}

// appendReset appends the frame by which a bolt resets the timeout of a tuple.
func (t *tasks) appendReset(b []byte, acker, bolt int32, root int64) []byte {
	var space [40]byte
	stream := uint64(slices.Index(t.all[bolt].streams, tuple.ResetStream) + 1)
	c := wireTuple{task: uint64(acker), source: uint64(bolt), stream: stream, values: kryo.AppendTree(space[:0], root, 0, 0, 1)}
	return c.appendFrame(b, 0, 0)
}

// anchor links a tuple for a bolt in another site to a tuple tree of this site.
type anchor struct {
	root, edge int64
	bolt       int32
}
