// SPDX-License-Identifier: Apache-2.0

// The Host, which keeps a JVM running and passes calls to it.

package pluginhost

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// minStartTimeout is the least time that the JVM gets to start and to prepare its plug-ins.
	minStartTimeout = 2 * time.Minute
	// The delay before a restart doubles from firstDelay to maxDelay. It starts over once a JVM has run for stableAfter.
	firstDelay, maxDelay = 250 * time.Millisecond, 15 * time.Second
	stableAfter          = 2 * time.Minute
)

// ErrUnavailable marks a call that was not sent, because the host was not running or the service stayed busy.
var ErrUnavailable = errors.New("the plug-in host is unavailable")

// ErrOptional marks a failed check of plug-ins without which the daemon starts.
var ErrOptional = errors.New("it runs without its plug-ins until they can be loaded")

// Host runs the plug-ins of a daemon. It is safe for concurrent use.
type Host struct {
	cfg    Config
	log    *zap.Logger
	report func(error)
	// command returns the command line of the JVM.
	command func(context.Context) ([]string, error)
	// turns has a channel for each service, which holds a value while a call is in flight.
	turns   map[string]chan struct{}
	started chan struct{}
	// hasRun is true once a JVM has been ready for calls.
	hasRun atomic.Bool
	// temporary is true if each start needs a directory of its own, which is then in cfg.Dir.
	temporary bool

	// mu guards the remaining fields.
	mu sync.Mutex
	// running is nil while there is no JVM that is ready for calls.
	running *process
	// startErr is the error of the last start, or nil if that succeeded.
	startErr error
	// changed is closed and replaced when running or startErr is set.
	changed chan struct{}
}

// New returns a Host, and starts nothing. Run calls report with the cause whenever the JVM ends or cannot be restarted, and with nil
// when it runs again.
func New(cfg Config, log *zap.Logger, report func(error)) *Host {
	h := &Host{
		cfg: cfg, log: log, report: report, turns: map[string]chan struct{}{}, started: make(chan struct{}), temporary: cfg.Dir == "",
		changed: make(chan struct{}),
	}
	h.command = h.cfg.commandLine
	for _, plugin := range cfg.Plugins {
		h.turns[plugin.Service] = make(chan struct{}, 1)
	}
	return h
}

// Started is closed once the first JVM has loaded and prepared all plug-ins, or has failed to and they are optional.
func (h *Host) Started() <-chan struct{} { return h.started }

// HasRun reports whether the plug-ins have ever been loaded.
func (h *Host) HasRun() bool { return h.hasRun.Load() }

// Run keeps a JVM running until ctx ends. It returns an error only if the first start of required plug-ins fails, which usually means that the conf is wrong.
func (h *Host) Run(ctx context.Context) error {
	p, err := h.start(ctx)
	if err != nil && !h.cfg.Optional {
		return err
	}
	close(h.started)
	for failures := 0; ; failures++ {
		if err == nil {
			began := time.Now()
			err = h.serve(ctx, p)
			if time.Since(began) > stableAfter {
				failures = 0
			}
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		delay := backoff.Delay(firstDelay, maxDelay, failures)
		h.log.Error("the plug-in host is down; restarting it", zap.Duration("delay", delay), zap.Error(err))
		h.report(err)
		if err := clock.Wait(ctx, delay); err != nil {
			return err
		}
		if p, err = h.start(ctx); err == nil {
			h.report(nil)
		}
	}
}

// serve waits until the process has ended, and stops it if ctx ends first.
func (h *Host) serve(ctx context.Context, p *process) error {
	select {
	case <-p.done:
		h.publish(nil, nil)
	case <-ctx.Done():
		h.publish(nil, errors.New("the daemon is stopping"))
		p.stop()
	}
	return p.cause
}

// start starts a JVM, waits until its plug-ins are prepared, and offers it to callers.
func (h *Host) start(ctx context.Context) (p *process, err error) {
	defer func() { h.publish(p, err) }()
	conf, err := h.cfg.Conf.JSON()
	if err != nil {
		return nil, err
	}
	if h.temporary {
		if h.cfg.Dir, err = os.MkdirTemp("", "gust-plugins-"); err != nil {
			return nil, fmt.Errorf("create a directory for the JAR of the plug-in host: %w", err)
		}
		defer os.RemoveAll(h.cfg.Dir) //nolint:errcheck // A JVM that has started keeps its JAR open, so nothing needs to stay.
	}
	line, err := h.command(ctx)
	if err != nil {
		return nil, err
	}
	jvm, err := startProcess(line, h.log)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { jvm.kill(ctx.Err()) })()
	timeout := max(minStartTimeout, h.cfg.timeout())
	body := map[string]any{"conf": json.RawMessage(conf), "plugins": h.cfg.Plugins}
	err = jvm.call(call{Service: "host", Method: "start", Body: body}, nil, timeout, fmt.Errorf("the plug-ins were not ready after %v", timeout))
	if err == nil {
		h.hasRun.Store(true)
		h.log.Info("plug-in host started", zap.Int("pid", jvm.cmd.Process.Pid))
		return jvm, nil
	}
	jvm.stop()
	if _, explained := errors.AsType[*PluginError](err); !explained && !errors.Is(err, errEnded) {
		err = jvm.output.explain(err)
	}
	return nil, err
}

func (h *Host) publish(p *process, startErr error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.running, h.startErr = p, startErr
	close(h.changed)
	h.changed = make(chan struct{})
}

// Call calls a method of a service. in and out are the bodies of the call and of the reply, and out may be nil. The call first waits,
// for at most the timeout, for its turn and for a restart that is in progress. Once it is sent, only the reply or the end of the JVM
// ends it, even if ctx ends.
func (h *Host) Call(ctx context.Context, service, method string, in, out any) error {
	turn, timeout := h.turns[service], h.cfg.timeout()
	if turn == nil {
		return fmt.Errorf("no plug-in is configured for the service %s", service)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case turn <- struct{}{}:
		defer func() { <-turn }()
	case <-ctx.Done():
		return fmt.Errorf("%w: the %s is busy with earlier calls", ErrUnavailable, service)
	}
	p, err := h.await(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	late := fmt.Errorf("the %s did not answer within %v (%s), so the JVM was killed", service, timeout, config.GustPluginsTimeoutSecs)
	return p.call(call{Service: service, Method: method, Body: in}, out, timeout, late)
}

// await returns the running process. It waits for a restart, unless the last one has failed.
func (h *Host) await(ctx context.Context) (*process, error) {
	for {
		h.mu.Lock()
		p, err, changed := h.running, h.startErr, h.changed
		h.mu.Unlock()
		if err != nil {
			return nil, fmt.Errorf("it cannot start: %s", err.Error()) // The cause is not wrapped, because it is not this call's.
		}
		if p != nil && !p.ending() {
			return p, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, errors.New("it is being restarted")
		}
	}
}
