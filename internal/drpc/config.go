// SPDX-License-Identifier: Apache-2.0

// This file reads the server's settings and opens its ports.

package drpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/rpc"
)

// Config holds the settings of a server.
type Config struct {
	// Port is the callers' Thrift port, and InvocationsPort that of topologies. With 0 the system chooses, and Port -1 is none.
	Port, InvocationsPort int
	HTTP                  httpd.Config
	// Calls and Invocations hold the security settings of the two Thrift ports. The server adds the limits.
	Calls, Invocations rpc.Config
	// MaxFrame limits a Thrift message, and with it arguments and results, in bytes.
	MaxFrame int
	// Timeout is the time from a request's arrival until it fails.
	Timeout time.Duration
	// LostAfter is how long a request may outlive the connection that fetched it.
	LostAfter time.Duration
	// MaxQueued limits the requests of one function that no spout has fetched.
	MaxQueued int
	// MaxFunctions limits the functions that have requests or spouts.
	MaxFunctions int
	// MaxBytes limits each of: the requests in progress, the HTTP bodies being received, and the results being sent.
	MaxBytes int64
	// Hold is the longest time that a fetch waits for a request. See spout.patience.
	Hold time.Duration

	tokens *workertoken.Verifier // nil if workers cannot log in with tokens

	gate *authz.Gate // set by Protect
}

const (
	maxHold  = time.Second
	minFrame = 1 << 10
	maxFrame = 1 << 30
)

// ConfigFrom reads a conf. An error names the key.
func ConfigFrom(conf config.Conf) (Config, error) {
	web, err := httpd.ForDRPC(conf)
	cfg := Config{
		Port:            int(conf.Int(config.DrpcPort, -1)),
		InvocationsPort: int(conf.Int(config.DrpcInvocationsPort, 3773)),
		HTTP:            web,
		MaxFrame:        frameLimit(conf),
		Timeout:         requestTimeout(conf),
		LostAfter:       time.Duration(conf.Int(config.GustDrpcLostWorkerSecs, 30)) * time.Second,
		// Storm's Thrift port accepts this many calls for all functions together, so no load that it takes is refused here.
		MaxQueued:    int(conf.Int(config.DrpcQueueSize, 128) + conf.Int(config.DrpcWorkerThreads, 64)),
		MaxFunctions: int(conf.Int(config.GustDrpcMaxFunctions, 1024)),
		Hold:         time.Duration(conf.Int(config.GustDrpcFetchHoldMs, 10)) * time.Millisecond,
	}
	cfg.MaxBytes = max(conf.Int(config.GustDrpcBufferMb, 64)<<20, 4*int64(cfg.MaxFrame))
	if cfg.MaxFrame < minFrame || cfg.MaxFrame > maxFrame {
		err = errors.Join(err, fmt.Errorf("conf key %s: it must be between %d and %d bytes", config.DrpcMaxBufferSize, minFrame, maxFrame))
	}
	if cfg.Hold > maxHold {
		err = errors.Join(err, fmt.Errorf("conf key %s: it must be at most %d", config.GustDrpcFetchHoldMs, maxHold.Milliseconds()))
	}
	cfg.tokens = workertoken.VerifierFor(conf, workertoken.DRPC)
	if cfg.Port >= 0 {
		err = errors.Join(err, thriftauth.Serve(conf, thriftauth.DRPC, cfg.tokens.OrNil(), &cfg.Calls))
	}
	err = errors.Join(err, thriftauth.Serve(conf, thriftauth.DRPCInvocations, cfg.tokens.OrNil(), &cfg.Invocations))
	// A spout may poll several servers in turn, and would neglect the others while this one holds its fetch.
	if len(conf.Strings(config.DrpcServers)) != 1 {
		cfg.Hold = 0
	}
	return cfg, err
}

func frameLimit(conf config.Conf) int {
	return int(conf.Float(config.DrpcMaxBufferSize, rpc.DefaultMaxFrame))
}

func requestTimeout(conf config.Conf) time.Duration {
	return time.Duration(conf.Int(config.DrpcRequestTimeoutSecs, 600)) * time.Second
}

// Listeners are the open ports of a server. Calls is nil if Config.Port is -1.
type Listeners struct {
	Calls, Invocations net.Listener
	HTTP               httpd.Listeners
}

// Listen opens the ports on an address; "" is every address of this machine. If a port is in use and movable accepts its conf key,
// a free port is taken instead. movable may be nil.
func (c *Config) Listen(ctx context.Context, host string, movable func(key string) bool) (l Listeners, err error) {
	moves := func(key string, err error) bool {
		return errors.Is(err, syscall.EADDRINUSE) && movable != nil && movable(key)
	}
	open := func(key string, port int) (net.Listener, error) {
		var lc net.ListenConfig
		one, err := lc.Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if moves(key, err) {
			one, err = lc.Listen(ctx, "tcp", net.JoinHostPort(host, "0"))
		}
		if err != nil {
			return nil, fmt.Errorf("open %s: %w", key, err)
		}
		return one, nil
	}
	l.Invocations, err = open(config.DrpcInvocationsPort, c.InvocationsPort)
	if err == nil && c.Port >= 0 {
		l.Calls, err = open(config.DrpcPort, c.Port)
	}
	if err == nil {
		web := c.HTTP
		if l.HTTP, err = web.Listen(ctx, host); web.Port > 0 && moves(config.DrpcHttpPort, err) {
			web.Port = 0
			l.HTTP, err = web.Listen(ctx, host)
		}
	}
	if err != nil {
		l.Close()
		return Listeners{}, err
	}
	return l, nil
}

// Ports returns the numbers of the open ports by their conf keys.
func (l Listeners) Ports() map[string]int {
	ports := map[string]int{}
	for key, one := range map[string]net.Listener{
		config.DrpcPort: l.Calls, config.DrpcInvocationsPort: l.Invocations, config.DrpcHttpPort: l.HTTP.Plain, config.DrpcHttpsPort: l.HTTP.TLS,
	} {
		if one != nil {
			ports[key] = one.Addr().(*net.TCPAddr).Port //nolint:errcheck // Listen opens only TCP
		}
	}
	return ports
}

// String describes the open ports for people.
func (l Listeners) String() string {
	text := "invocations " + l.Invocations.Addr().String()
	if l.Calls != nil {
		text = "Thrift " + l.Calls.Addr().String() + ", " + text
	}
	if url := l.HTTP.URL(); url != "" {
		return url + "/drpc (" + text + ")"
	}
	return "(" + text + ")"
}

// Close releases the ports. It is needed only if the server is not run.
func (l Listeners) Close() {
	for _, one := range []net.Listener{l.Calls, l.Invocations} {
		if one != nil {
			_ = one.Close() // it fails only if it is closed already
		}
	}
	l.HTTP.Close()
}
