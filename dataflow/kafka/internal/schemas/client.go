// SPDX-License-Identifier: Apache-2.0

package schemas

// This file connects to a registry.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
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
			for name, value := range r.Headers {
				request.Header.Set(name, value)
			}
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

// limited bounds the size of an answer. It turns the answers of a server that is overloaded or down into errors, after which the client
// tries the next URL, as Java's does.
type limited struct{ http.RoundTripper }

func (l limited) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := l.RoundTripper.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	response.Body = http.MaxBytesReader(nil, response.Body, maxAnswer)
	if status := response.StatusCode; status < http.StatusInternalServerError && status != http.StatusRequestTimeout && status != http.StatusTooManyRequests {
		return response, nil
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, maxQuoted))
	return nil, errors.Join(fmt.Errorf("the server answers %d %q", response.StatusCode, bytes.TrimSpace(text)), err, response.Body.Close())
}

// maxQuoted is the most bytes of an answer that an error shows.
const maxQuoted = 300

// ContextOf returns the beginning of a subject such as ":.site:orders-value", or "" for one in the default context.
func ContextOf(subject string) string {
	if name, _, found := strings.Cut(strings.TrimPrefix(subject, ":"), ":"); found && strings.HasPrefix(subject, ":.") {
		return ":" + name + ":"
	}
	return ""
}

// schemaByID sends the subject, because an ID is unique only within a context, and the registry finds that by the subject.
func schemaByID(ctx context.Context, client *sr.Client, subject string, id int) (sr.Schema, error) {
	schema, err := client.SchemaByID(sr.WithParams(ctx, sr.Subject(subject)), id)
	if refused(err) && subject != "" && ContextOf(subject) == "" { // Its producer may name subjects in another way.
		return client.SchemaByID(ctx, id)
	}
	return schema, err
}

// refused reports whether the registry lacks a subject, or does not let the client read it.
func refused(err error) bool {
	answer, isAnswer := errors.AsType[*sr.ResponseError](err)
	return isAnswer && (!unreachable(err) || answer.StatusCode == http.StatusForbidden || answer.StatusCode == http.StatusUnprocessableEntity)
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
