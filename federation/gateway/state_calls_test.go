// SPDX-License-Identifier: Apache-2.0

// This file tests who may reach the keyed states of another site.

package gateway

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

var wordsScope = relay.Scope{Topology: "words"}

// expectAnswer waits until a request has an outcome other than an unreachable site, and checks its code and its text.
func expectAnswer(t *testing.T, c relay.Caller, op relay.Op[struct{}, struct{}], code extension.Code, text string) {
	t.Helper()
	var err error
	nimbustest.Until(t, "an answer to "+op.Name, func() bool {
		_, err = op.Ask(t.Context(), c, wordsScope, "", struct{}{})
		return extension.CodeOf(err) != extension.Unavailable || strings.Contains(err.Error(), text)
	})
	if extension.CodeOf(err) != code || !strings.Contains(fmt.Sprint(err), text) {
		t.Errorf("%s: %s: %v", op.Name, extension.CodeOf(err), err)
	}
}

// changing changes each request before it is sent.
type changing struct {
	relay.Caller
	change func(*relay.Request)
}

func (c changing) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	c.change(r)
	return c.Caller.Call(ctx, r)
}

func TestASiteHandsOutOnlyTheStatesOfAHomeThatMayRun(t *testing.T) {
	t.Parallel()
	audit := t.TempDir()
	eu, us := startPairWith(t, func(name string, conf config.Conf, peer map[string]any) {
		if name == "us" {
			peer["may"] = []any{"run"}
		} else {
			conf[config.GustGatewayStreamsTls] = true
			conf[config.GustAuditDir] = audit
			conf[config.GustAuditEnabled] = true
		}
	})
	atEU := relay.Over(eu.Client(t).Client_())
	atUS := relay.Over(us.Client(t).Client_())
	inUS := relay.InSite(atEU, relay.Scope{Topology: "words", Owner: "root"}, "us")
	expectAnswer(t, inUS, relay.PrepareCut(), extension.NotFound, "site us: topology words of the owner eu/")
	expectAnswer(t, inUS, relay.Op[struct{}, struct{}]{Name: relay.List().Name}, extension.Denied, "another site cannot ask")
	expectAnswer(t, relay.InSite(atEU, wordsScope, "mars"), relay.PrepareCut(), extension.NotFound, "not a peer")
	expectAnswer(t, relay.InSite(atEU, relay.Scope{Topology: "words", Owner: "asia/ann"}, "us"), relay.PrepareCut(), extension.Invalid, "only the home")

	expectAnswer(t, relay.InSite(atUS, wordsScope, "eu"), relay.PrepareCut(), extension.Denied, "site us may not run topologies in site eu")
	nimbustest.Until(t, "the refusal in the audit log", func() bool {
		paths, _ := filepath.Glob(filepath.Join(audit, "*"))
		return slices.ContainsFunc(paths, func(path string) bool {
			text, _ := os.ReadFile(path)
			return strings.Contains(string(text), "prepareCut for site us")
		})
	})

	withoutProof := changing{atUS, func(r *relay.Request) { r.From = &relay.Origin{Site: "eu"} }}
	expectAnswer(t, withoutProof, relay.PrepareCut(), extension.Denied, "Only the site's gateway")

	us.stop()
	expectAnswer(t, inUS, relay.PrepareCut(), extension.Unavailable, "site us: the site is unreachable")
}

func TestAPeersUserDoesNotExportAnothersState(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	eu.authorize(t)
	ann := storm.NewNimbusClient(digesttest.Dial(t, eu.Addr(), "ann", ""))
	id := nimbustest.Submit(t, ann, "words", config.Conf{config.GustTopologySites: map[string]any{"count": "us"}}, nimbustest.WordCount(1, 1, 1))
	us.openState(t, id, "count")
	nimbustest.Until(t, "ann's state", func() bool {
		holdings, err := sitestore.New(us.State).Holdings(t.Context())
		return err == nil && len(holdings) > 0
	})
	as := func(user, owner string) relay.Caller {
		return relay.InSite(relay.Over(digesttest.Dial(t, eu.Addr(), user, "")), relay.Scope{Topology: "words", Owner: owner}, "us")
	}
	expectAnswer(t, as("bob", "ann"), relay.PrepareCut(), extension.Denied, "does not have access")
	expectAnswer(t, as("bob", "bob"), relay.PrepareCut(), extension.Denied, "runs for another user")
	expectAnswer(t, as("ann", ""), relay.PrepareCut(), extension.Unavailable, "supervisor") // That of the state is only a record.
	if err := ann.KillTopologyWithOpts(t.Context(), "words", &storm.KillOptions{WaitSecs: new(int32)}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the topology has ended", func() bool {
		_, err := ann.GetTopologySummaryByName(t.Context(), "words")
		return err != nil
	})
	expectAnswer(t, as("bob", "bob"), relay.PrepareCut(), extension.Denied, "belongs to the user ann of site eu")
}
