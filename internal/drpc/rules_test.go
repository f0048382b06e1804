// SPDX-License-Identifier: Apache-2.0

// This file calls and serves a function as different users, over Thrift and HTTP.

package drpc

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestEveryCallHasARule(t *testing.T) {
	t.Parallel()
	for _, p := range []thrift.TProcessor{storm.NewDistributedRPCProcessor(service{}), storm.NewDistributedRPCInvocationsProcessor(service{})} {
		for method := range p.ProcessorMap() {
			if _, ok := rules()[method]; !ok {
				t.Errorf("%s has no rule", method)
			}
		}
	}
}

func TestFunctionsBelongToTheirUsers(t *testing.T) {
	t.Parallel()
	ctx, acl := t.Context(), filepath.Join(t.TempDir(), "acl.yaml")
	testbed.Must(t, os.WriteFile(acl, []byte("drpc.authorizer.acl:\n  f: {client.users: [ann], invocation.user: bob}\n"), 0o600))
	b := start(t, config.Merge(digesttest.Conf(t, "ann", "bob"), config.Conf{
		config.DrpcAuthorizer: authz.AuthorizerPackage + "DRPCSimpleACLAuthorizer", config.DrpcAuthorizerAclFilename: acl,
		config.DrpcHttpFilter: "gust.ProxyHeader", config.DrpcHttpFilterParams: map[string]any{"proxies": "127.0.0.1", "user.header": "Content-Type"},
	}))
	l := b.deps.Listeners
	worker := func(user string) *storm.DistributedRPCInvocationsClient {
		return storm.NewDistributedRPCInvocationsClient(digesttest.Dial(t, l.Invocations.Addr().String(), user, ""))
	}
	caller := func(user string) *storm.DistributedRPCClient {
		return storm.NewDistributedRPCClient(digesttest.Dial(t, l.Calls.Addr().String(), user, ""))
	}
	wantRefusal := func(what string, err error) {
		t.Helper()
		if _, ok := errors.AsType[*storm.AuthorizationException](err); !ok {
			t.Errorf("%s: %v", what, err)
		}
	}
	ann, bob, calling := worker("ann"), worker("bob"), caller("ann")
	_, err := caller("bob").Execute(ctx, "f", "x")
	wantRefusal("bob's call", err)
	// The bed's request puts its third argument into the header that the filter reads.
	if got := b.request(http.MethodGet, "/drpc/f/x", "bob", ""); !strings.HasPrefix(got, "403") || !strings.Contains(got, "'bob' user is not authorized") {
		t.Errorf("bob's call over HTTP: %s", got)
	}
	results := make(chan string, 2)
	go func() { results <- b.request(http.MethodGet, "/drpc/f/x", "ann", "") }()
	go func() {
		result, _ := calling.Execute(ctx, "f", "x")
		results <- result
	}()
	for range 2 {
		var r *storm.DRPCRequest
		b.until("bob fetches a request", func(MetricsSnapshot) bool {
			r, err = bob.FetchRequest(ctx, "f")
			return err != nil || r.RequestID != ""
		})
		testbed.Must(t, err)
		_, err = ann.FetchRequest(ctx, "f")
		wantRefusal("ann's fetch", err)
		wantRefusal("ann's result", ann.Result_(ctx, r.RequestID, "of ann"))
		wantRefusal("ann's failure", ann.FailRequest(ctx, r.RequestID))
		testbed.Must(t, bob.Result_(ctx, r.RequestID, "of bob"))
		if got := <-results; !strings.HasSuffix(got, "of bob") {
			t.Errorf("ann gets %q", got)
		}
	}
}
