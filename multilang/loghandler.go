// SPDX-License-Identifier: Apache-2.0

package multilang

// This file hands a child's log messages to a program of the user's, as Storm hands them to the class of topology.multilang.log.handler.

import (
	"encoding/json"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/multilang/component"
)

// maxUnhandled bounds the bytes that wait for a handler.
const maxUnhandled = 1 << 20

// logHandler is the way to one child's. The zero value takes nothing.
type logHandler struct {
	mu      sync.Mutex    // guards all below
	wake    chan struct{} // nil while no handler runs
	waiting []byte
}

// take says no if there is no handler, or it is too far behind. It never waits.
func (h *logHandler) take(cfg *Config, level component.Level, text string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.wake == nil || len(h.waiting) > maxUnhandled {
		return false
	}
	line, err := json.Marshal(map[string]any{"component": cfg.Component, "task": cfg.Task, "level": int(level), "msg": text})
	h.waiting = append(append(h.waiting, line...), '\n')
	notify(h.wake)
	return err == nil
}

// swap gives what waits, and sets how the next is announced.
func (h *logHandler) swap(wake chan struct{}) (lines []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	lines, h.waiting, h.wake = h.waiting, nil, wake
	return lines
}

// startLogHandler runs the handler, if there is one, until end is called. Without it, messages go to the worker's log; so does what it prints.
func (c *child) startLogHandler(environ []string, mark string) (end func()) {
	command, wait := c.cfg.Settings.LogHandler, c.cfg.Settings.KillWait
	if len(command) == 0 {
		return func() {}
	}
	var parts, printing sync.WaitGroup
	p, err := startHeld(command, environment(environ, c.cfg.Env, mark), c.cfg.Dir, mark, &parts)
	if err != nil {
		c.log.Warn("cannot start the log handler", zap.Strings("command", config.RedactCommand(command)), zap.Error(err))
		return parts.Wait
	}
	wake, over := make(chan struct{}, 1), make(chan struct{})
	c.handler.swap(wake)
	p.stdout.vigil = &vigil{}
	parts.Go(p.await)
	printing.Go(func() { drain(p.stdout, &tail{}, newLimiter(c.log, "output of a log handler")) })
	printing.Go(func() { drain(p.stderr, &tail{}, newLimiter(c.log, "stderr of a log handler")) })
	parts.Go(func() {
		defer closeAll(p.stdin)
		for wake != nil {
			select {
			case <-wake:
			case <-over:
				wake = nil
			}
			lines := c.handler.swap(wake)
			if _, err := p.stdin.Write(lines); err != nil {
				c.log.Warn("log handler no longer accepts messages", zap.Strings("command", config.RedactCommand(command)),
					zap.ByteString("left", append(lines, c.handler.swap(nil)...)), zap.Error(err))
				return
			}
		}
	})
	return func() {
		close(over)
		select {
		case <-p.exited:
		case <-time.After(wait):
		}
		p.end(wait)
		shut := func() { _ = p.stdout.Close(); closeAll(p.stdin, p.stderr) }
		defer time.AfterFunc(killLimit, shut).Stop()
		printing.Wait()
		shut()
		parts.Wait()
	}
}
