// SPDX-License-Identifier: Apache-2.0

// Tests of the conf for workers that check host names, as those of Storm 3.1 do.

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func TestOnlyTheCertificatesOfGustSecureNeedNoHostName(t *testing.T) {
	t.Parallel()
	const key = "storm.messaging.netty.tls.hostnameVerification"
	for name, c := range map[string]struct {
		certificate string
		own         config.Conf
		want        any
	}{
		"gust secure":       {"gust worker", nil, false},
		"another authority": {"node1", nil, true},
		"its own store":     {"gust worker", config.Conf{config.StormMessagingNettyTlsKeystorePath: "/own.p12"}, true},
		"its own setting":   {"gust worker", config.Conf{key: true}, true},
	} {
		client := nimbustest.Start(t, nimbustest.Options{Conf: pkitest.New(t).Must(t, c.certificate, pkitest.Valid).Workers()}).Client(t)
		if got := savedConf(t, client, nimbustest.Submit(t, client, "words", c.own, nimbustest.WordCount(1, 1, 1)))[key]; got != c.want {
			t.Errorf("%s: the key is %v, want %v", name, got, c.want)
		}
	}
}
