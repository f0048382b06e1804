// SPDX-License-Identifier: Apache-2.0

// This file tests the metrics port with TLS.

package daemoncmd

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/rungroup"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

func TestTheMetricsPortWithTLS(t *testing.T) {
	const key = config.GustMetricsNimbusPort
	ca := pkitest.New(t)
	_, err := openMonitor(t.Context(), config.Conf{config.GustMetricsTls: true}, config.Sources{}, key, "", zap.NewNop())
	if !strings.Contains(fmt.Sprint(err), "needs gust.tls.keystore.path") {
		t.Errorf("without a key store: %v", err)
	}
	conf := config.Merge(ca.Must(t, "daemon", pkitest.Valid).Machine(config.GustMetricsTls), config.Conf{key: int64(0)})
	m, err := openMonitor(t.Context(), conf, config.Sources{}, key, "", zap.NewNop())
	files, err2 := fdlimit.OfProcess()
	if err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	stack := rungroup.New(t.Context())
	defer func() { _ = stack.Stop() }()
	m.start(stack, files)
	roots := x509.NewCertPool()
	roots.AddCert(ca.Certificate)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS13}, DisableKeepAlives: true}}
	for scheme, served := range map[string]bool{"https": true, "http": false} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprint(scheme, "://", m.listeners.TLS.Addr(), "/metrics"), nil)
		answer, err := client.Do(request)
		if err == nil {
			_ = answer.Body.Close()
		}
		if served != (err == nil && answer.StatusCode == http.StatusOK) {
			t.Errorf("%s: %v, %v", scheme, answer, err)
		}
	}
}
