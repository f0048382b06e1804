// SPDX-License-Identifier: Apache-2.0

// This file builds the test binaries. Each go command first reads and hashes all sources that its packages import, which for a small
// package costs as much as compiling and linking it. One command therefore builds a batch of packages.

package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// batchSize limits a batch, because none of its tests starts before all are built.
const batchSize = 12

// testBinary is built once for all parts of a job.
type testBinary struct {
	path string
	// building is shared by the binaries that compile libraries. Go commands that run side by side would each compile those that are not cached.
	building *sync.Mutex
	// batch is nil for a binary that is built alone.
	batch *batch
	once  sync.Once
	out   bytes.Buffer
	err   error
}

// batch is packages of the main module whose binaries have the same flags and different names.
type batch struct {
	// dir receives the binaries.
	dir      string
	flags    []string
	packages []string
	once     sync.Once
	err      error
}

// binaryName returns the name that the go command gives the test binary of a package.
func binaryName(dir string) string { return path.Base(path.Join(modulePath, dir)) + ".test" }

func (b *batch) accepts(j job) bool {
	nameTaken := slices.ContainsFunc(b.packages, func(dir string) bool { return binaryName(dir) == binaryName(j.dir) })
	return len(b.packages) < batchSize && !nameTaken && slices.Equal(b.flags, j.flags)
}

// formBatches puts the binaries of jobs that start at about the same time into batches, whose directories are in binaries.
func formBatches(jobs []job, binaries string) {
	var batches []*batch
	for _, j := range jobs {
		if j.binary == nil || j.binary.batch != nil || j.compilesLibraries() {
			continue
		}
		i := slices.IndexFunc(batches, func(b *batch) bool { return b.accepts(j) })
		if i < 0 {
			i = len(batches)
			batches = append(batches, &batch{dir: filepath.Join(binaries, "batches", strconv.Itoa(i)), flags: j.flags})
		}
		batches[i].packages = append(batches[i].packages, j.dir)
		j.binary.batch = batches[i]
	}
}

// build provides the job's binary. The processor time of a batch counts for the first of its jobs. If a batch fails, each of its
// binaries is built alone, so that only the jobs with the fault fail.
func (j job) build(ctx context.Context, log io.Writer) (cpu time.Duration, err error) {
	b := j.binary
	b.once.Do(func() {
		if b.batch != nil {
			cpu, b.err = b.batch.take(ctx, j.dir, b.path)
			if b.err == nil {
				return
			}
		}
		b.building.Lock()
		defer b.building.Unlock()
		var alone time.Duration
		alone, b.err = compile(ctx, j.dir, &b.out, proportionalGC(), slices.Concat([]string{"-o", b.path}, j.flags))
		cpu += alone
	})
	fmt.Fprintf(log, "built with: %s\n%s", strings.Join(j.flags, " "), &b.out)
	return cpu, b.err
}

// take builds the batch unless that is done, and moves the binary of one package to a path.
func (b *batch) take(ctx context.Context, dir, to string) (cpu time.Duration, err error) {
	b.once.Do(func() {
		args := slices.Concat([]string{"-o", b.dir + "/"}, b.flags)
		for _, member := range b.packages {
			args = append(args, "./"+member)
		}
		cpu, b.err = compile(ctx, ".", io.Discard, rareGC(), args)
	})
	if b.err != nil {
		return cpu, b.err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return cpu, err
	}
	return cpu, os.Rename(filepath.Join(b.dir, binaryName(dir)), to)
}

// rareGC is the environment in which the compiler and the linker are fastest. It suits the packages of batches, which fit within its limit.
func rareGC() []string { return []string{"GOGC=off", "GOMEMLIMIT=1GiB"} }

// proportionalGC also trades memory for speed, but suits a package of any size.
func proportionalGC() []string { return []string{"GOGC=400"} }

func compile(ctx context.Context, dir string, out io.Writer, env, args []string) (cpu time.Duration, err error) {
	raced := slices.Contains(args, "-race")
	if raced {
		// The detector records each call, so it needs the inlining that scripts/go-settings turns off.
		args = append([]string{"-gcflags=all=-dwarf=false -c=1"}, args...)
	}
	// Debug information takes a third of the linker's time, and stack traces do not need it.
	cmd := command(ctx, dir, append([]string{"go", "test", "-c", "-mod=readonly", "-vet=off", "-ldflags=-w"}, args...)...)
	cmd.Stdout = out
	cmd.Stderr = out
	cmd.Env = append(cmd.Environ(), env...)
	if inOtherModule(dir) {
		workspace, err := filepath.Abs(testbed.Workspace)
		if err != nil {
			return 0, err
		}
		cmd.Env = append(cmd.Env, "GOWORK="+workspace)
	}
	if raced {
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1")
	}
	return runTimed(cmd)
}

func inOtherModule(dir string) bool {
	return matches("compat-tests/...", dir) || matches("bench/...", dir)
}
