// SPDX-License-Identifier: Apache-2.0

// This file decides which hosts, and which browsers, a server without a login answers.

package httpd

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
)

// lookupTimeout bounds the look-up of this machine's names.
const lookupTimeout = 2 * time.Second

// listedNames returns the names under which a conf lets browsers reach a server.
func listedNames(conf config.Conf) []string {
	return slices.Concat(config.NamedHosts(conf), conf.Strings(config.UiHost), conf.Strings(config.GustHttpHostnames))
}

// admission is the first handler of each request.
type admission struct {
	cfg  *Config
	gate *trust.Gate
	// onLoopback is set if the plain port listens on loopback. A login by a proxy's header believes every client there.
	onLoopback bool
	ownNames   sync.Map // from a local address to a function that returns its names
	next       http.Handler
}

func (c *Config) admit(l Listeners, next http.Handler, log *zap.Logger) *admission {
	a := &admission{cfg: c, gate: trust.NewGate(c.Trusted, log), next: next}
	if l.Plain != nil {
		addr, ok := l.Plain.Addr().(*net.TCPAddr)
		a.onLoopback = ok && addr.IP.IsLoopback()
	}
	return a
}

func (a *admission) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if why := a.refusal(r); why != "" {
		w.Header().Set("Connection", "close")
		Fail(w, http.StatusForbidden, why)
		return
	}
	a.next.ServeHTTP(w, r)
}

// refusal says why a request gets no answer, or is "".
func (a *admission) refusal(r *http.Request) string {
	if slices.Contains(a.cfg.OpenPaths, r.URL.Path) {
		return ""
	}
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // The zero address is in no network.
	hasCertificate := r.TLS != nil && len(r.TLS.VerifiedChains) > 0
	hasLogin := a.cfg.Login != nil || hasCertificate
	if !hasLogin && !a.gate.Admits(peer.Addr(), local) {
		return fmt.Sprintf("this port has no login, so it serves only its own machine and the networks in %s, which lack %s",
			config.GustTrustedNetworks, peer.Addr().Unmap())
	}
	// A web page can make its own name lead to this server. With TLS, the browser would notice that.
	needsName := !hasLogin || a.onLoopback
	// On loopback, a request without a User-Agent counts as a browser's, because scripts rarely need a foreign host name there.
	isNameless := a.onLoopback && r.UserAgent() == ""
	isSuspect := isNameless || mayBeBrowser(r)
	if !needsName || r.TLS != nil || !isSuspect {
		return ""
	}
	if name := (&url.URL{Host: r.Host}).Hostname(); !a.goesBy(name, local) {
		return fmt.Sprintf("this server answers browsers under its addresses and its own names, and %.255q is none of them; add the name of a proxy or an alias to %s",
			name, config.GustHttpHostnames)
	}
	return ""
}

// goesBy reports whether a name is one of this server's.
func (a *admission) goesBy(name string, local net.Addr) bool {
	if _, err := netip.ParseAddr(name); err == nil || name == "" {
		return true
	}
	same := func(other string) bool {
		return strings.EqualFold(strings.TrimSuffix(name, "."), strings.TrimSuffix(other, "."))
	}
	if same("localhost") || slices.ContainsFunc(a.cfg.Names, same) {
		return true
	}
	address, _, _ := net.SplitHostPort(local.String()) // A TCP address always has a port.
	entry, _ := a.ownNames.LoadOrStore(address, sync.OnceValue(func() []string { return namesOfMachine(address) }))
	names, _ := entry.(func() []string)
	return slices.ContainsFunc(names(), same)
}

// namesOfMachine returns this machine's host name, short and full, and the names of one of its addresses. Each look-up may fail.
func namesOfMachine(address string) []string {
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	own, _ := os.Hostname()
	short, _, _ := strings.Cut(own, ".")
	names, _ := net.DefaultResolver.LookupAddr(ctx, address)
	full, _ := net.DefaultResolver.LookupCNAME(ctx, own)
	return append(names, own, short, full)
}

// mayBeBrowser tells browsers from scripts. A page can replace its User-Agent in some browsers, but it can neither remove
// Accept-Language nor set a Sec-Fetch header.
func mayBeBrowser(r *http.Request) bool {
	has := func(header string) bool { return len(r.Header.Values(header)) > 0 }
	switch {
	case has("Origin") || has("Sec-Fetch-Site"):
		return true
	case has("Sec-Fetch-Mode"): // Only the fetch of Node.js sends it alone, along with Accept-Language.
		return false
	case has("Accept-Language"):
		return true
	}
	return strings.HasPrefix(r.UserAgent(), "Mozilla/") && !strings.Contains(r.UserAgent(), "PowerShell")
}

// MayBeCrossSite reports whether another site's page may have made a browser send a request, with any method.
//
// Over plain HTTP, a page can make a browser send a GET that says nothing about its origin, except to localhost. Such a request has the
// headers of a browser and its Accept header, and counts as cross-site.
func MayBeCrossSite(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	for _, header := range []string{"Origin", "Referer"} {
		if from := r.Header.Get(header); from != "" {
			page, err := url.Parse(from)
			return err != nil || !strings.EqualFold(page.Host, r.Host)
		}
	}
	return mayBeBrowser(r) && len(r.Header.Values("Accept")) > 0
}
