// SPDX-License-Identifier: Apache-2.0

//go:build live

package javaplugin

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap/zaptest"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/plugintest"
)

var patient = testbed.Poll{Limit: 3 * time.Minute}

func newPlugins(t *testing.T, home *plugintest.Home) *Plugins {
	t.Helper()
	conf, _, err := config.Load(config.Options{Overrides: config.Conf{
		config.GustPluginsChildopts: home.Childopts, config.GustPluginsTimeoutSecs: int64(6), config.NimbusAdmins: []any{"root"},
	}})
	if err != nil {
		t.Fatal(err)
	}
	return New(conf).Locate(config.Sources{StormHome: home.Dir, StormVersion: config.TableVersion})
}

func around(t *testing.T, p *Plugins, test func(ctx context.Context)) {
	t.Helper()
	if err := p.Around(t.Context(), zaptest.NewLogger(t), func(ctx context.Context) error { test(ctx); return nil }, func() {}); err != nil {
		t.Fatal(err)
	}
}

func TestAuthorizers(t *testing.T) {
	home := plugintest.NewHome(t)
	p := newPlugins(t, home)
	own := p.Authorizer(config.NimbusAuthorizer, plugintest.Authorizer)
	storms := p.Authorizer(config.SupervisorAuthorizer, authz.AuthorizerPackage+"SimpleACLAuthorizer")
	around(t, p, func(ctx context.Context) {
		permits := func(a authz.Authorizer, c authz.Caller) bool {
			ok, _ := a.Permit(ctx, c, "killTopology", config.Conf{config.TopologyName: "wc", config.TopologyUsers: []any{"alice"}})
			return ok
		}
		alice := authz.Caller{Principal: "alice", RealPrincipal: "ui", Host: "127.0.0.9"}
		if !permits(own, alice) || home.Calls("permit alice killTopology wc by ui from /127.0.0.9\n") != 1 {
			t.Error("the authorizer did not get the caller")
		}
		if permits(own, authz.Caller{}) || home.Calls("permit nobody killTopology wc from null\n") != 1 {
			t.Error("an anonymous caller inherits from the previous one")
		}
		if !permits(storms, alice) || !permits(storms, authz.Caller{Principal: "root"}) || permits(storms, authz.Caller{Principal: "bob"}) {
			t.Error("Storm's own authorizer decides wrongly")
		}
		for user, want := range map[string]string{"throws": "the authorizer gives up", "hangs": "did not answer within 6s", "exits": "exit status 3"} {
			if ok, err := own.Permit(ctx, authz.Caller{Principal: user}, "getLeader", nil); ok || err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("an authorizer that %s yields %v, %v", user, ok, err)
			}
			patient.Until(t, "the authorizer to answer again", func() bool { return permits(own, alice) })
		}
	})
	if ok, err := own.Permit(t.Context(), authz.Caller{Principal: "alice"}, "getLeader", nil); ok || err == nil {
		t.Errorf("a stopped host yields %v, %v", ok, err)
	}
}

func TestMappings(t *testing.T) {
	home := plugintest.NewHome(t)
	p, now := newPlugins(t, home), time.Now()
	p.now = func() time.Time { return now }
	users, groups := p.Mapper(plugintest.Principals), p.Groups(plugintest.Groups)
	around(t, p, func(ctx context.Context) {
		works := func() bool {
			user, _ := users.ToLocal(ctx, "ALICE")
			return user == "alice" && slices.Equal(groups.Of(ctx, user), []string{"team-alice"})
		}
		for range 2 {
			if !works() || home.Calls("toLocal ALICE") != 1 || home.Calls("getGroups alice") != 1 {
				t.Error("the answers are wrong, or are not cached")
			}
		}
		if user, err := users.ToLocal(ctx, "unknown"); user != "" || err != nil {
			t.Errorf("an unknown principal yields %q, %v", user, err)
		}
		recovers := func() {
			now = now.Add(2 * time.Minute)
			before := home.Calls("toLocal ALICE")
			if patient.Until(t, "the mappings to answer again", works); home.Calls("toLocal ALICE") == before {
				t.Error("an answer does not expire")
			}
		}
		for _, name := range []string{"throws", "throws", "hangs"} {
			if user, err := users.ToLocal(ctx, name); user != "" || err == nil {
				t.Errorf("a mapping that %s yields %q, %v", name, user, err)
			}
			recovers()
			if list := groups.Of(ctx, name); list != nil {
				t.Errorf("a mapping that %s yields the groups %v", name, list)
			}
			recovers()
		}
		if home.Calls("toLocal throws") != 2 || home.Calls("getGroups throws") != 2 || home.Calls("getGroups hangs") != 1 {
			t.Error("a failure is cached")
		}
	})
}

func TestUnusableClassStopsTheDaemon(t *testing.T) {
	home := plugintest.NewHome(t)
	for class, want := range map[string]string{"example.Missing": "which is not in", plugintest.Groups: "does not implement"} {
		p := newPlugins(t, home)
		p.Authorizer(config.NimbusAuthorizer, class)
		abandoned := false
		err := p.Around(t.Context(), zaptest.NewLogger(t), func(context.Context) error { return nil }, func() { abandoned = true })
		if !abandoned || err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), config.NimbusAuthorizer) {
			t.Errorf("%s yields %v", class, err)
		}
	}
}
