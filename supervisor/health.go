// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file runs the scripts of storm.health.check.dir.

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"go.uber.org/zap"
)

// ErrUnhealthy is why Run ends after a health check script has found a fault in the machine.
var ErrUnhealthy = errors.New("machine is not healthy")

// maxHealthOutput bounds what is logged of a script's output, in bytes.
const maxHealthOutput = 4 << 10

func healthDir(dir, stormHome string) string {
	if dir == "" || filepath.IsAbs(dir) {
		return dir
	}
	return filepath.Join(stormHome, dir)
}

// watch runs the scripts periodically until one finds a fault; it then returns an error that wraps ErrUnhealthy.
func (h Health) watch(ctx context.Context, logger *zap.Logger) error {
	if h.Dir == "" {
		return nil
	}
	ticker := time.NewTicker(h.Every)
	defer ticker.Stop()
	for {
		if err := h.check(ctx, logger); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// check runs every script once.
func (h Health) check(ctx context.Context, logger *zap.Logger) error {
	scripts, err := h.scripts()
	if err != nil {
		logger.Warn("health check scripts cannot be listed", zap.Error(err))
		return nil
	}
	for _, script := range scripts {
		output, timedOut, err := h.run(ctx, script)
		if err == nil || ctx.Err() != nil {
			continue
		}
		logger.Warn("health check script found a fault", zap.String("script", script), zap.Error(err), zap.ByteString("output", output))
		if !timedOut || h.FailOnTimeout {
			return fmt.Errorf("health check %s: %w: %w", script, ErrUnhealthy, err)
		}
	}
	return nil
}

// HealthResult is the outcome of one health check script.
type HealthResult struct {
	Script string `json:"script"`
	// Status is "success", "failed" or "timeout".
	Status string `json:"status"`
	// Healthy is false if a supervisor would stop because of this result.
	Healthy bool `json:"healthy"`
	// Error says how a script ended that did not succeed, and Output is the beginning of what the script printed.
	Error  string `json:"error,omitempty"`
	Output string `json:"output,omitempty"`
}

// Report runs every script once, also after one has failed.
func (h Health) Report(ctx context.Context) ([]HealthResult, error) {
	scripts, err := h.scripts()
	if err != nil {
		return nil, fmt.Errorf("list the health check scripts: %w", err)
	}
	results := make([]HealthResult, 0, len(scripts))
	for _, script := range scripts {
		output, timedOut, err := h.run(ctx, script)
		result := HealthResult{Script: script, Status: "success", Healthy: err == nil, Output: string(output)}
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case timedOut:
			result.Status, result.Healthy, result.Error = "timeout", !h.FailOnTimeout, "killed after "+h.Timeout.String()
		case err != nil:
			result.Status, result.Error = "failed", err.Error()
		}
		results = append(results, result)
	}
	return results, nil
}

// scripts lists the executable files of the directory.
func (h Health) scripts() ([]string, error) {
	entries, err := os.ReadDir(h.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // Storm's default names a directory that need not be there
	}
	var scripts []string
	for _, entry := range entries {
		script := filepath.Join(h.Dir, entry.Name())
		if info, err := os.Stat(script); err == nil && !info.IsDir() && info.Mode()&0o111 != 0 {
			scripts = append(scripts, script)
		}
	}
	return scripts, err
}

func (h Health) run(ctx context.Context, script string) (output head, timedOut bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, h.Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, script)
	cmd.Stdout, cmd.Stderr = &output, &output
	// On a timeout the script's children are killed too. One that keeps the output open delays us by at most a second.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = time.Second
	if err = cmd.Run(); err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return output, false, nil
	}
	return output, errors.Is(ctx.Err(), context.DeadlineExceeded), err
}

// head keeps the beginning of what is written to it.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	*h = append(*h, p[:min(len(p), maxHealthOutput-len(*h))]...)
	return len(p), nil
}
