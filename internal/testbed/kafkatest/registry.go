// SPDX-License-Identifier: Apache-2.0

package kafkatest

// This file starts a schema registry.

import (
	"net"
	"net/http"
	"net/url"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// StartRegistry starts Apicurio's registry on an IP address until the test ends, and returns the URL of its Confluent API. It keeps the
// schemas in memory, and accepts only changes that are backward compatible.
func StartRegistry(tb testing.TB, host string) *url.URL {
	tb.Helper()
	dir, port := tb.TempDir(), strconv.Itoa(testbed.Port(tb))
	process, err := testbed.Start(testbed.Command{Name: "the registry", Dir: dir, Log: dir + "/registry.log", Argv: []string{
		"java", "-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-Dquarkus.http.host=" + host, "-Dquarkus.http.port=" + port, "-Dregistry.rules.global.compatibility=BACKWARD",
		"-jar", testbed.NeedPart(tb, "build/connectors/registry", "make connector-parts") + "/registry.jar",
	}})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(process.Kill)
	api := &url.URL{Scheme: "http", Host: net.JoinHostPort(host, port), Path: "/apis/ccompat/v7"}
	request, err := http.NewRequestWithContext(tb.Context(), http.MethodGet, api.JoinPath("subjects").String(), http.NoBody)
	if err == nil {
		err = testbed.Await(tb.Context(), "the registry", 200*time.Millisecond, func() (bool, error) {
			answer, err := new(http.Transport).RoundTrip(request)
			return err == nil && answer.Body.Close() == nil && answer.StatusCode == http.StatusOK, process.Ended()
		})
	}
	if err != nil {
		tb.Fatal(err)
	}
	return api
}
