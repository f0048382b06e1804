// SPDX-License-Identifier: Apache-2.0

package multilang

// This file holds the goroutine that reads what a child says.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/gust-stream/gust/multilang/codec"
)

const (
	// batchSize bounds the messages of a batch, apart from those of its last frame.
	batchSize = 256
	// maxHeavy bounds the bytes of a child's messages that wait in the channel; the last of them may go beyond.
	maxHeavy = 1 << 20
)

const (
	// restTime is how long a reader leaves a child alone that has enough to do, so that it is not woken for each message. An idle runtime
	// makes a millisecond of it.
	restTime = 500 * time.Microsecond
	// ampleTuples keep a child busy for longer than that.
	ampleTuples = 16
)

// listener takes all that a child writes for a sign of life: a long message may be on its way for longer than a child may be silent.
type listener struct {
	stdout io.Reader
	child  *child
}

func (l listener) Read(p []byte) (int, error) {
	n, err := l.stdout.Read(p)
	if n > 0 {
		l.child.life.sign(l.child.now())
	}
	return n, err
}

// read takes in messages until the stream ends or one cannot be understood.
func (c *child) read(ctx context.Context, stdout io.Reader, exited <-chan struct{}) {
	stdout = listener{stdout, c}
	r := codec.NewReader(stdout, c.cfg.Settings.Format, c.cfg.Settings.MaxMessage)
	greeted := false
	rest := time.NewTimer(0)
	defer rest.Stop()
	for {
		if c.ample.Load() && !r.Ready() {
			rest.Reset(restTime)
			<-rest.C
		}
		raw, err := r.Next()
		if err != nil {
			c.endOfOutput(r, err, exited)
			return
		}
		c.life.blocked.Store(true)
		now := c.now()
		b := c.batch()
		for {
			b.bytes += len(raw)
			err = c.take(raw, r.Rest(), b, &greeted)
			if b.up && c.decode.framed {
				r = c.frameReader(r, stdout)
				break
			}
			if err != nil || len(b.messages) >= batchSize || !r.Ready() {
				break
			}
			if raw, err = r.Next(); err != nil {
				break
			}
		}
		c.heard(b, now)
		if !c.hand(ctx, b) {
			return
		}
		if err != nil {
			c.fault(err)
			return
		}
	}
}

// hand gives a batch to the executor, by doing its work if it is parked. The child may be heard again then.
func (c *child) hand(ctx context.Context, b *Batch) bool {
	defer c.unblock()
	if c.cfg.TryApply != nil && c.queued.Load() == 0 && c.cfg.TryApply(b) {
		c.vigil.expect = c.working.Load()
		return true
	}
	c.queued.Add(1)
	c.heavy.Add(int64(b.bytes))
	b.queued = true
	select {
	case c.events <- b:
	case <-ctx.Done():
		return false
	}
	for c.heavy.Load() > maxHeavy {
		select {
		case <-c.lighter:
		case <-ctx.Done():
			return false
		}
	}
	return true
}

func (c *child) unblock() {
	c.life.sign(c.now())
	c.life.blocked.Store(false)
}

// endOfOutput waits for the child's own end first, which the exit code is of.
func (c *child) endOfOutput(r *codec.Reader, err error, exited <-chan struct{}) {
	var long *codec.TooLongError
	switch {
	case errors.Is(err, io.EOF):
		c.gone(exited, fmt.Errorf("%w: it closed its stdout", ErrProtocol))
	case errors.Is(err, io.ErrUnexpectedEOF):
		ended := awaitExit(exited)
		c.fault(fmt.Errorf("%w in the middle of a message: %s", ended, excerpt(r.Rest(), nil)))
	case errors.As(err, &long):
		c.fault(fmt.Errorf("%w: %w (%s)", ErrProtocol, err, keyMessageBytes))
	default: // also where a dead child's pipe, which something else held open, was cut off
		c.gone(exited, fmt.Errorf("read from the child: %w", err))
	}
}

