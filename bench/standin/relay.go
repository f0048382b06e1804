// SPDX-License-Identifier: Apache-2.0

// This file is the floor of a gateway pair's latency: two processes that only pass bytes on, with TLS between them.

package standin

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"

	"github.com/gust-stream/gust/federation/sites"
)

// RelayCommand is the first argument with which this program is to call [Relay] with the others.
const RelayCommand = "relay"

// Relay prints where it listens and passes one connection on. Its arguments are an address and, for the far end, a directory with the identity "far".
func Relay(ctx context.Context, args []string, out io.Writer) error {
	ln, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	defer func() { _ = ln.Close() }()
	if _, err := fmt.Fprintln(out, ln.Addr()); err != nil {
		return err
	}
	to, err := new(net.Dialer).DialContext(ctx, "tcp", args[0])
	if err != nil {
		return err
	}
	from, err := ln.Accept()
	if err != nil {
		return err
	}
	if len(args) == 1 {
		to = tls.Client(to, &tls.Config{InsecureSkipVerify: true}) // its own sibling, on loopback
	} else {
		certificate, err := tls.LoadX509KeyPair(sites.Files(args[1], "far"))
		if err != nil {
			return err
		}
		from = tls.Server(from, &tls.Config{Certificates: []tls.Certificate{certificate}})
	}
	_, err = io.Copy(to, from)
	return err
}

// startRelay gives the address of a relay that ends with ctx.
func (e *Ends) startRelay(ctx context.Context, args ...string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	cmd := exec.CommandContext(ctx, self, append([]string{RelayCommand}, args...)...)
	out, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		return "", err
	}
	address, err := bufio.NewReader(out).ReadString('\n')
	e.running.Go(func() error {
		_ = cmd.Wait() // it is killed
		return nil
	})
	return strings.TrimSpace(address), err
}
