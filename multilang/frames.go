// SPDX-License-Identifier: Apache-2.0

package multilang

// This file speaks the binary batches of the Python package gust, which package frame describes.

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/multilang/codec"
	"github.com/gust-stream/gust/multilang/internal/frame"
	"github.com/gust-stream/gust/tuple"
)

const (
	batchesVariable = "GUST_MULTILANG_BATCHES"
	batchesVersion  = 1
	// maxNext limits the tuples that a spout is asked for at once.
	maxNext = 256
)

// offerBatches adds the offer to an environment, unless the worker or the component has set the variable.
func offerBatches(environ []string) []string {
	if slices.ContainsFunc(environ, func(entry string) bool { return strings.HasPrefix(entry, batchesVariable+"=") }) {
		return environ
	}
	return append(environ, fmt.Sprint(batchesVariable, "=", batchesVersion))
}

// greetFramed reads an answer to the handshake that accepts batches. It logs any lines before the answer, which the script has printed
// before the package could redirect its output.
func (c *child) greetFramed(raw []byte) bool {
	if c.cfg.Settings.Format != codec.JSON {
		return false
	}
	last := bytes.LastIndexByte(bytes.TrimSuffix(raw, []byte("\n")), '\n') + 1
	v, err := codec.Decode(raw[last:], codec.JSON)
	answer, _ := v.(map[string]any)
	if err != nil || answer["batches"] != int64(batchesVersion) {
		return false
	}
	c.stray(raw[:last])
	c.decode.framed = true
	c.decode.batches = true
	c.out.allowCuts()
	return c.greet(raw[last:])
}

// packageAnswer is how all releases of gust's Python package answer the handshake if they cannot accept batches.
var packageAnswer = regexp.MustCompile(`^\n\{"pid":\d+\}\s*$`)

// frameReader continues where the reader of the handshake's answer has stopped.
func (c *child) frameReader(r *codec.Reader, stdout io.Reader) *codec.Reader {
	return codec.NewReader(io.MultiReader(bytes.NewReader(r.Rest()), stdout), codec.Msgpack, c.cfg.Settings.MaxMessage)
}

// decodeFrame adds the items of a frame to a batch. After an error, the batch has the items before it.
func (d *decoder) decodeFrame(raw []byte, b *Batch) error {
	in := frame.NewCursor(raw)
	items := in.Length(frame.List)
	if items > frame.MaxItems {
		in.Fail("%d items, more than %d", items, frame.MaxItems)
	}
	for ; items > 0 && in.Err() == nil; items-- {
		m := b.next()
		*m = message{refs: m.refs[:0]}
		switch in.Peek() {
		case frame.Tuple:
			d.framedEmit(&in, m)
		case frame.Bytes:
			text := in.Bytes()
			if err := d.decode(text, m); err != nil {
				in.Fail("%v: %s", err, excerpt(text, nil))
			}
		default:
			m.kind, m.ref = kindAck, ref(in.Int())
		}
		if in.Err() != nil {
			b.messages = b.messages[:len(b.messages)-1]
		}
	}
	if err := in.End(); err != nil {
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	return nil
}

func (d *decoder) framedEmit(in *frame.Cursor, m *message) {
	if parts := in.Length(frame.Tuple); parts != 3 {
		in.Fail("an emit of %d parts", parts)
	}
	m.kind = kindEmit
	name := in.Text()
	if m.stream = d.stream(name); m.stream == nil {
		m.text = clip(string(name), excerptLength)
	}
	switch {
	case in.None():
	case d.bolt:
		for n := in.Length(frame.Tuple); n > 0 && in.Err() == nil; n-- {
			m.refs = append(m.refs, ref(in.Int()))
		}
	default:
		m.id = in.Int()
	}
	n := in.Length(frame.Tuple)
	if m.stream != nil && n != len(m.stream.Fields) {
		in.Fail("%d values for the fields %q of stream %q", n, m.stream.Fields, m.stream.Name)
	}
	if m.stream == nil { // applying the emit reports that
		for ; n > 0 && in.Err() == nil; n-- {
			in.Scalar()
		}
	}
	if m.stream == nil || in.Err() != nil {
		return
	}
	if len(d.free) < n {
		d.free = make([]any, max(slabSize, n))
	}
	m.values, d.free = d.free[:n:n], d.free[n:]
	for i := range m.values {
		m.values[i] = in.Scalar()
	}
}

// beginFrame makes sure that a frame for the tuples of a source is open.
func (b *Bolt) beginFrame(s *tuple.Source) error {
	if s == b.source && b.frames.Open() {
		return nil
	}
	if err := b.setSource(s); err != nil {
		return err
	}
	b.out.text = b.frames.Begin(b.out.text, b.head)
	return nil
}

func frameHead(s *tuple.Source) (head []byte, err error) {
	head = frame.AppendLength(nil, frame.Tuple, 4)
	for _, v := range []any{s.Component, s.Stream, s.Task} {
		if head, err = frame.Append(head, v); err != nil {
			return nil, err
		}
	}
	return head, nil
}

// encode returns the pending output with a tuple appended, and the size of the tuple.
func (b *Bolt) encode(r ref, t *tuple.Tuple) (text []byte, size int, err error) {
	if !b.framed {
		text, err = b.write(b.out.text, r, t)
	} else if err = b.beginFrame(t.Source); err == nil {
		text, err = frame.AppendList(frame.AppendInt(frame.AppendLength(b.out.text, frame.Tuple, 1), int64(r)), t.Values)
	}
	return text, len(text) - len(b.out.text), err
}

// appendCommands appends one frame with commands for a spout.
func appendCommands(dst []byte, commands []command) (_ []byte, err error) {
	var list frame.Builder
	dst = list.Begin(dst, nil)
	for _, c := range commands {
		for _, v := range [...]any{c.name, c.id} {
			if dst, err = frame.Append(dst, v); err != nil {
				return dst, err
			}
			list.Count++
		}
	}
	list.End(dst)
	return dst, nil
}
