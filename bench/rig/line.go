// SPDX-License-Identifier: Apache-2.0

// This file lays a slow or long line from a network namespace to this machine, and a fast one beside it for all that is not measured.

package rig

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"time"

	"github.com/gust-stream/gust/internal/testbed/netem"
)

const (
	lineSpace                   = spacePrefix + "line"
	besideOutside, besideInside = network + "1", network + "2"
	lineOutside, lineInside     = network + "5", network + "6"
)

// Line is that between the gateways of a Pair. There is one at a time, and it takes root's rights.
type Line struct{ emulated *netem.Link }

func veth(name, outside, inside string) error {
	name, in := linkPrefix+name, "ip -n "+lineSpace+" "
	return commands("ip link add "+name+" type veth peer name "+name+" netns "+lineSpace,
		"ip addr add "+outside+"/30 dev "+name, "ip link set "+name+" up", in+"addr add "+inside+"/30 dev "+name, in+"link set "+name+" up")
}

// NewLine lays one that tbf limits to a rate such as "200mbit", or with "" an emulated one with a round trip.
func NewLine(ctx context.Context, rate string, trip time.Duration) (*Line, error) {
	l := &Line{}
	err := errors.Join(removeSpaces(), commands("ip netns add "+lineSpace, "ip -n "+lineSpace+" link set lo up"), veth("beside", besideOutside, besideInside),
		// Linux's default of 4 MB would be what is measured at 50 ms.
		inSpace(ctx, lineSpace, "echo 4096 16384 33554432 > /proc/sys/net/ipv4/tcp_wmem").Run())
	if err == nil && rate != "" {
		err = errors.Join(veth("line", lineOutside, lineInside), commands(
			"tc -n "+lineSpace+" qdisc add dev "+linkPrefix+"line root tbf rate "+rate+" burst 128kb latency 50ms",
		))
	} else if err == nil {
		l.emulated, err = netem.Open(ctx, netem.Config{Ends: [2]netem.End{{Space: lineSpace, Address: lineInside}, {Address: lineOutside}}, MTU: 60000})
		if err == nil {
			l.Set(trip, 0)
		}
	}
	if err != nil {
		return nil, errors.Join(err, l.Remove())
	}
	return l, nil
}

func inSpace(ctx context.Context, space, script string) *exec.Cmd {
	return exec.CommandContext(ctx, "ip", "netns", "exec", space, "bash", "-c", script)
}

// Set gives an emulated line a round trip, and a rate in bits a second or 0.
func (l *Line) Set(trip time.Duration, rate int64) {
	each := netem.Conditions{Delay: trip / 2, Rate: rate}
	l.emulated.Set(each, each)
}

// Limit is the bits a second that bare TCP carries in the second of two seconds.
func (l *Line) Limit(ctx context.Context) (float64, error) {
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.ParseIP(lineOutside)})
	if err != nil {
		return 0, err
	}
	defer func() { _ = ln.Close() }()
	_, port, _ := net.SplitHostPort(ln.Addr().String())
	sender := inSpace(ctx, lineSpace, "exec cat /dev/zero > /dev/tcp/"+lineOutside+"/"+port)
	if err := errors.Join(ln.SetDeadline(time.Now().Add(startLimit)), sender.Start()); err != nil {
		return 0, err
	}
	defer func() { _ = errors.Join(sender.Process.Kill(), sender.Wait()) }() // it has no other end
	conn, err := ln.Accept()
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close() }() // only read
	var n int64
	for range 2 {
		_ = conn.SetDeadline(time.Now().Add(time.Second)) // it is open
		if n, err = io.Copy(io.Discard, conn); !errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, errors.Join(fmt.Errorf("bare TCP ended after %d bytes", n), err)
		}
	}
	return float64(8 * n), nil
}

// Remove takes line and namespace away.
func (l *Line) Remove() (err error) {
	if l.emulated != nil {
		err = l.emulated.Close()
	}
	return errors.Join(err, removeSpaces())
}
