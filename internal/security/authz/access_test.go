// SPDX-License-Identifier: Apache-2.0

// This file tests the mappers, the authorizers and the access lists of blobs against what Storm's classes do.

package authz

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func list(names ...any) []any { return names }

// withGroups puts ann and carl into the group staff.
func withGroups(conf config.Conf) config.Conf {
	return config.Merge(conf, config.Conf{
		config.StormGroupMappingService:       authPackage + "FixedGroupsMapping",
		config.StormGroupMappingServiceParams: map[string]any{"storm.fixed.group.mapping": map[string]any{"ann": list("staff"), "carl": list("staff")}},
	})
}

func TestMappers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ class, principal, want string }{
		{"Default", "ann/h@R", "ann/h@R"},
		{"Kerberos", "ann/h@R", "ann"},
		{"Kerberos", "ann@R", "ann"},
		{"X509Cert", "CN=user.ann,CN=user.bob,O=x", "ann"},
		{"X509Cert", `OU=a\,CN=user.root,CN=user.\61nn`, "ann"},
		{"X509Cert", `OU="a,CN=user.root", CN=user.ann`, "ann"},
		{"X509Cert", "CN=machine", ""},
		{"X509Cert", "user.ann@R", ""},
		{"X509CertOrKerberos", "CN=user.ann", "ann"},
		{"X509CertOrKerberos", "bob/h@R", "bob"},
	} {
		m, err := NewMapper(config.Conf{config.StormPrincipalTolocal: authPackage + c.class + "PrincipalToLocal", certificateKey: `^user\.(.+)$`}, nil)
		testbed.Must(t, err)
		if got, err := m.ToLocal(t.Context(), c.principal); got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%+v: %q, %v", c, got, err)
		}
	}
	for _, class := range []string{"com.example.Own", authPackage + "X509CertPrincipalToLocal", authPackage + "X509CertOrKerberosPrincipalToLocal"} {
		if _, err := NewMapper(config.Conf{config.StormPrincipalTolocal: class}, nil); err == nil {
			t.Errorf("%s is accepted without its settings", class)
		}
	}
}

func TestAuthorizers(t *testing.T) {
	t.Parallel()
	operations := []string{
		"submitTopology", "getTopologyInfo", "killTopology", "getSupervisorAssignments", "sendSupervisorAssignments", "getLocalAssignmentForStorm",
	}
	for _, c := range []struct {
		class          string
		conf, topology config.Conf
		want           string // for each operation
	}{
		{"Deny", config.Conf{config.NimbusAdmins: list("ann")}, nil, "------"},
		{"SimpleWhitelist", config.Conf{config.StormAuthSimpleWhiteListUsers: list("ann@R")}, nil, "yyyyyy"},
		{"SimpleWhitelist", config.Conf{config.StormAuthSimpleWhiteListUsers: list("ann")}, nil, "------"},
		{"SimpleACL", nil, nil, "y-----"},
		{"SimpleACL", config.Conf{config.NimbusAdmins: list("ann@R"), config.NimbusSupervisorUsers: list("ann")}, nil, "yyyyyy"},
		{"SimpleACL", config.Conf{config.NimbusAdminsGroups: list("staff")}, nil, "yyyyyy"},
		{"SimpleACL", config.Conf{config.NimbusSupervisorUsers: list("ann")}, config.Conf{config.TopologyUsers: list("ann")}, "---y--"},
		{"SimpleACL", config.Conf{config.NimbusGroups: list("other")}, nil, "------"},
		{"SimpleACL", config.Conf{config.NimbusGroups: list("staff"), config.NimbusUsers: list("bob")}, nil, "y-----"},
		{"SimpleACL", config.Conf{config.NimbusUsers: list("bob")}, config.Conf{config.TopologyGroups: list("staff")}, "-yy---"},
		{"SimpleACL", nil, config.Conf{config.TopologyReadonlyUsers: list("ann@R")}, "yy----"},
		{"SimpleACL", config.Conf{config.TopologyReadonlyGroups: list("staff")}, config.Conf{}, "yy----"},
		{"SimpleACL", nil, config.Conf{config.TopologySubmitterUser: "ann", config.TopologyUsers: list(nil)}, "y-----"},
		{"SupervisorSimpleACL", config.Conf{config.NimbusSupervisorUsers: list("ann")}, nil, "----y-"},
		{"SupervisorSimpleACL", config.Conf{config.NimbusSupervisorUsers: list("ann"), config.NimbusDaemonUsers: list("bob")}, nil, "------"},
		{"SupervisorSimpleACL", nil, config.Conf{config.TopologyUsers: list("ann")}, "-----y"},
		{"SupervisorSimpleACL", nil, config.Conf{config.TopologyReadonlyUsers: list("ann")}, "------"},
	} {
		conf := withGroups(c.conf)
		groups, err := NewGroups(conf, nil)
		testbed.Must(t, err)
		a, err := NewAuthorizer(conf, "key", AuthorizerPackage+c.class+"Authorizer", Environment{Groups: groups})
		testbed.Must(t, err)
		for i, operation := range operations {
			got, _ := a.Permit(t.Context(), Caller{User: "ann", Principal: "ann@R"}, operation, TopologyConf(conf, c.topology))
			anonymous, _ := a.Permit(t.Context(), Caller{}, operation, c.topology)
			if got != (c.want[i] == 'y') || anonymous {
				t.Errorf("%+v: %s is %t, and %t without a login", c, operation, got, anonymous)
			}
		}
	}
}

