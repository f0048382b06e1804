// SPDX-License-Identifier: Apache-2.0

// This file runs one job.

package main

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

var errHangs = errors.New("ended at the time limit")

// result is how a job ended.
type result struct {
	job

	err error
	// took includes the build, but not the time waited for JVMs. cpu is the processor time of the test and of the processes that it
	// waited for, and buildCPU that of the compiler and the linker.
	took, waited, cpu, buildCPU time.Duration
	log                         string   // path of its output
	observed                    []string // the inputs that it was seen to use
	leftOut                     []omission
}

func (j job) file(logs, suffix string) string {
	return filepath.Join(logs, regexp.MustCompile(`\W+`).ReplaceAllString(j.name, "-")+suffix)
}

// run builds and runs a job, with its output in a file of the absolute directory logs.
func (j job) run(ctx context.Context, logs string) (r result) {
	r = result{job: j, log: j.file(logs, ".log")}
	events, accesses := j.file(logs, ".events"), j.file(logs, ".accesses")
	root, noRoot := os.Getwd()
	log, err := os.Create(r.log)
	defer func() { _ = errors.Join(log.Close(), os.Remove(events), os.Remove(accesses)) }() // nothing is buffered, and leftovers are overwritten
	if r.err = errors.Join(noRoot, err, os.WriteFile(events, nil, 0o644), os.WriteFile(accesses, nil, 0o644)); r.err != nil {
		return r
	}
	argv := j.argv
	if j.binary != nil {
		if r.buildCPU, r.err = j.build(ctx, log); r.err != nil {
			return r
		}
		argv = append([]string{j.binary.path}, argv...)
		if j.area == "fuzz" { // the workers of a fuzzer would overwrite each other's log of accesses
			argv = append(argv, "-test.fuzzcachedir="+j.binary.path+".corpus")
		} else {
			argv = append(argv, "-test.testlogfile="+accesses)
		}
	}
	cmd := command(ctx, j.dir, argv...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = slices.Concat(cmd.Environ(), j.env, []string{testbed.EventsVariable + "=" + events})
	if r.cpu, err = runTimed(cmd); err != nil {
		r.err = cmp.Or(context.Cause(ctx), err)
	}
	read := func(file string) string {
		data, err := os.ReadFile(file)
		r.err = errors.Join(r.err, err)
		return string(data)
	}
	r.observed = append(loggedInputs(read(accesses), root, filepath.Join(root, j.dir)), declaredInputs(read(events))...)
	slices.Sort(r.observed)
	r.observed, r.leftOut = slices.Compact(r.observed), omissions(read(r.log))
	return r
}

// command returns a command that ends with ctx, together with its children. A test that hangs first prints its goroutines.
//
// It has a session of its own, because Linux divides the processors among sessions first. In a common one, all jobs together would get
// as much as one worker, and a process with a low priority would starve beside the compilers of other jobs.
func command(ctx context.Context, dir string, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error {
		if errors.Is(context.Cause(ctx), errHangs) && strings.HasSuffix(argv[0], ".test") && cmd.Process.Signal(syscall.SIGQUIT) == nil {
			<-time.After(5 * time.Second)
		}
		if argv[0] == "go" && syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) == nil {
			<-time.After(time.Second) // lets it remove its work directory
		}
		return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	return cmd
}

func runTimed(cmd *exec.Cmd) (cpu time.Duration, err error) {
	if err = cmd.Run(); cmd.ProcessState != nil {
		cpu = cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return cpu, err
}
