// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file secures the supervisor's Thrift port, and its calls to Nimbus and to other supervisors.

import (
	"errors"
	"net"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/rpc"
)

// thriftSettings holds the settings of the port, and the credentials for calls.
type thriftSettings struct {
	server rpc.Config
	// tokens is nil if the port accepts no worker tokens.
	tokens *workertoken.Verifier
	nimbus *thriftauth.Client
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
		peers:  thriftauth.LazyClient(c.Conf, thriftauth.Supervisor).Config(rpc.ClientConfig{}),
	}
	var err error
	t.nimbus, err = thriftauth.NewClient(c.Conf, thriftauth.Nimbus)
	err = errors.Join(thriftauth.Serve(c.Conf, thriftauth.Supervisor, t.tokens.OrNil(), &t.server), err)
	return t, err
}

// CheckCredentials returns the error that New would return for the JAAS file, the keytabs or the key stores.
func (c Config) CheckCredentials() error {
	_, err := c.readThriftSettings()
	return err
}
