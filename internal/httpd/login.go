// SPDX-License-Identifier: Apache-2.0

// This file finds out who is calling.

package httpd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
)

// The filters that there are, in the place of Java's classes.
const (
	proxyFilter       = "gust.ProxyHeader"
	passwordFilter    = "gust.PasswordFile"
	certificateFilter = "gust.ClientCertificate"
)

// certificateKey is Storm's, though in no table of Storm's.
const certificateKey = "x509.cert.principal.to.local.regex"

// Caller is who makes a request. The zero Caller is that of a server that asks nobody.
type Caller struct {
	// Name is the local name; Principal is the name as it was shown, such as ann@EXAMPLE.ORG or CN=ann.
	Name, Principal string
	Groups          []string
}

// Among says whether the caller is one of users, or in one of groups.
func (c Caller) Among(users, groups []string) bool {
	return c.Name != "" && (slices.Contains(users, c.Name) || slices.Contains(users, c.Principal) ||
		slices.ContainsFunc(c.Groups, func(group string) bool { return slices.Contains(groups, group) }))
}

type callerKey struct{}

// CallerOf gives the caller of a request that has passed [Login.Guard].
func CallerOf(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// Login asks who is calling, in the way that ui.filter names.
type Login struct {
	identify  func(*http.Request) (Caller, error)
	challenge string // for WWW-Authenticate
	groups    authz.Groups
	mapper    authz.Mapper // nil unless storm.principal.tolocal names a class that gust lacks
	spnego    *spnego      // where set, it takes the place of identify
	warnings  []string     // about parameters without effect
	doAs      doAs
}

// who identifies a caller, and may add headers to the response.
func (l *Login) who(w http.ResponseWriter, r *http.Request) (caller Caller, err error) {
	if l.spnego != nil {
		caller, err = l.spnego.identify(w, r)
	} else {
		caller, err = l.identify(r)
	}
	if err != nil || l.mapper == nil {
		return caller, err
	}
	if caller.Name, err = l.mapper.ToLocal(r.Context(), cmp.Or(caller.Principal, caller.Name)); err != nil || caller.Name == "" {
		return Caller{}, errors.Join(fmt.Errorf("%s maps the principal %q to no user", config.StormPrincipalTolocal, caller.Principal), err)
	}
	return caller, nil
}

// Guard lets only those on who say who they are; others get 401. It applies doAsUser. A nil Login lets all on.
func (l *Login) Guard(next http.Handler) http.Handler {
	if l == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller, err := l.who(w, r)
		if err != nil {
			if l.challenge != "" {
				w.Header().Set("WWW-Authenticate", l.challenge)
			}
			Fail(w, http.StatusUnauthorized, err.Error())
			return
		}
		l.serveAsNamed(next, w, l.as(caller, r))
	})
}

// as gives the request with its caller and all his groups.
func (l *Login) as(caller Caller, r *http.Request) *http.Request {
	identified(r.Context(), caller)
	caller.Groups = append(caller.Groups, l.groups.Of(r.Context(), caller.Name)...)
	return r.WithContext(context.WithValue(r.Context(), callerKey{}, caller))
}

