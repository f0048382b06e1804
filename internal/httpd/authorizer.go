// SPDX-License-Identifier: Apache-2.0

// This file asks nimbus.authorizer about the callers of an HTTP server.

package httpd

import (
	"context"
	"fmt"
	"net"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
)

// Right is what a request needs. It is the operation that the authorizer is asked about. Nobody has the empty Right.
type Right string

// The rights.
const (
	Administer     Right = authz.Administer     // nimbus.admins and nimbus.admins.groups, who have all others too
	SeeCluster     Right = authz.SeeCluster     // nimbus.users and nimbus.groups; everybody where both are empty
	SeeTopology    Right = authz.SeeTopology    // topology.readonly.users and .groups, and who may change it
	ChangeTopology Right = authz.ChangeTopology // topology.users, topology.groups and the submitter
)

// Authorizer knows who has which Right. A nil Authorizer gives all to all.
type Authorizer struct {
	conf  config.Conf
	class authz.Authorizer
}

// ReadAuthorizer reads nimbus.authorizer; it gives nil for none and for Storm's NoopAuthorizer. It ignores gust.unenforced.keys, which
// concerns only Nimbus's own port. plugins may be nil.
func ReadAuthorizer(conf config.Conf, plugins authz.Plugins) (*Authorizer, error) {
	class := conf.String(config.NimbusAuthorizer, "")
	if plugins != nil && class != "" && !strings.HasPrefix(conf.Class(config.NimbusAuthorizer), authz.AuthorizerPackage) {
		return &Authorizer{conf: conf, class: plugins.Authorizer(config.NimbusAuthorizer, class)}, nil
	}
	switch kind := class[strings.LastIndexByte(class, '.')+1:]; kind {
	case "", "NoopAuthorizer":
		return nil, nil //nolint:nilnil // a nil Authorizer works
	case "SimpleACLAuthorizer", "SimpleWhitelistAuthorizer", "DenyAuthorizer":
		class = authz.AuthorizerPackage + kind
	default:
		return nil, fmt.Errorf("conf key %s: %s does not say what users may do; SimpleACLAuthorizer does", config.NimbusAuthorizer, class)
	}
	a, err := authz.NewAuthorizer(conf, config.NimbusAuthorizer, class, authz.Environment{Groups: loginGroups{}, Plugins: plugins})
	return &Authorizer{conf: conf, class: a}, err
}

// NeedsTopology reports whether a right that is granted without a topology's conf may still be denied for a topology. That is possible
// with any class but Storm's own.
func (a *Authorizer) NeedsTopology() bool {
	return a != nil && !strings.HasPrefix(a.conf.Class(config.NimbusAuthorizer), authz.AuthorizerPackage)
}

// peerHost returns the address that a request comes from, or "" if it is not known.
func peerHost(ctx context.Context) string {
	t, ok := ctx.Value(connKey{}).(tracked)
	if !ok {
		return ""
	}
	host, _, _ := net.SplitHostPort(t.conn.RemoteAddr().String()) // it is a TCP address
	return host
}

// loginGroups returns the groups that the login has found, which include those that a proxy has named.
type loginGroups struct{}

func (loginGroups) Of(ctx context.Context, _ string) []string { return CallerOf(ctx).Groups }

// Permits says whether a caller has a right. topology is the conf of the one that it is about, or nil.
func (a *Authorizer) Permits(ctx context.Context, c Caller, right Right, topology config.Conf) bool {
	if a == nil {
		return true
	}
	if c.Name == "" || right == "" {
		return false
	}
	ctx = context.WithValue(ctx, callerKey{}, c)
	if topology != nil {
		topology = authz.TopologyConf(a.conf, topology)
	}
	ok, err := a.class.Permit(ctx, authz.Caller{User: c.Name, Principal: c.Principal, Host: peerHost(ctx)}, string(right), topology)
	if !ok && c.Principal != c.Name && strings.HasSuffix(a.conf.String(config.NimbusAuthorizer, ""), ".SimpleWhitelistAuthorizer") {
		// A login of gust's own, such as a password file, has no principals, so its lists may have users.
		ok, err = a.class.Permit(ctx, authz.Caller{User: c.Name, Principal: c.Name}, string(right), topology)
	}
	return ok && err == nil
}
