// SPDX-License-Identifier: Apache-2.0

// This file gives a site a clock of its own, which a test can set while everything runs. What is set is the time of day, as when a
// machine's clock is: the monotonic clock goes on.

package gustcluster

import (
	"context"
	_ "embed"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

//go:embed clock/clock.c
var javaClock string

//go:embed clock/clock.go.txt
var goClock string

// Clock is the time of day of a site's processes. JVMs get it by LD_PRELOAD, gust by a file more in its package time.
type Clock struct {
	file, library, binary string
}

// NewClock builds gust anew, and what JVMs need, into a folder. The clock is right until it is set.
func NewClock(ctx context.Context, dir string) (*Clock, error) {
	c := &Clock{file: filepath.Join(dir, "clock"), library: filepath.Join(dir, "clock.so"), binary: filepath.Join(dir, "gust")}
	if err := c.Set(0); err != nil {
		return nil, err
	}
	source := filepath.Join(dir, "clock.c")
	if err := os.WriteFile(source, []byte(javaClock), 0o600); err != nil {
		return nil, fmt.Errorf("build a clock: %w", err)
	}
	if _, err := output(ctx, "", "cc", "-std=gnu23", "-O2", "-shared", "-fPIC", "-o", c.library, source, "-ldl"); err != nil {
		return nil, err
	}
	overlay, err := overlayTime(ctx, dir)
	if err != nil {
		return nil, err
	}
	root, err := testbed.Root()
	if err != nil {
		return nil, err
	}
	_, err = output(ctx, root, "go", "build", "-trimpath", "-overlay", overlay, "-o", c.binary, "./cmd/gust")
	return c, err
}

// overlayTime writes what "go build -overlay" takes to add the shift to time.Now.
func overlayTime(ctx context.Context, dir string) (string, error) {
	root, err := output(ctx, "", "go", "env", "GOROOT")
	if err != nil {
		return "", err
	}
	source := filepath.Join(strings.TrimSpace(root), "src", "time")
	text, err := os.ReadFile(filepath.Join(source, "time.go"))
	if err != nil {
		return "", fmt.Errorf("build a clock: %w", err)
	}
	const read = "\nfunc Now() Time {\n\tsec, nsec, mono := runtimeNow()\n"
	if strings.Count(string(text), read) != 1 {
		return "", errors.New("build a clock: time.Now of this Go begins in another way than that of Go 1.27")
	}
	replace := map[string]string{}
	for name, text := range map[string]string{
		"time.go":  strings.Replace(string(text), read, read+"\tsec += *shift\n", 1),
		"shift.go": goClock,
	} {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			return "", fmt.Errorf("build a clock: %w", err)
		}
		replace[filepath.Join(source, name)] = path
	}
	list, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return "", fmt.Errorf("build a clock: %w", err)
	}
	path := filepath.Join(dir, "overlay.json")
	if err := os.WriteFile(path, list, 0o600); err != nil {
		return "", fmt.Errorf("build a clock: %w", err)
	}
	return path, nil
}

// output runs a program and gives what it wrote.
func output(ctx context.Context, dir, name string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, failed.Stderr)
	}
	if err != nil {
		return "", fmt.Errorf("%s %s: %w", name, strings.Join(args, " "), err)
	}
	return string(out), nil
}

// Set sets the clock to so much after the right time, or before it, in whole seconds. All processes see it at once.
func (c *Clock) Set(shift time.Duration) error {
	file, err := os.OpenFile(c.file, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return fmt.Errorf("set the clock: %w", err)
	}
	_, err = file.Write(binary.NativeEndian.AppendUint64(nil, uint64(shift/time.Second)))
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("set the clock: %w", err)
	}
	return nil
}

// env has a process and its children go by the clock.
func (c *Clock) env() []string {
	return []string{"GUST_TEST_CLOCK=" + c.file, "LD_PRELOAD=" + c.library}
}
