// SPDX-License-Identifier: Apache-2.0

//go:build soak

// This file has the faults of TestLeaders, and the commands that they interrupt. A command may fail, but not with an internal error.

package soak

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// outage is how long a fault lasts: for up to twice the session timeout.
func (f *fleet) outage(ctx context.Context) error {
	return clock.Wait(ctx, time.Duration(1+f.random.IntN(20))*time.Second)
}

func (f *fleet) killLeader(ctx context.Context) error {
	name, err := f.Leader(ctx)
	if err != nil {
		return err
	}
	f.Daemon(name).Kill()
	if _, err := f.Leader(ctx); err != nil {
		return err
	}
	return f.StartDaemon(ctx, name)
}

func (f *fleet) pauseLeader(ctx context.Context) error {
	name, err := f.Leader(ctx)
	if err != nil {
		return err
	}
	f.Daemon(name).Signal(syscall.SIGSTOP)
	defer f.Daemon(name).Signal(syscall.SIGCONT)
	return f.outage(ctx)
}

func (f *fleet) partitionLeader(ctx context.Context) error {
	name, err := f.Leader(ctx)
	if err != nil {
		return err
	}
	f.links[name].Block(true)
	defer f.links[name].Block(false)
	return f.outage(ctx)
}

func (f *fleet) loseDisk(ctx context.Context) error {
	name := pick(f.random, f.Nimbuses())
	f.Daemon(name).Kill()
	if err := os.RemoveAll(f.LocalDir(name)); err != nil {
		return err
	}
	return f.StartDaemon(ctx, name)
}

func (f *fleet) killMember(ctx context.Context) error {
	f.ensemble.Kill(f.random.IntN(zktest.Members))
	return errors.Join(f.outage(ctx), f.ensemble.Start(ctx))
}

func (f *fleet) freezeMember(ctx context.Context) error {
	f.ensemble.Freeze(f.random.IntN(zktest.Members))
	return errors.Join(f.outage(ctx), f.ensemble.Start(ctx))
}

func (f *fleet) loseQuorum(ctx context.Context) error {
	first := f.random.IntN(zktest.Members)
	f.ensemble.Kill(first)
	f.ensemble.Kill((first + 1) % zktest.Members)
	return errors.Join(f.outage(ctx), f.ensemble.Start(ctx))
}

// abuseDRPC sends requests whose answers it never reads, and calls a function that nobody serves.
func (f *fleet) abuseDRPC(ctx context.Context) error {
	for i := range 100 {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", fmt.Sprint("127.0.0.1:", f.ports.HTTP))
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		if _, err := fmt.Fprintf(conn, "GET /drpc/f%d-%d/a HTTP/1.1\r\nHost: localhost\r\n\r\n", f.serial, i); err != nil {
			return err
		}
	}
	conn, err := rpc.Dial(ctx, fmt.Sprint("127.0.0.1:", f.ports.Calls), rpc.ClientConfig{CallTimeout: limit})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	_, err = storm.NewDistributedRPCClient(conn).Execute(ctx, "nobody", "a")
	if fault, ok := errors.AsType[*storm.DRPCExecutionException](err); !ok || fault.GetType() != storm.DRPCExceptionType_SERVER_TIMEOUT {
		return errors.Join(errors.New("a function that nobody serves does not time out"), err)
	}
	return nil
}

// unclear passes on only an error that tells the caller nothing.
func unclear(err error) error {
	if err != nil && strings.Contains(err.Error(), "Internal error") {
		return err
	}
	return nil
}

// submitBrief submits a topology whose name makes the notifier fail. If that was accepted, the topology must run. It is then killed.
func (f *fleet) submitBrief(ctx context.Context) error {
	name := fmt.Sprint("notifier-", []string{"throws", "loops", "exits"}[f.serial%3], f.serial)
	refused := f.submit(ctx, name)
	if refused == nil {
		err := eventually(ctx, "acks of the accepted topology "+name, func(context.Context) error {
			acks, err := os.ReadFile(f.out + "/" + name)
			if err == nil && len(acks) == 0 {
				err = errors.New("it has none")
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return errors.Join(unclear(refused), f.end(ctx, name))
}

// end kills a topology if it exists, and waits until it is gone.
func (f *fleet) end(ctx context.Context, name string) error {
	return eventually(ctx, "the end of "+name, func(ctx context.Context) error {
		id, err := f.TopologyID(ctx, name)
		if err == nil && id != "" {
			err = f.KillTopology(ctx, name)
		}
		return err
	})
}

func (f *fleet) updateBlob(ctx context.Context) error {
	content := fmt.Sprint("version ", f.serial)
	err := f.PutBlob(ctx, gustcluster.UsersBlob, []byte(content), true)
	if err == nil {
		f.blobs = nil
	}
	f.blobs = append(f.blobs, content)
	return unclear(err)
}

func (f *fleet) rebalance(ctx context.Context) error {
	return unclear(f.gust(ctx, "storm", "rebalance", f.touched, "-w", "0", "-n", "1"))
}

func (f *fleet) move(ctx context.Context) error {
	id, err := f.SupervisorID([]string{supA, supB}[f.serial%2])
	if err == nil {
		err = f.gust(ctx, "move", f.touched, "numbers", "--to", id)
	}
	return unclear(err)
}
