// SPDX-License-Identifier: Apache-2.0

// This file says what to do about a port that is in use.

package daemoncmd

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
)

// explainPort adds the next step to the error of a daemon whose port is in use. Other errors pass unchanged.
func explainPort(err error, conf config.Conf) error {
	listen, ok := errors.AsType[*net.OpError](err)
	if !ok || !errors.Is(listen, syscall.EADDRINUSE) {
		return err
	}
	addr, ok := listen.Addr.(*net.TCPAddr)
	if !ok {
		return err
	}
	another := "choose another port in storm.yaml"
	for _, key := range conf.Keys() {
		if strings.HasSuffix(key, ".port") && conf.Int(key, 0) == int64(addr.Port) && errcode.NamesKey(err, key) {
			another = fmt.Sprintf("choose another port with -c %s=PORT or in storm.yaml", key)
		}
	}
	return fmt.Errorf("%w; stop the program that listens on port %d (\"lsof -i :%[2]d\" names it), or %s", err, addr.Port, another)
}
