// SPDX-License-Identifier: Apache-2.0

package schemas

// This file connects to a registry.

import (
	"errors"
	"net/http"
	"time"

	"github.com/twmb/franz-go/pkg/sr"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

// requestLimit is the time for one server's answer, and maxAnswer is the most bytes that it may have.
const requestLimit, maxAnswer = 10 * time.Second, 16 << 20

func newClient(r kafkaclient.Registry) (*sr.Client, error) {
	login := kafkaclient.RegistryLogin(r)
	config, err := login.TLSConfig()
	if err != nil {
		return nil, err
	}
	transport := limited{&http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}}
	return sr.NewClient(sr.URLs(kafkaclient.List(r.URL)...), sr.UserAgent("gust"), sr.HTTPClient(&http.Client{Transport: transport, Timeout: requestLimit}),
		sr.PreReq(func(request *http.Request) error {
			if !login.HasPassword() {
				return nil
			}
			password, err := login.ReadPassword()
			if r.User != "" {
				request.SetBasicAuth(r.User, password)
			} else {
				request.Header.Set("Authorization", "Bearer "+password)
			}
			return err
		}))
}

type limited struct{ http.RoundTripper }

func (l limited) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.RoundTripper.RoundTrip(request)
	if err == nil {
		response.Body = http.MaxBytesReader(nil, response.Body, maxAnswer)
	}
	return response, err
}

// codeOf returns the registry's own code for an error, or 0. A proxy or a wrong path also answers with status 404, but without such a code.
func codeOf(err error) int {
	if answer, ok := errors.AsType[*sr.ResponseError](err); ok {
		return answer.ErrorCode
	}
	return 0
}

// The registry's codes for a subject, a version and a schema that it does not have.
const noSubject, noVersion, noSchema = 40401, 40402, 40403

// unreachable reports whether an error may pass, and so must not reject a record.
func unreachable(err error) bool {
	code := codeOf(err)
	return err != nil && code != noSubject && code != noVersion && code != noSchema
}
