// SPDX-License-Identifier: Apache-2.0

package schemas

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

// echo returns a format that reads each record as the texts of its schemas.
func echo(settings Settings) *Format[string] {
	return &Format[string]{Settings: settings, Decoder: func(schema string, referenced []string) (Decode[string], error) {
		return func(_ []byte, value *string, _ *Memory) error {
			*value = strings.Join(append(referenced, schema), " ")
			return nil
		}, nil
	}}
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func schemaOfOne(format interface{ Decode([]byte, *string) error }) (schema string) {
	if err := format.Decode([]byte{0, 0, 0, 0, 1}, &schema); err != nil {
		return err.Error()
	}
	return schema
}

func TestAnIDIsFetchedWithItsSubject(t *testing.T) {
	registry := kafkaclient.Registry{URL: serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch subject := r.FormValue("subject"); {
		case strings.HasPrefix(r.URL.Path, "/subjects/"):
			fmt.Fprintf(w, `{"schema": %q}`, r.URL.Path)
		case strings.Contains(subject, "unknown"):
			http.Error(w, `{"error_code": 40403}`, http.StatusNotFound)
		case strings.Contains(subject, "denied"):
			http.Error(w, `{"error_code": 40301}`, http.StatusForbidden)
		default:
			fmt.Fprintf(w, `{"schema": "of %s", "references": [{"subject": "part", "version": 2}]}`, subject)
		}
	})}
	plain := echo(Settings{Registry: registry})
	for got, want := range map[string]string{
		schemaOfOne(plain.ForPartition("orders")):                                              "/subjects/part/versions/2 of orders-value",
		schemaOfOne(plain.ForPartition("denied")) + "!":                                        "/subjects/part/versions/2 of !",
		schemaOfOne(plain.ForPartition("linked")):                                              "/subjects/part/versions/2 of linked-value",
		schemaOfOne(plain.ForPartition("unknown")):                                             "/subjects/part/versions/2 of ",
		schemaOfOne(echo(Settings{Registry: registry, Subject: ":.east:a"}).ForPartition("b")): "/subjects/:.east:part/versions/2 of :.east:a",
	} {
		if got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := schemaOfOne(echo(Settings{Registry: registry, Subject: ":.east:unknown"})); !strings.Contains(got, "does not know its schema") {
		t.Errorf("got %q from another context", got)
	}
}

func TestProtobufDoesWithoutAnImportThatItMayNotRead(t *testing.T) {
	format := echo(Settings{Registry: kafkaclient.Registry{URL: serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.Contains(r.URL.Path, "denied"):
			http.Error(w, "no", http.StatusUnauthorized)
		case strings.Contains(r.URL.Path, "part"):
			fmt.Fprint(w, `{"schema": "part"}`)
		default:
			fmt.Fprint(w, `{"schema": "own", "schemaType": "PROTOBUF", "references": [{"subject": "denied", "version": 1}, {"subject": "part", "version": 1}]}`)
		}
	})}})
	format.Type = sr.TypeProtobuf
	if got := schemaOfOne(format); got != "part own" {
		t.Errorf("got %q", got)
	}
}

func TestTheNextServerIsTriedWithTheHeaders(t *testing.T) {
	down := serve(t, func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "starting", http.StatusServiceUnavailable) })
	up := serve(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"schema": %q}`, r.Header.Get("Target-Sr-Cluster"))
	})
	registry := kafkaclient.Registry{URL: down + "," + up, Headers: map[string]string{"target-sr-cluster": "lsrc-1"}}
	if got := schemaOfOne(echo(Settings{Registry: registry})); got != "lsrc-1" {
		t.Error(got)
	}
	registry.URL = down
	if got := schemaOfOne(echo(Settings{Registry: registry})); !strings.HasPrefix(got, "temporarily unavailable") || !strings.Contains(got, `503 "starting"`) {
		t.Error(got)
	}
	registry.Headers = map[string]string{"a": "b\r\nc: d"}
	if echo(Settings{Registry: registry}).Check() == nil {
		t.Error("a header with a line break is accepted")
	}
}
