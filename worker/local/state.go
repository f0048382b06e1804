// SPDX-License-Identifier: Apache-2.0

package local

// This file runs a server of keyed state beside the topology.

import (
	"context"
	"os"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/state/embedded"
	"github.com/gust-stream/gust/stateapi/server"
)

// stateServer is a running server, or none if socket is "".
type stateServer struct {
	socket string
	stop   func() error
	// server is nil if socket is "".
	server *embedded.Server
	// kept says that the states outlast the run.
	kept bool
}

// startState starts a server over dir. If dir is "", it uses a temporary directory, and a failure only concerns bolts that ask for state.
func startState(ctx context.Context, dir string, log *zap.Logger) (stateServer, error) {
	none := stateServer{stop: func() error { return nil }}
	if dir == "" && os.Getenv(server.SocketVariable) != "" {
		return none, nil
	}
	s, err := embedded.Start(ctx, dir, log)
	switch {
	case err == nil:
		return stateServer{socket: s.Socket(), stop: s.Stop, server: s, kept: dir != ""}, nil
	case dir != "":
		return stateServer{}, err
	}
	log.Warn("keyed state is not available in this run", zap.Error(err))
	return none, nil
}