func readLogin(conf config.Conf, k keys, plugins authz.Plugins) (l *Login, err error) {
	l = &Login{}
	if l.groups, err = authz.NewGroups(conf, plugins); err != nil {
		return nil, err
	}
	if class := conf.Class(config.StormPrincipalTolocal); class != "" && !slices.Contains(config.KnownClasses(config.StormPrincipalTolocal), class) {
		l.mapper = plugins.Mapper(class)
	}
	l.doAs = readDoAs(conf, k, l)
	params := config.Conf(conf.Map(k.params))
	var known []string
	switch filter := conf.String(k.filter, ""); filter {
	case hadoopFilter:
		l.challenge = negotiate
		l.spnego, l.warnings, err = readSPNEGO(conf, k)
		return l, err
	case proxyFilter:
		known = []string{"groups.header", "proxies", "user.header"}
		l.identify, err = byProxy(params, k.proxies, strings.HasSuffix(conf.String(config.StormPrincipalTolocal, ""), "KerberosPrincipalToLocal"))
	case passwordFilter:
		known, l.challenge = []string{"file"}, `Basic realm="gust", charset="UTF-8"`
		l.identify, err = byPassword(params.String("file", ""))
	case certificateFilter:
		if conf.Int(k.tlsPort, 0) <= 0 || !conf.Bool(k.need, false) && !conf.Bool(k.want, false) {
			return nil, fmt.Errorf("%s needs %s and %s", filter, k.tlsPort, k.need)
		}
		l.identify, err = byCertificate(conf.String(certificateKey, "^(.+)$"))
	default:
		return nil, fmt.Errorf("gust runs no servlet filters such as %q; it has %s (Kerberos), %s (behind a proxy, which may speak OIDC), %s and %s",
			filter, hadoopFilter, proxyFilter, passwordFilter, certificateFilter)
	}
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if !slices.Contains(known, name) {
			err = errors.Join(err, fmt.Errorf("%s has %q, and this filter takes %q", k.params, name, known))
		}
	}
	return l, err
}

// byProxy believes the headers of requests that come from the addresses of proxies.
func byProxy(params config.Conf, otherwise string, kerberos bool) (func(*http.Request) (Caller, error), error) {
	userHeader, groupsHeader := params.String("user.header", "X-Forwarded-User"), params.String("groups.header", "")
	var proxies []netip.Prefix
	for _, text := range commaList(params.String("proxies", otherwise)) {
		prefix, err := netip.ParsePrefix(text)
		if addr, single := netip.ParseAddr(text); single == nil {
			prefix, err = addr.Prefix(addr.BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("proxies takes addresses and networks such as 10.0.0.0/8, not %q", text)
		}
		proxies = append(proxies, prefix)
	}
	return func(r *http.Request) (Caller, error) {
		peer, _ := netip.ParseAddrPort(r.RemoteAddr) // no network holds the zero address
		if !slices.ContainsFunc(proxies, func(p netip.Prefix) bool { return p.Contains(peer.Addr().Unmap()) }) {
			return Caller{}, fmt.Errorf("this server is reached through its proxy, and %s is none", peer.Addr())
		}
		names := r.Header.Values(userHeader)
		if len(names) != 1 || names[0] == "" { // of two, one is the caller's own
			return Caller{}, fmt.Errorf("the proxy has to name one user in %s", userHeader)
		}
		caller := Caller{Name: names[0], Principal: names[0]}
		if at := strings.IndexAny(caller.Name, "/@"); kerberos && at > 0 {
			caller.Name = caller.Name[:at]
		}
		if lists := r.Header.Values(groupsHeader); len(lists) == 1 {
			caller.Groups = commaList(lists[0])
		}
		return caller, nil
	}, nil
}

func commaList(text string) (list []string) {
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item != "" {
			list = append(list, item)
		}
	}
	return list
}

// byCertificate takes what a group of the expression finds in the common name, as Nimbus does for owners.
func byCertificate(expression string) (func(*http.Request) (Caller, error), error) {
	pattern, err := regexp.Compile(expression)
	if err != nil || pattern.NumSubexp() == 0 {
		return nil, fmt.Errorf("%s needs an expression with a group for the user's name, such as ^(.+)$", certificateKey)
	}
	return func(r *http.Request) (Caller, error) {
		if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
			return Caller{}, errors.New("this server wants a client's certificate, over https")
		}
		subject := r.TLS.VerifiedChains[0][0].Subject
		if found := pattern.FindStringSubmatch(subject.CommonName); found != nil && cmp.Or(found[1:]...) != "" {
			return Caller{Name: cmp.Or(found[1:]...), Principal: subject.String()}, nil
		}
		return Caller{}, fmt.Errorf("%s finds no user's name in the certificate of %s", certificateKey, subject)
	}, nil
}