// heard notes what messages say of the child's life, and takes pystorm's records.
func (c *child) heard(b *Batch, now int64) {
	if b.up {
		c.life.waiting.Store(c.decode.bolt)
	}
	for i := range b.messages {
		switch b.messages[i].kind {
		case kindSync:
			c.life.beatAnswered(now)
			c.life.waiting.Store(c.decode.bolt)
			c.life.started.Store(true)
		case kindEmit, kindAck:
			c.life.started.Store(true)
			c.reported = ""
		case kindFail: // which follows the report of an exception
			c.life.started.Store(true)
		case kindError:
			c.reported = clip(b.messages[i].text, maxText)
		case kindLog:
			if c.records != nil {
				c.records.take(&b.messages[i])
			}
		default:
		}
	}
}

// take reads one message into a batch; rest is what was read behind it.
func (c *child) take(raw, rest []byte, b *Batch, greeted *bool) error {
	if !*greeted {
		*greeted = true
		b.up = true
		c.decode.batches = packageAnswer.Match(raw)
		if c.greetFramed(raw) || c.greet(raw) {
			return nil
		}
	}
	if c.decode.framed {
		return c.decode.decodeFrame(raw, b)
	}
	m := b.next()
	err := c.decode.decode(raw, m)
	if err == nil {
		return nil
	}
	if !notAMessage(err) {
		b.messages = b.messages[:len(b.messages)-1]
		return fmt.Errorf("%w: %w: %s", ErrProtocol, err, excerpt(raw, nil))
	}
	at, found := c.behindStray(raw, m)
	if !found {
		b.messages = b.messages[:len(b.messages)-1]
		at = len(raw)
	}
	if c.cfg.Settings.LogStray {
		c.stray(raw[:at])
		return nil
	}
	if found {
		b.messages = b.messages[:len(b.messages)-1]
	}
	if c.out.format == codec.JSON {
		rest = nil
	}
	return fmt.Errorf("%w: its stdout is for messages, but it wrote %s: %w (%s: log goes on)", ErrProtocol, excerpt(raw[:at], rest), err, keyStray)
}

// stray logs output that is no message. In msgpack each byte of a text is a message of its own, so they are gathered.
func (c *child) stray(text []byte) {
	c.gathered = append(c.gathered, text...)
	if c.out.format == codec.Msgpack && len(c.gathered) < lineLength && !bytes.HasSuffix(text, []byte("\n")) {
		return
	}
	for line := range strings.Lines(strings.ToValidUTF8(string(c.gathered), "\uFFFD")) {
		if line = strings.TrimRight(line, "\r\n"); line != "" {
			c.strays.line(time.Now(), clip(line, lineLength))
		}
	}
	c.gathered = c.gathered[:0]
}

// greet reads the answer to the handshake. As in Storm a child that says something else first is taken as it is.
func (c *child) greet(raw []byte) bool {
	v, err := codec.Decode(raw, c.cfg.Settings.Format)
	answer, ok := v.(map[string]any)
	if err != nil || !ok {
		return false
	}
	if pid, ok := answer["pid"].(int64); ok && pid > 0 {
		c.ownPid(pid)
	}
	_, command := answer["command"]
	return !command
}

func notAMessage(err error) bool {
	var syntax *codec.SyntaxError
	return errors.As(err, &syntax) || errors.Is(err, errNoCommand)
}

// maxStrayTries bounds how often a message is looked for behind output that is none.
const maxStrayTries = 64

// behindStray finds a message behind other output: print statements end up in front of one. It gives where the message begins.
func (c *child) behindStray(raw []byte, m *message) (int, bool) {
	if c.cfg.Settings.Format != codec.JSON {
		return 0, false
	}
	at := 0
	for range maxStrayTries {
		next := bytes.IndexByte(raw[at:], '{')
		if next < 0 {
			return 0, false
		}
		at += next
		if c.decode.decode(raw[at:], m) == nil {
			return at, true
		}
		at++
	}
	return 0, false
}

// clip shortens a text of a child's.
func clip(text string, most int) string {
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + fmt.Sprintf(" and %d bytes more", len(text)-most)
}

const excerptLength = 200

// excerpt shows the beginning of what a child wrote.
func excerpt(raw, rest []byte) string {
	all := bytes.TrimSpace(raw)
	if len(all) <= excerptLength {
		all = bytes.TrimSpace(append(bytes.Clone(raw), rest[:min(len(rest), excerptLength+1)]...))
	}
	if len(all) > excerptLength {
		return fmt.Sprintf("%q and more", all[:excerptLength])
	}
	return fmt.Sprintf("%q", all)
}