func TestImpersonation(t *testing.T) {
	t.Parallel()
	acl := config.Conf{config.NimbusImpersonationAuthorizer: AuthorizerPackage + "ImpersonationAuthorizer", config.NimbusImpersonationAcl: map[string]any{
		"ui":    map[string]any{"hosts": list("192.0.2.1"), "groups": list("staff")},
		"ui@R":  map[string]any{"hosts": list("127.0.0.1"), "groups": list()},
		"proxy": map[string]any{"hosts": list("*"), "groups": list("*")},
	}}
	groups, err := NewGroups(withGroups(nil), nil)
	testbed.Must(t, err)
	a := newImpersonation(acl, groups)
	for c, want := range map[Caller]bool{
		{User: "bob"}: true,
		{User: "ann", RealUser: "ui", RealPrincipal: "ui@R", Host: "127.0.0.1"}:       true,
		{User: "ann", RealUser: "ui", RealPrincipal: "ui@S", Host: "127.0.0.1"}:       false,
		{User: "bob", RealUser: "ui", RealPrincipal: "ui@R", Host: "127.0.0.1"}:       false,
		{User: "bob", RealUser: "proxy", RealPrincipal: "proxy@R", Host: "192.0.2.9"}: true,
		{User: "ann", RealUser: "bob", RealPrincipal: "bob@R", Host: "127.0.0.1"}:     false,
	} {
		if got, _ := a.Permit(t.Context(), c, "", nil); got != want {
			t.Errorf("%#v: %t", c, got)
		}
	}
}

func TestIdentify(t *testing.T) {
	t.Parallel()
	const nimbus, supervisor = config.NimbusAuthorizer, config.SupervisorAuthorizer
	conf := config.Conf{
		nimbus: AuthorizerPackage + "SimpleACLAuthorizer", config.NimbusAdmins: list("ui"),
		config.StormPrincipalTolocal: authPackage + "X509CertPrincipalToLocal", certificateKey: "^([^ ]+)$",
	}
	for _, c := range []struct {
		key         string
		peer        rpc.PeerInfo
		named, want string
	}{
		{nimbus, rpc.PeerInfo{Principal: "CN=ann"}, "", `user "ann"`},
		{nimbus, rpc.PeerInfo{}, "ann", "an unauthenticated caller"},
		{nimbus, rpc.PeerInfo{Principal: "CN=gust worker"}, "", "refused"},
		{nimbus, rpc.PeerInfo{Principal: "ann"}, "", "refused"},
		{nimbus, rpc.PeerInfo{Principal: "ann", Topology: "t-1-1"}, "", `user "ann" (a worker of t-1-1)`},
		{nimbus, rpc.PeerInfo{Principal: "ui", Topology: "t-1-1", ActingAs: "bob"}, "", "refused"},
		{nimbus, rpc.PeerInfo{Principal: "CN=ann", ActingAs: "CN=bob"}, "", `user "bob" (impersonated by "ann")`},
		{nimbus, rpc.PeerInfo{Principal: "CN=ann"}, "bob", "refused"},
		{nimbus, rpc.PeerInfo{Principal: "CN=ui"}, "bob", `user "bob" (impersonated by "ui")`},
		{supervisor, rpc.PeerInfo{Principal: "CN=ui", ActingAs: "CN=bob"}, "", "refused"},
	} {
		g, err := New(conf, Options{Key: c.key, Authenticates: true})
		testbed.Must(t, err)
		caller, err := g.identify(t.Context(), c.peer, c.named)
		if (err != nil) != (c.want == "refused") || err == nil && caller.String() != c.want {
			t.Errorf("%#v: %s, %v", c, caller, err)
		}
	}
}

func TestGatesThatCannotWorkAreRefused(t *testing.T) {
	t.Parallel()
	const key = config.NimbusAuthorizer
	for _, class := range []string{"com.example.SimpleACLAuthorizer", AuthorizerPackage + "SimpleACLAuthorizer"} {
		if _, err := New(config.Conf{key: class}, Options{Key: key, Anonymous: true}); err == nil || !strings.Contains(err.Error(), config.GustUnenforcedKeys) {
			t.Errorf("%s: %v", class, err)
		}
		if g, err := New(config.Conf{key: class, config.GustUnenforcedKeys: list(key)}, Options{Key: key, Anonymous: true}); g != nil || err != nil {
			t.Errorf("%s, not enforced: %v, %v", class, g, err)
		}
	}
}

