// SPDX-License-Identifier: Apache-2.0

// This file authenticates callers with Kerberos (SPNEGO), configured like Hadoop's AuthenticationFilter.

package httpd

import (
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
)

const (
	hadoopFilter  = "org.apache.hadoop.security.authentication.server.AuthenticationFilter"
	hadoopHandler = "org.apache.hadoop.security.authentication.server.KerberosAuthenticationHandler"
	negotiate     = "Negotiate"
	// negotiateHeaderBytes has room for the largest token in Base64.
	negotiateHeaderBytes = kerberos.MaxTokenBytes * 4 / 3
)

// spnego identifies a caller by a ticket, or by the cookie that it gave out for one.
type spnego struct {
	acceptor *kerberos.Acceptor
	cookies  *cookies
	rules    *kerberos.Rules
	// anyRealm lets in principals to which no rule applies, under their full names.
	anyRealm bool
	// firstPart names a caller as KerberosPrincipalToLocal does. In Storm the rules then decide only who is let in.
	firstPart bool
	// admins and adminGroups may ask on behalf of others.
	admins, adminGroups []string
}

// filterParams hands out the parameters of a filter, and keeps those that nobody has asked for.
type filterParams struct {
	key, prefix string
	unread      map[string]any
	warnings    []string
}

func (p *filterParams) take(name string) string {
	value := p.unread[p.prefix+name]
	delete(p.unread, p.prefix+name)
	if value == nil {
		return ""
	}
	return strings.TrimSpace(fmt.Sprint(value))
}

func (p *filterParams) warn(format string, args ...any) {
	p.warnings = append(p.warnings, p.key+": "+fmt.Sprintf(format, args...))
}

// readSPNEGO also returns warnings. Hadoop ignores parameters that it does not know, so they must not keep a daemon from starting.
func readSPNEGO(conf config.Conf, k keys) (s *spnego, warnings []string, err error) {
	p := &filterParams{key: k.params, unread: maps.Clone(conf.Map(k.params))}
	if prefix := p.take("config.prefix"); prefix != "" {
		p.prefix = prefix + "."
	}
	if kind := p.take("type"); !strings.EqualFold(kind, "kerberos") && kind != hadoopHandler {
		return nil, nil, fmt.Errorf("%s needs type: kerberos, not %q; gust has no other type of Hadoop's filter", k.params, kind)
	}
	principal, keytab := p.take("kerberos.principal"), p.take("kerberos.keytab")
	if principal == "" || keytab == "" {
		return nil, nil, fmt.Errorf("%s needs kerberos.principal and kerberos.keytab", k.params)
	}
	s = &spnego{
		firstPart: strings.HasSuffix(conf.String(config.StormPrincipalTolocal, ""), "KerberosPrincipalToLocal"),
		admins:    conf.Strings(config.NimbusAdmins), adminGroups: conf.Strings(config.NimbusAdminsGroups),
	}
	if principal, err = serverPrincipal(conf, principal); err != nil {
		return nil, nil, err
	}
	entry := jaas.Entry{Options: map[string]string{"keyTab": keytab, "principal": principal}}
	if s.acceptor, err = kerberos.AcceptorFor(entry, jaas.Property(conf.Strings(k.jvmOptions), krb5Property)); err != nil {
		return nil, nil, err
	}
	if s.rules, err = kerberos.ParseRules(p.take("kerberos.name.rules"), s.acceptor.Realm()); err != nil {
		return nil, nil, fmt.Errorf("kerberos.name.rules: %w", err)
	}
	mechanism := strings.ToLower(cmp.Or(p.take("kerberos.name.rules.mechanism"), "hadoop"))
	if s.anyRealm = mechanism == "mit"; !s.anyRealm && mechanism != "hadoop" {
		return nil, nil, fmt.Errorf("kerberos.name.rules.mechanism must be hadoop or mit, not %q", mechanism)
	}
	if s.cookies, err = readCookies(p); err != nil {
		return nil, nil, err
	}
	if p.take("kerberos.endpoint.whitelist") != "" {
		p.warn("kerberos.endpoint.whitelist has no effect; every path requires a login")
	}
	for _, name := range slices.Sorted(maps.Keys(p.unread)) {
		p.warn("the parameter %q has no effect", name)
	}
	return s, p.warnings, nil
}

// serverPrincipal resolves Hadoop's placeholders.
func serverPrincipal(conf config.Conf, principal string) (_ string, err error) {
	if principal == "*" {
		return "HTTP/*", nil
	}
	if !strings.Contains(principal, "/_HOST") {
		return principal, nil
	}
	host := conf.String(config.StormLocalHostname, "")
	if host == "" {
		if host, err = os.Hostname(); err != nil {
			return "", fmt.Errorf("resolve _HOST: %w", err)
		}
	}
	if !strings.EqualFold(host, "localhost") {
		host = kerberos.FullHostName(context.Background(), host)
	}
	return strings.Replace(principal, "/_HOST", "/"+host, 1), nil
}

// identify prefers a ticket to a cookie, so that a caller can log in again as somebody else.
func (s *spnego) identify(w http.ResponseWriter, r *http.Request) (Caller, error) {
	scheme, encoded, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, negotiate) {
		pass, ok := s.cookies.find(r, time.Now())
		if !ok {
			return Caller{}, errors.New("this server requires a Kerberos login; run kinit, and use curl --negotiate -u : or a browser that may negotiate with this host")
		}
		if s.cookies.idle > 0 {
			s.cookies.set(w, r, pass, time.Now())
		}
		caller, _, err := s.callerOf(pass.principal)
		return caller, err
	}
	token, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
	if err != nil {
		return Caller{}, errors.New("the Negotiate token is not in Base64")
	}
	principal, reply, err := s.acceptor.Negotiate(token)
	if err != nil {
		return Caller{}, err
	}
	caller, user, err := s.callerOf(principal)
	if err != nil {
		return Caller{}, err
	}
	if reply != nil {
		w.Header().Set("WWW-Authenticate", negotiate+" "+base64.StdEncoding.EncodeToString(reply))
	}
	s.cookies.set(w, r, pass{user, principal, time.Now().Add(s.cookies.validity)}, time.Now())
	return caller, nil
}

// callerOf also returns the result of the rules.
func (s *spnego) callerOf(principal string) (caller Caller, user string, err error) {
	if user, err = s.rules.ToLocal(principal); err != nil {
		if !s.anyRealm {
			return Caller{}, "", fmt.Errorf("kerberos.name.rules: %w", err)
		}
		user = principal
	}
	caller = Caller{Name: user, Principal: principal}
	if at := strings.IndexAny(principal, "/@"); s.firstPart && at > 0 {
		caller.Name = principal[:at]
	}
	return caller, user, nil
}
