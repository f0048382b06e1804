// SPDX-License-Identifier: Apache-2.0

package multilang

// This file starts a child as the leader of a process group.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"syscall"
)

// markVariable is in the environment of a child and of all that it starts, which is how those are found that left its group.
const markVariable = "GUST_MULTILANG_CHILD"

// process is a child that runs.
type process struct {
	cmd    *exec.Cmd
	pid    int
	mark   string
	stdin  *os.File
	stdout *output
	stderr *os.File
	exited chan struct{} // closed when it has ended, before it is reaped
}

// environment is the worker's own with the component's on top; PATH is appended to, as in Storm.
func environment(worker []string, own map[string]string, mark string) []string {
	env := make([]string, 0, len(worker)+len(own)+1)
	path := ""
	for _, entry := range worker {
		name, value, _ := strings.Cut(entry, "=")
		if name == "PATH" {
			path = value
			continue
		}
		if _, ok := own[name]; !ok && name != markVariable {
			env = append(env, entry)
		}
	}
	for name, value := range own {
		if name != "PATH" {
			env = append(env, name+"="+value)
		}
	}
	if more := own["PATH"]; more != "" {
		path = strings.TrimPrefix(path+":"+more, ":")
	}
	if path != "" {
		env = append(env, "PATH="+path)
	}
	return append(env, markVariable+"="+mark)
}

// lookPath finds a program on the child's PATH. A name with a slash is the child's own business, relative to its directory.
func lookPath(name string, env []string, dir string) (string, error) {
	if name == "" {
		return "", errors.New("the command is empty")
	}
	if strings.ContainsRune(name, '/') {
		if filepath.IsAbs(name) {
			return name, nil
		}
		return filepath.Join(dir, name), nil
	}
	path := ""
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, "PATH="); ok {
			path = value
		}
	}
	for _, entry := range filepath.SplitList(path) {
		if !filepath.IsAbs(entry) {
			entry = filepath.Join(dir, entry)
		}
		file := filepath.Join(entry, name)
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return file, nil
		}
	}
	return "", fmt.Errorf("%s: no such program in PATH=%s", name, path)
}

// born is what came of a start.
type born struct {
	p   *process
	err error
}

// startHeld is start on a thread that lives as long as the child, since the kernel takes the end of a child's first thread for its parent's, and
// kills it then.
func startHeld(command, env []string, dir, mark string, group *sync.WaitGroup) (*process, error) {
	started := make(chan born)
	group.Go(func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		p, err := start(command, env, dir, mark)
		started <- born{p, err}
		if err == nil {
			<-p.exited
		}
	})
	b := <-started
	return b.p, b.err
}

// start starts a command.
func start(command, env []string, dir, mark string) (*process, error) {
	if len(command) == 0 {
		return nil, errors.New("there is no command")
	}
	if dir != "" { // exec reports a missing directory as if the program were missing
		if info, err := os.Stat(dir); err != nil {
			return nil, fmt.Errorf("working directory: %w", err)
		} else if !info.IsDir() {
			return nil, fmt.Errorf("working directory %s: %w", dir, syscall.ENOTDIR)
		}
	}
	file, err := lookPath(command[0], env, dir)
	if err != nil {
		return nil, err
	}
	p, err := launch(file, command, env, dir, mark)
	if errors.Is(err, syscall.ENOEXEC) { // a script without a first line that names its interpreter is the shell's
		p, err = launch("/bin/sh", append([]string{"sh", file}, command[1:]...), env, dir, mark)
	}
	if errors.Is(err, fs.ErrNotExist) {
		if _, there := os.Stat(file); there == nil {
			return nil, fmt.Errorf("%w (the file is there: does its interpreter exist?)", err)
		}
	}
	return p, err
}

// pipes are the three of a child; the child's ends are closed once it has them.
type pipes struct {
	stdin, stderr *os.File
	stdout        *output
	theirs        [3]*os.File
}

func openPipes() (p *pipes, err error) {
	p = &pipes{}
	defer func() {
		if err != nil {
			p.close()
			err = fmt.Errorf("make a pipe for a child: %w", err)
		}
	}()
	if p.theirs[0], p.stdin, err = os.Pipe(); err != nil {
		return p, err
	}
	if p.stdout, p.theirs[1], err = openOutput(); err != nil {
		return p, err
	}
	p.stderr, p.theirs[2], err = os.Pipe()
	return p, err
}

func (p *pipes) close() {
	closeAll(p.stdin, p.stderr)
	closeAll(p.theirs[:]...)
	if p.stdout != nil {
		_ = p.stdout.Close()
	}
}

func closeAll(files ...*os.File) {
	for _, f := range files {
		if f != nil {
			_ = f.Close()
		}
	}
}

func launch(file string, args, env []string, dir, mark string) (*process, error) {
	p, err := openPipes()
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{Path: file, Args: args, Env: env, Dir: dir, Stdin: p.theirs[0], Stdout: p.theirs[1], Stderr: p.theirs[2]}
	cmd.SysProcAttr = childAttributes()
	if err := cmd.Start(); err != nil {
		p.close()
		return nil, err
	}
	closeAll(p.theirs[:]...)
	return &process{
		cmd: cmd, pid: cmd.Process.Pid, mark: mark, exited: make(chan struct{}),
		stdin: p.stdin, stdout: p.stdout, stderr: p.stderr,
	}, nil
}