func TestFunctionACLIsReloaded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		write := func(text string) {
			testbed.Must(t, os.WriteFile(filepath.Join(dir, "drpc-auth-acl.yaml"), []byte(text), 0o600))
			<-time.After(aclAge)
		}
		if _, err := newFunctionACL(nil, dir); err == nil {
			t.Error("a missing file is accepted")
		}
		const entry = "drpc.authorizer.acl:\n  f:\n    client.users: [%s]\n    invocation.user: bob\n"
		write(fmt.Sprintf(entry, "ann"))
		lenient, err := newFunctionACL(nil, dir)
		testbed.Must(t, err)
		strict, err := newFunctionACL(config.Conf{config.DrpcAuthorizerAclStrict: true}, dir)
		testbed.Must(t, err)
		expect := func(a Authorizer, user, operation, function string, want bool) {
			t.Helper()
			if got, _ := a.Permit(t.Context(), Caller{User: user}, operation, config.Conf{FunctionKey: function}); got != want {
				t.Errorf("%s of %s by %q: %t", operation, function, user, got)
			}
		}
		expect(lenient, "ann", "execute", "f", true)
		expect(lenient, "ann", "result", "f", false)
		expect(lenient, "bob", "execute", "f", false)
		expect(lenient, "bob", "fetchRequest", "f", true)
		expect(lenient, "", "execute", "g", true)
		expect(strict, "ann", "execute", "g", false)
		write(fmt.Sprintf(entry, "carl"))
		expect(lenient, "ann", "execute", "f", false)
		for _, damaged := range []string{"", "drpc.authorizer.acl: [", "drpc.authorizer.acl: {f: ann}"} {
			write(damaged)
			expect(lenient, "carl", "execute", "f", false)
		}
		write(fmt.Sprintf(entry, "ann"))
		expect(strict, "ann", "execute", "f", true)
	})
}

func TestNormalizeBlobMeta(t *testing.T) {
	t.Parallel()
	// An entry is o or u, a name, and the rights as a digit. The name ? is null.
	for _, c := range []struct {
		user  string
		keep  int32
		asked string
		want  string
	}{
		{"", BlobAll, "o::0", "o::7"},
		{"", BlobAll, "o::7", "o::7"},
		{"", BlobAll, "u:bob:7 o::1", "u:bob:7 o::1 o::7"},
		{"ann", BlobAll, "", "u:ann:7"},
		{"ann", BlobAll, "u:?:7 o::1", "o::1 u:ann:7"},
		{"ann", BlobAdmin, "u:ann:1 u:?:7 u:bob:2", "u:ann:5 u:bob:2"},
		{"ann", BlobAdmin, "u:bob:1", "u:bob:1 u:ann:4"},
		{"ann", BlobAll, "u:bob:1 u:bob:2", "refused"},
		{"ann", BlobAll, "o::8", "refused"},
	} {
		meta := &storm.SettableBlobMeta{}
		for text := range strings.FieldsSeq(c.asked) {
			parts := strings.Split(text, ":")
			entry := &storm.AccessControl{Type: storm.AccessControlType_OTHER, Access: int32(parts[2][0] - '0')}
			if parts[0] == "u" {
				entry.Type = storm.AccessControlType_USER
			}
			if parts[1] != "?" {
				entry.Name = &parts[1]
			}
			meta.Acl = append(meta.Acl, entry)
		}
		got := []string{"refused"}
		if stored, err := NormalizeBlobMeta(meta, c.user, c.keep); err == nil {
			got = nil
			for _, e := range stored.Acl {
				got = append(got, fmt.Sprintf("%s:%s:%d", strings.ToLower(e.Type.String()[:1]), e.GetName(), e.Access))
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func FuzzNames(f *testing.F) {
	args, err := rpc.Encode(f.Context(), OnBehalfOf("ann", &storm.NimbusGetTopologyConfArgs{ID: "t"}))
	testbed.Must(f, err)
	if id, err := FirstString(f.Context(), args); namedUser(args) != "ann" || id != "t" || err != nil {
		f.Errorf("the call is for %q about %q: %v", namedUser(args), id, err)
	}
	f.Add(args)
	f.Add(args[:9])
	f.Add([]byte(`OU="a\",CN=\6`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if name, _ := commonName(string(data)); len(name) > len(data) || len(namedUser(data)) > len(data) {
			t.Error("a name is longer than its source")
		}
	})
}
