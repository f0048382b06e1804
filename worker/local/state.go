// SPDX-License-Identifier: Apache-2.0

package local

// This file runs a server of keyed state beside the topology.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi/server"
)

// stateSubdir holds the files of the state, so that none of them takes the place of a file that the user keeps in the directory.
const stateSubdir = "gust-state"

// stateServer is a running server, or none if socket is "". It outlives the run's context, because bolts commit while they close.
type stateServer struct {
	socket string
	stop   func() error
}

// startState starts a server over dir. If dir is "", it uses a temporary directory, and a failure only concerns bolts that ask for state.
func startState(ctx context.Context, dir string, log *zap.Logger) (stateServer, error) {
	none := stateServer{stop: func() error { return nil }}
	if dir != "" {
		return serveState(ctx, filepath.Join(dir, stateSubdir), log)
	}
	if os.Getenv(server.SocketVariable) != "" {
		return none, nil
	}
	dir, err := os.MkdirTemp("", "gust-state-")
	if err == nil {
		var s stateServer
		if s, err = serveState(ctx, dir, log); err == nil {
			return stateServer{socket: s.socket, stop: func() error { return errors.Join(s.stop(), os.RemoveAll(dir)) }}, nil
		}
		err = errors.Join(err, os.RemoveAll(dir))
	}
	log.Warn("keyed state is not available in this run", zap.Error(err))
	return none, nil
}

// serveState returns when the server is ready, has failed, or ctx has ended.
func serveState(ctx context.Context, dir string, log *zap.Logger) (stateServer, error) {
	if log.Core().Enabled(zap.InfoLevel) && !log.Core().Enabled(zap.DebugLevel) {
		log = log.WithOptions(zap.IncreaseLevel(zap.WarnLevel)) // most topologies have no state, and need not hear of it
	}
	machine, err := server.NewMachine(server.MachineConfig{Dir: dir, FreeOnStop: true}, log.Named("state"))
	if err != nil {
		return stateServer{}, err
	}
	serving, cancel := context.WithCancel(context.WithoutCancel(ctx))
	ended := make(chan error, 1)
	go func() { ended <- machine.Run(serving) }()
	stop := func() error {
		cancel()
		return <-ended
	}
	select {
	case <-machine.Ready():
		return stateServer{socket: machine.Socket(), stop: stop}, nil
	case err := <-ended:
		cancel()
		return stateServer{}, fmt.Errorf("keyed state in %s: %w", dir, err)
	case <-ctx.Done():
		_ = stop() // it only repeats that it was cancelled
		return stateServer{}, fmt.Errorf("wait for the keyed state in %s: %w", dir, ctx.Err())
	}
}
