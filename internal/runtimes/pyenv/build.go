// SPDX-License-Identifier: Apache-2.0

// This file runs Python and pip.

package pyenv

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	// commandTimeout ends a pip that hangs. Compiling a large package can take most of it.
	commandTimeout = time.Hour
	// keptOutput is how many of a command's last bytes of output are kept, and summaryLength how many of those an error message has.
	keptOutput    = 64 << 10
	summaryLength = 850

	probe = "import os, sys; print('gust', os.path.realpath(sys.executable), sys.version.replace(chr(10), ' '), sep=chr(0))"
)

// CommandError is a failure of Python or pip. Its message has the program's own words.
type CommandError struct {
	what  string
	cause error
	// Output is the end of what the program has printed.
	Output string
}

// Error returns the output from the first line that reports an error, or else its end, as one line.
func (e *CommandError) Error() string {
	text := "\n" + e.Output
	if at := strings.Index(strings.ReplaceAll(text, "\nerror:", "\nERROR:"), "\nERROR:"); at >= 0 {
		text = text[at:]
	}
	text = strings.Join(strings.Fields(text), " ")
	if len(text) > summaryLength {
		text = text[:summaryLength/3] + " ... " + text[len(text)-2*summaryLength/3:]
	}
	return fmt.Sprintf("%s (%v): %s", e.what, e.cause, strings.ToValidUTF8(text, ""))
}

// identify returns the interpreter's real path, and the key of everything that decides an environment's contents.
func (r Request) identify(ctx context.Context) (python, key string, err error) {
	// The shell searches the PATH with the user's rights.
	out, err := r.run(ctx, "run "+r.Interpreter, "/", "/bin/sh", "-c", `exec "$0" "$@"`, r.Interpreter, "-I", "-c", probe)
	if err != nil {
		return "", "", err
	}
	fields := strings.Split(out, "\x00")
	if len(fields) != 3 || !filepath.IsAbs(fields[1]) {
		return "", "", fmt.Errorf("%s is not a Python 3 interpreter", r.Interpreter)
	}
	version, _, _ := strings.Cut(fields[2], "\n")
	hash := sha256.New()
	fmt.Fprintf(hash, "1 %q %q %q\n", r.Owner, fields[1], version)
	if r.User != nil {
		fmt.Fprintf(hash, "uid %d\n", r.User.UID)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Variables)) {
		if strings.HasPrefix(name, "PIP_") || r.Bundle.expands(name) {
			fmt.Fprintf(hash, "%q=%q\n", name, r.Variables[name])
		}
	}
	if err := r.User.Do(func() error { return r.Bundle.digest(hash) }); err != nil {
		return "", "", err
	}
	return fields[1], hex.EncodeToString(hash.Sum(nil)[:16]), nil
}

// build creates an environment in the new directory work, and returns its path.
func (r Request) build(ctx context.Context, python, work string) (string, error) {
	env, source := filepath.Join(work, "env"), filepath.Join(work, "source")
	if err := r.User.Give(work); err != nil {
		return "", err
	}
	if err := r.User.Do(func() error { return r.Bundle.writeTo(source) }); err != nil {
		return "", err
	}
	if _, err := r.run(ctx, "create a virtual environment", source, python, "-I", "-m", "venv", env); err != nil {
		return "", err
	}
	_, err := r.run(ctx, "pip install", source, filepath.Join(env, "bin", "python3"), "-I", "-m", "pip", "install",
		"--prefix", env, "--root", "/", "--target", "", "--no-user", // pip's settings could install elsewhere
		"--no-input", "--disable-pip-version-check", "--progress-bar", "off", "-r", Main)
	if err != nil {
		return "", err
	}
	return env, r.User.Do(func() error { return os.RemoveAll(source) })
}

// run runs a command as the request's user and returns the end of its output. If ctx ends, it kills the command's whole process group.
func (r Request) run(ctx context.Context, what, dir, program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout, errors.New("not finished within an hour"))
	defer cancel()
	var out tail
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = dir, &out, &out, r.User.Process()
	cmd.Env = append([]string{}, r.User.Environ(r.Environ)...)
	for name, value := range r.Variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	err := r.runConfined(cmd)
	if err == nil || errors.Is(err, exec.ErrWaitDelay) {
		return string(out), nil
	}
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	return "", &CommandError{what: what, cause: err, Output: string(bytes.TrimSpace(out))}
}

// runConfined runs a command behind a shell that waits for the end of its input, which comes after Confine.
func (r Request) runConfined(cmd *exec.Cmd) error {
	if r.Confine == nil {
		return cmd.Run()
	}
	cmd.Args = append([]string{"/bin/sh", "-c", `read -r _; exec "$@"`, "sh"}, cmd.Args...)
	cmd.Path = cmd.Args[0]
	gate, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	r.Confine(cmd.Process.Pid)
	_ = gate.Close() // Wait reports a shell that has ended.
	return cmd.Wait()
}

// tail keeps the end of what is written to it.
type tail []byte

func (t *tail) Write(p []byte) (int, error) {
	*t = append(*t, p...)
	*t = (*t)[max(0, len(*t)-keptOutput):]
	return len(p), nil
}
