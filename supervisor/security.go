// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file secures the supervisor's Thrift port, and its calls to Nimbus and to other supervisors.

import (
	"errors"
	"net"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/auth"
	"github.com/gust-stream/gust/internal/workertoken"
	"github.com/gust-stream/gust/thrift/rpc"
)

// thriftSettings holds the settings of the port, and the credentials for calls.
type thriftSettings struct {
	server rpc.Config
	// tokens is nil if the port accepts no worker tokens.
	tokens *workertoken.Verifier
	nimbus *auth.Client
	// peers is for calls to other supervisors. They are optional, so a fault in these credentials does not stop this supervisor.
	peers rpc.ClientConfig
}

// readThriftSettings reads the JAAS file, keytabs and key stores that the conf names.
func (c Config) readThriftSettings() (thriftSettings, error) {
	t := thriftSettings{
		server: rpc.Config{
			Addr:    net.JoinHostPort(c.BindHost, strconv.Itoa(c.ThriftPort)),
			Workers: c.ThriftThreads, MaxFrame: c.MaxFrame, MaxRequest: maxFrame, FrameKey: config.SupervisorThriftMaxBufferSize,
		},
		tokens: workertoken.VerifierFor(c.Conf, workertoken.Supervisor),
		peers:  auth.LazyClient(c.Conf, auth.Supervisor).Config(rpc.ClientConfig{}),
	}
	var err error
	t.nimbus, err = auth.NewClient(c.Conf, auth.Nimbus)
	err = errors.Join(auth.Serve(c.Conf, auth.Supervisor, t.tokens.OrNil(), &t.server), err)
	return t, err
}

// CheckCredentials returns the error that New would return for the JAAS file, the keytabs or the key stores.
func (c Config) CheckCredentials() error {
	_, err := c.readThriftSettings()
	return err
}
