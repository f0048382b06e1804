// SPDX-License-Identifier: Apache-2.0

package multilang

// This file holds what bolts and spouts share: the child and the goroutines around it.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/multilang/codec"
	"github.com/gust-stream/gust/multilang/component"
)

// Config says what a child is and where it runs.
type Config struct {
	// Command is the program and its arguments: a ShellComponent's execution command and script.
	Command []string
	// Env is the component's own environment on top of Environ, which is the worker's; nil means os.Environ.
	Env     map[string]string
	Environ []string
	// Dir is the working directory, the topology's resources; "" is the worker's own. PidDir is where files are named after the
	// processes' ids; with "" the child gets a temporary directory, which is removed when it has ended.
	Dir, PidDir string
	Component   string
	Task        int32
	// Conf and Context go to the child in the handshake, see Context.
	Conf     map[string]any
	Context  map[string]any
	Settings Settings
	// TryApply applies a batch and does what the executor does after one, if the executor is parked; false if it is not. It is called on
	// a goroutine of the child's. nil: batches always go through the channel, which costs the child the time of a thread's wake-up.
	TryApply func(*Batch) bool
	// Vigils are those of the process; nil: no reader watches its child's pipe.
	Vigils *Vigils
	// Usage measures how busy the child of a bolt is; it may be nil.
	Usage *Usage
}

// child is one child process. Its fields are set before Run, or have an owner named with them.
type child struct {
	cfg      Config
	log      *zap.Logger
	events   chan<- *Batch
	owner    driver
	decode   *decoder
	life     life
	out      outbox
	birth    time.Time
	free     chan *Batch
	done     chan struct{} // closed when nobody takes batches any more
	faults   chan error    // what ends the child, the first counts
	strays   *limiter      // the reader's, as the next
	gathered []byte        // output that is no message
	lines    tail
	handler  logHandler
	records  *pystormLog // the reader's; nil for most
	wanting  atomic.Bool // the executor waits for room
	wake     *Batch
	vigil    vigil        // the reader's
	working  atomic.Bool  // it has tuples
	ample    atomic.Bool  // it has so many that it will not wait for one soon, nor for an answer
	queued   atomic.Int64 // batches in the channel: while there are some, no other may overtake them
	heavy    atomic.Int64 // bytes of their messages
	lighter  chan struct{}
	pids     []string // files in PidDir; the reader's until it has ended
	reported string   // the last error that the child reported, "" once it has worked on; the reader's until it has ended
}

// driver is a Bolt or Spout: what batches are applied to. Its methods run on the executor's goroutine.
type driver interface {
	core() *executorSide
	// start is told of the end of the handshake, apply is given a message, applied follows the last one of a batch.
	start()
	apply(m *message) error
	applied()
}

// executorSide is what a driver keeps on the executor's goroutine.
type executorSide struct {
	child  *child
	runner component.Runner
	up     bool // the handshake is done
	framed bool // the child has accepted binary batches
	broken bool // the child is given up: what still comes of it is left out
}

func newChild(cfg Config, owner driver, decode *decoder, events chan<- *Batch, log *zap.Logger) *child {
	cfg.Settings = cfg.Settings.withDefaults()
	c := &child{
		cfg: cfg, log: log, events: events, owner: owner, decode: decode, birth: time.Now(),
		free: make(chan *Batch, 4), done: make(chan struct{}), lighter: make(chan struct{}, 1), faults: make(chan error, 1),
		strays: newLimiter(log, "child process wrote output that is not a multilang message"),
	}
	c.out.format = cfg.Settings.Format
	c.out.wake = make(chan struct{}, 1)
	c.life.usage = cfg.Usage
	c.life.stride.Store(1)
	c.life.waiting.Store(true)
	c.wake = &Batch{from: owner}
	c.vigil.all = cfg.Vigils
	return c
}

// now is the time of a steady clock.
func (c *child) now() int64 { return int64(time.Since(c.birth)) }

// fault ends the child; only the first reason is kept.
func (c *child) fault(err error) {
	select {
	case c.faults <- err:
	default:
	}
}

// Run starts the child and everything around it, and returns when all of it is gone: nil if ctx ended, else a *ChildError, which
// the executor is given with the last batch too.
func (c *child) run(ctx context.Context) error {
	defer close(c.done)
	failed := &ChildError{Component: c.cfg.Component, Task: c.cfg.Task, Command: c.cfg.Command}
	if err := c.liveWithPidDir(ctx, failed); err != nil {
		// storm.py reports an exception and ends without a word on stderr, and most tools show only a component's last error.
		failed.Cause, failed.Reported = err, c.reported
	}
	if c.records != nil {
		closeAll(c.records.file)
	}
	c.cfg.Usage.ended()
	if ctx.Err() != nil {
		return nil
	}
	select {
	case c.events <- &Batch{from: c.owner, end: failed}:
	case <-ctx.Done():
	}
	return failed
}

// liveWithPidDir is live with a temporary pid directory if none is configured: the protocol obliges every child to create a file there.
func (c *child) liveWithPidDir(ctx context.Context, failed *ChildError) error {
	if c.cfg.PidDir == "" {
		dir, err := os.MkdirTemp("", "gust-pids-")
		if err != nil {
			return fmt.Errorf("%w: create its pid directory: %w", ErrStart, err)
		}
		defer os.RemoveAll(dir) //nolint:errcheck // at worst an empty file stays in the temporary directory
		c.cfg.PidDir = dir
	}
	return c.live(ctx, failed)
}

