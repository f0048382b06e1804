// SPDX-License-Identifier: Apache-2.0

// This file lays a slow line from a network namespace to this machine, and a fast one beside it for all that is not measured.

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
)

const (
	lineSpace                   = spacePrefix + "line"
	besideOutside, besideInside = network + "1", network + "2"
	lineOutside, lineInside     = network + "5", network + "6"
)

// Line is that between the gateways of a Pair. There is one at a time, and it takes root's rights.
type Line struct{}

func veth(name, outside, inside string) error {
	name, in := linkPrefix+name, "ip -n "+lineSpace+" "
	return commands("ip link add "+name+" type veth peer name "+name+" netns "+lineSpace,
		"ip addr add "+outside+"/30 dev "+name, "ip link set "+name+" up", in+"addr add "+inside+"/30 dev "+name, in+"link set "+name+" up")
}

// NewLine lays one that tbf limits to a rate such as "200mbit".
func NewLine(rate string) (*Line, error) {
	l := &Line{}
	err := errors.Join(removeSpaces(), commands("ip netns add "+lineSpace, "ip -n "+lineSpace+" link set lo up"), veth("beside", besideOutside, besideInside))
	if err == nil {
		err = errors.Join(veth("line", lineOutside, lineInside), commands(
			"tc -n "+lineSpace+" qdisc add dev "+linkPrefix+"line root tbf rate "+rate+" burst 128kb latency 50ms",
		))
	}
	if err != nil {
		return nil, errors.Join(err, l.Remove())
	}
	return l, nil
}

func inSpace(ctx context.Context, space, script string) *exec.Cmd {
	return exec.CommandContext(ctx, "ip", "netns", "exec", space, "bash", "-c", script)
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
func (l *Line) Remove() error { return removeSpaces() }
