// SPDX-License-Identifier: Apache-2.0

// Tests of several Nimbuses whose ports authenticate their clients.

package nimbus_test

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/certtest"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

func TestSecuredNimbusesReplicateAndFailOver(t *testing.T) {
	t.Parallel()
	ca, jaas := certtest.New(t), filepath.Join(t.TempDir(), "jaas.conf")
	if err := os.WriteFile(jaas, []byte(`StormServer { M required user_storm="x"; }; StormClient { M required username=storm password="x"; };`), 0o600); err != nil {
		t.Fatal(err)
	}
	key := ca.Issue(t, "nimbus", time.Hour, nimbustest.Host)
	for name, conf := range map[string]config.Conf{
		"digest": {config.NimbusThriftTransport: "org.apache.storm.security.auth.digest.DigestSaslTransportPlugin", config.JavaSecurityAuthLoginConfig: jaas},
		"only TLS": {
			config.NimbusThriftTlsServerOnly: true, config.GustTlsKeystorePath: key, config.GustTlsTruststorePath: ca.Trust,
			config.NimbusThriftTlsClientTruststorePath: ca.Trust,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			only, plainAddr := conf.Has(config.NimbusThriftTlsServerOnly), ""
			options := func() nimbustest.Options {
				own := conf.Clone()
				if only {
					own[config.NimbusThriftTlsPort] = int64(testbed.Port(t))
				}
				return nimbustest.Options{Conf: own, Tune: func(c *nimbus.Config) { plainAddr = c.Server.Addr }}
			}
			first := nimbustest.Start(t, options())
			if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", plainAddr); (err != nil) != only || err == nil && conn.Close() != nil {
				t.Errorf("connecting to the non-TLS port: %v", err)
			}
			second := first.AddNimbus(t, options())
			dial := func() *leader.Nimbus {
				limits := rpc.ClientConfig{ConnectTimeout: nimbustest.Limit}
				c, err := leader.Dial(t.Context(), thriftauth.LazyClient(second.Conf, thriftauth.Nimbus).Leader(leader.Config{Seeds: []string{second.Addr()}, RPC: limits}))
				if err != nil {
					t.Fatal(err)
				}
				t.Cleanup(func() { _ = c.Close() })
				return c
			}
			nimbustest.Until(t, "the leader knows the standby", func() bool { return first.BlobMetrics().Nimbuses == 2 })
			twice := config.Conf{config.TopologyMinReplicationCount: int64(2)}
			id := nimbustest.Submit(t, dial().NimbusClient, "words", twice, nimbustest.WordCount(1, 1, 1))
			first.StopNimbus()
			nimbustest.Until(t, "the standby leads", second.Ready)
			if _, err := dial().GetUserTopology(t.Context(), id); err != nil {
				t.Error(err)
			}
		})
	}
}