// live is a child's life; the error is why it ended.
func (c *child) live(ctx context.Context, failed *ChildError) error {
	hello, err := c.handshake()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrStart, err)
	}
	if err := adoptOrphans(); err != nil {
		c.log.Warn("orphans of children may stay as zombies", zap.Error(err))
	}
	environ := c.cfg.Environ
	if environ == nil {
		environ = os.Environ()
	}
	mark := fmt.Sprintf("%d-%d-%d", os.Getpid(), c.cfg.Task, c.birth.UnixNano())
	defer c.startLogHandler(environ, "log-"+mark)()
	var reading, others sync.WaitGroup
	environ = offerBatches(environment(environ, c.cfg.Env, mark))
	p, err := startHeld(c.cfg.Command, environ, c.cfg.Dir, mark, &others)
	if err != nil {
		others.Wait()
		return fmt.Errorf("%w: %w", ErrStart, err)
	}
	c.log.Info("child started", zap.Strings("command", config.RedactCommand(c.cfg.Command)), zap.Int("pid", p.pid))
	c.notePid(strconv.Itoa(p.pid))
	c.life.sign(c.now())

	c.decode.stormPy = hasStormPy(c.cfg.Command, environ, c.cfg.Dir)
	p.stdout.vigil = &c.vigil
	stop, cancel := context.WithCancel(ctx)
	defer cancel()
	reading.Go(func() { c.read(stop, p.stdout, p.exited) })
	others.Go(p.await)
	others.Go(func() { c.write(p.stdin, hello, p.exited) })
	others.Go(func() { drain(p.stderr, &c.lines, newLimiter(c.log, "stderr of a child")) })

	cause := c.watch(ctx, p)
	failed.Exit = p.end(c.cfg.Settings.KillWait)
	c.out.close()
	closeAll(p.stdin)
	// Whatever held the pipes open is gone, so that they end; what a process that cannot be killed holds is cut off.
	cut := time.AfterFunc(killLimit, func() { closeAll(p.stderr) })
	c.finish(&reading, p.stdout)
	cancel()
	others.Wait()
	cut.Stop()
	_ = p.stdout.Close()
	closeAll(p.stderr)
	select { // what it said last explains its end better than the end itself
	case said := <-c.faults:
		if errors.Is(cause, ErrExited) {
			cause = said
		}
	default:
	}
	failed.Lines = c.lines.last()
	for _, file := range c.pids {
		_ = os.Remove(file)
	}
	return cause
}

// finish waits until the reader has taken in all that the child said. The executor may take its time for that.
func (c *child) finish(reading *sync.WaitGroup, stdout io.Closer) {
	over := make(chan struct{})
	go func() {
		reading.Wait()
		close(over)
	}()
	tick := time.NewTicker(killLimit)
	defer tick.Stop()
	for {
		select {
		case <-over:
			return
		case <-tick.C:
			if !c.life.blocked.Load() {
				_ = stdout.Close()
			}
		}
	}
}

// notePid makes a file that tells the supervisor what to kill if the worker cannot.
func (c *child) notePid(pid string) {
	file := filepath.Join(c.cfg.PidDir, pid)
	f, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		c.log.Warn("cannot write the pid file of a child process", zap.Error(err))
		return
	}
	_ = f.Close()
	c.pids = append(c.pids, file)
}

// ownPid notes a process id that the child told: where the command is a script that starts something, it is not the one we know.
func (c *child) ownPid(pid int64) {
	if c.records != nil {
		c.records.pid = pid
	}
	c.pids = append(c.pids, filepath.Join(c.cfg.PidDir, strconv.FormatInt(pid, 10)))
}

// handshake is the first message to the child.
func (c *child) handshake() ([]byte, error) {
	var conf map[string]any
	c.records, conf = newPystormLog(&c.cfg, c.log)
	context := c.cfg.Context
	if conf == nil {
		conf = map[string]any{}
	}
	if context == nil {
		context = map[string]any{}
	}
	f := c.cfg.Settings.Format
	text, err := codec.Append(nil, f, map[string]any{"conf": conf, "pidDir": c.cfg.PidDir, "context": context})
	if err != nil {
		return nil, fmt.Errorf("write the handshake: %w", err)
	}
	return codec.End(text, f), nil
}

// watch waits for whatever ends the child.
func (c *child) watch(ctx context.Context, p *process) error {
	s := c.cfg.Settings
	every := min(s.Beat, s.Timeout/4)
	tick := time.NewTicker(every)
	defer tick.Stop()
	slow := time.NewTicker(time.Minute)
	defer slow.Stop()
	var sweep sweeper
	last := c.now()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-c.faults:
			return err
		case <-p.exited:
			return ErrExited
		case <-slow.C:
			sweep.sweep()
		case <-tick.C:
			now := c.now()
			_, paused := clock.ForgivePause(time.Duration(now-last), 2*every+time.Second)
			last = now
			if paused || c.queued.Load() > 0 { // With messages still queued, the child may be waiting for an answer.
				c.life.sign(now)
			}
			limit := s.Timeout
			if !c.life.started.Load() {
				limit = s.StartTimeout
			}
			if silent := c.life.silent(now); silent > limit {
				return fmt.Errorf("%w: nothing for %s", ErrUnresponsive, silent.Round(time.Second/10))
			}
			if used := c.memory(p); used > s.MemoryMB<<20 {
				return fmt.Errorf("%w: %d MB with its own children, %s is %d", ErrMemory, used>>20, keyMemory, s.MemoryMB)
			}
		}
	}
}

// memory is 0 where no bound is set, since measuring it costs.
func (c *child) memory(p *process) int64 {
	if c.cfg.Settings.MemoryMB <= 0 {
		return 0
	}
	return p.memory()
}
