// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file repeats the tests with Storm's client and server under authentication and TLS.

package wire

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

// withoutHostNames is the option that a supervisor gives to Java workers with TLS. Storm's client cannot connect without it.
const withoutHostNames = "-Dorg.apache.storm.shade.io.netty.handler.ssl.defaultEndpointVerificationAlgorithm=NONE"

func TestProtectedLinksWithStorm(t *testing.T) {
	tls := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers()
	secret := config.Conf{config.StormMessagingNettyAuthentication: true, config.StormZookeeperTopologyAuthPayload: "a:b", config.TopologyName: "wire"}
	for name, conf := range map[string]config.Conf{"Secret": secret, "TLS": tls, "Both": config.Merge(tls, secret)} {
		t.Run(name, func(t *testing.T) {
			var options []string
			for key, value := range conf {
				text, err := json.Marshal(value)
				if err != nil {
					t.Fatal(err)
				}
				options = append(options, url.QueryEscape(key+"="+string(text)))
			}
			t.Setenv("JAVA_TOOL_OPTIONS", withoutHostNames+" -Dstorm.options="+strings.Join(options, ","))
			guard, err := workerauth.New(conf)
			if err != nil {
				t.Fatal(err)
			}
			t.Run("ToJava", func(t *testing.T) { sendToStorm(t, guard.Client) })
			t.Run("FromJava", func(t *testing.T) { receiveFromStorm(t, guard.Server) })
		})
	}
}
