// SPDX-License-Identifier: Apache-2.0

// This file loses a supervisor's machine, and sends the replicas of its states as fast as the disk and TCP allow.

package rig

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/server"
)

func (c *Cluster) stateDir(i int) string { return filepath.Join(c.folder(i), "local", "state") }

// GoWorkersOf are the pids of the Go workers of supervisor i.
func (c *Cluster) GoWorkersOf(i int) ([]int, error) { return goWorkers(c.folder(i)) }

// AllWorkersOf are the pids of the workers of supervisor i, Java's and Go's.
func (c *Cluster) AllWorkersOf(i int) ([]int, error) {
	java, javaErr := c.WorkersOf(i)
	pids, err := c.GoWorkersOf(i)
	return append(java, pids...), errors.Join(javaErr, err)
}

// LoseMachine kills supervisor i and its workers, and removes its keyed states.
func (c *Cluster) LoseMachine(i int) error {
	workers, err := c.AllWorkersOf(i)
	err = errors.Join(err, c.KillSupervisor(i))
	for _, pid := range workers {
		err = errors.Join(err, testbed.Kill(pid))
	}
	return errors.Join(err, os.RemoveAll(server.MemoryDir(c.stateDir(i))), os.RemoveAll(c.stateDir(i)))
}

// eachReplicaFile opens the base files of supervisor i's replicas in turn.
func (c *Cluster) eachReplicaFile(i int, use func(f *os.File, size int64) error) error {
	paths, err := filepath.Glob(filepath.Join(c.stateDir(i), "copies", "base-*"))
	if err != nil {
		return err
	}
	for _, path := range paths {
		f, err := os.Open(path)
		if errors.Is(err, os.ErrNotExist) { // a merge has replaced it
			continue
		}
		if err != nil {
			return err
		}
		info, err := f.Stat()
		if err == nil {
			err = use(f, info.Size())
		}
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// UncacheReplicas drops the replicas of all supervisors from the page cache.
func (c *Cluster) UncacheReplicas() (err error) {
	for i := range c.Supervisors() {
		err = errors.Join(err, c.eachReplicaFile(i, func(f *os.File, size int64) error {
			platform.Uncache(f, 0, size)
			return nil
		}))
	}
	return err
}

// SendReplicas sends the replicas of each supervisor except one over a connection of its own, and returns the bytes that have arrived.
// It begins no further file once it has sent the size of the state, because a host keeps obsolete replicas for a while.
func (c *Cluster) SendReplicas(ctx context.Context, except int, size int64) (bytes int64, err error) {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return 0, err
	}
	defer func() { _ = ln.Close() }() // all connections have been accepted
	arrived := make([]int64, c.Supervisors())
	var begun atomic.Int64
	var group errgroup.Group
	for i := range arrived {
		if i == except {
			continue
		}
		out, err := new(net.Dialer).DialContext(ctx, "tcp", ln.Addr().String())
		if err != nil {
			return 0, errors.Join(err, group.Wait())
		}
		in, err := ln.Accept()
		if err != nil {
			return 0, errors.Join(err, out.Close(), group.Wait())
		}
		group.Go(func() error {
			return errors.Join(c.eachReplicaFile(i, func(f *os.File, length int64) error {
				total := begun.Add(length)
				if total-length >= size {
					return nil
				}
				_, err := io.Copy(out, f)
				return err
			}), out.Close())
		})
		group.Go(func() (err error) {
			// The wrappers hide the methods that would replace the buffer with a small one.
			arrived[i], err = io.CopyBuffer(struct{ io.Writer }{io.Discard}, struct{ io.Reader }{in}, make([]byte, 256<<10))
			return errors.Join(err, in.Close())
		})
	}
	if err := group.Wait(); err != nil {
		return 0, fmt.Errorf("send the replicas: %w", err)
	}
	for _, n := range arrived {
		bytes += n
	}
	return bytes, nil
}
