// SPDX-License-Identifier: Apache-2.0

// This file implements ImpersonationAuthorizer, and the field with which a single call names the user that it is made for.

package authz

import (
	"context"
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/config"
)

const (
	// addressAge is how long the addresses of a listed host are remembered, and resolveTimeout limits one lookup.
	addressAge, resolveTimeout = 30 * time.Second, 5 * time.Second
	// userField is the id of the argument that names the impersonated user. Servers that do not know it skip it.
	userField = 1001
)

type impersonation struct {
	acl    config.Conf
	groups Groups

	mu    sync.Mutex
	hosts map[string]resolved // by the names in acl; guarded by mu
}

type resolved struct {
	addresses []netip.Addr
	at        time.Time
}

func newImpersonation(conf config.Conf, groups Groups) *impersonation {
	return &impersonation{acl: conf.Map(config.NimbusImpersonationAcl), groups: groups, hosts: map[string]resolved{}}
}

// Permit joins the entries of the impersonator's principal and user, as Storm does.
func (a *impersonation) Permit(ctx context.Context, c Caller, _ string, _ config.Conf) (bool, error) {
	if c.RealPrincipal == "" {
		return true, nil
	}
	byPrincipal, byUser := config.Conf(a.acl.Map(c.RealPrincipal)), config.Conf(a.acl.Map(c.RealUser))
	hosts := slices.Concat(byPrincipal.Strings("hosts"), byUser.Strings("hosts"))
	groups := slices.Concat(byPrincipal.Strings("groups"), byUser.Strings("groups"))
	if !slices.Contains(hosts, "*") && !slices.ContainsFunc(hosts, func(host string) bool { return a.isAt(ctx, host, c.Host) }) {
		return false, nil
	}
	return slices.Contains(groups, "*") || member(ctx, a.groups, c.User, groups), nil
}

// isAt reports whether a listed host has an address. It resolves the listed name, so a reverse entry that the caller controls has no effect.
func (a *impersonation) isAt(ctx context.Context, host, address string) bool {
	from, err := netip.ParseAddr(address)
	if err != nil {
		return false
	}
	a.mu.Lock()
	known, ok := a.hosts[host]
	a.mu.Unlock()
	if !ok || time.Since(known.at) >= addressAge {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), resolveTimeout)
		defer cancel()
		known.addresses, _ = net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an unknown host has no addresses
		known.at = time.Now()
		a.mu.Lock()
		a.hosts[host] = known
		a.mu.Unlock()
	}
	return slices.ContainsFunc(known.addresses, func(one netip.Addr) bool { return one.Unmap() == from.Unmap() })
}

// OnBehalfOf returns the arguments of a call that is made for another user. It is for connections that cannot name that user in their
// handshake, such as those that log in with a certificate. Only gust's Nimbus reads the name, and others treat the call as the caller's own.
func OnBehalfOf(user string, args thrift.TStruct) thrift.TStruct { return onBehalf{args, user} }

type onBehalf struct {
	thrift.TStruct
	user string
}

// Write puts the field first. The binary protocol has no bytes for the start of a struct, so the field becomes a part of the arguments.
func (a onBehalf) Write(ctx context.Context, out thrift.TProtocol) error {
	if err := errors.Join(out.WriteFieldBegin(ctx, "user", thrift.STRING, userField), out.WriteString(ctx, a.user), out.WriteFieldEnd(ctx)); err != nil {
		return err
	}
	return a.TStruct.Write(ctx, out)
}

// namedUser returns the user that OnBehalfOf has put into encoded arguments, or "".
func namedUser(args []byte) string {
	const head = 1 + 2 + 4 // type, id and length
	if len(args) < head || args[0] != thrift.STRING || binary.BigEndian.Uint16(args[1:]) != userField {
		return ""
	}
	size := int64(binary.BigEndian.Uint32(args[3:]))
	if size > int64(len(args)-head) {
		return "" // the handler refuses these arguments
	}
	return string(args[head : head+size])
}
