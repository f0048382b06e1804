// SPDX-License-Identifier: Apache-2.0

// The second Thrift port, for clients that speak TLS.

package nimbus

import (
	"fmt"
	"net"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/keystore"
	"github.com/gust-stream/gust/thrift/rpc"
)

const tlsPlugin = "org.apache.storm.security.auth.tls.TlsTransportPlugin"

// tlsServer reads the settings of the TLS port from a conf. It returns nil if no port is configured.
func tlsServer(conf config.Conf, listen string) (*rpc.Config, error) {
	if conf.Bool(config.NimbusThriftTlsServerOnly, false) {
		return nil, fmt.Errorf("%s: true is not supported, supervisors and workers need %s", config.NimbusThriftTlsServerOnly, config.NimbusThriftPort)
	}
	port := conf.Int(config.NimbusThriftTlsPort, 0)
	if port <= 0 {
		return nil, nil //nolint:nilnil // the port is optional
	}
	if class := conf.String(config.NimbusThriftTlsTransport, tlsPlugin); class != tlsPlugin {
		return nil, fmt.Errorf("%s: %q is not supported, only %s is", config.NimbusThriftTlsTransport, class, tlsPlugin)
	}
	key := keystore.File{
		Path:     conf.String(config.NimbusThriftTlsServerKeystorePath, ""),
		Password: conf.String(config.NimbusThriftTlsServerKeystorePassword, ""),
	}
	if key.Path == "" {
		return nil, fmt.Errorf("%s needs %s", config.NimbusThriftTlsPort, config.NimbusThriftTlsServerKeystorePath)
	}
	var trust keystore.File
	if conf.Bool(config.NimbusThriftTlsClientAuthRequired, true) {
		trust.Path = conf.String(config.NimbusThriftTlsServerTruststorePath, "")
		trust.Password = conf.String(config.NimbusThriftTlsServerTruststorePassword, "")
		if trust.Path == "" {
			return nil, fmt.Errorf("%s needs %s, or %s: false", config.NimbusThriftTlsPort, config.NimbusThriftTlsServerTruststorePath,
				config.NimbusThriftTlsClientAuthRequired)
		}
	}
	settings, err := keystore.Server(key, trust)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", config.NimbusThriftTlsPort, err)
	}
	return &rpc.Config{
		Addr: net.JoinHostPort(listen, strconv.FormatInt(port, 10)), TLS: settings, Unframed: true,
		// Storm does not limit messages on this unframed port, and answers may be large.
		MaxFrame: max(rpc.LargeFrame, int(conf.Int(config.NimbusThriftTlsMaxBufferSize, 0))), FrameKey: config.NimbusThriftTlsMaxBufferSize,
		MaxBuffered: tlsBuffered,
		Workers:     int(conf.Int(config.NimbusThriftTlsThreads, rpc.DefaultWorkers)),
		QueueLen:    int(conf.Int(config.NimbusQueueSize, rpc.DefaultQueueLen)),
	}, nil
}

// tlsBuffered bounds the memory for large messages on all TLS connections together, in bytes.
const tlsBuffered = 64 << 20
