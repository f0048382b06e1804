// SPDX-License-Identifier: Apache-2.0

// This file keeps a client's identity and its tickets.

package kerberos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/flags"

	"github.com/gust-stream/gust/internal/identity/jaas"
)

const (
	// kdcTimeout limits the wait for a ticket. refreshTimeout applies instead while the old ticket is still valid.
	kdcTimeout     = 10 * time.Second
	refreshTimeout = 3 * time.Second
	// retryDelay is the time between attempts to replace a ticket that is still valid.
	retryDelay = 30 * time.Second
	// doubtDelay is how long a server may leave a ticket unconfirmed before the ticket is replaced.
	doubtDelay = 5 * time.Second
)

// Login is the identity of a client. It is safe for use by several goroutines.
//
// A ticket is replaced at its first use after half of its lifetime. If that fails, it stays in use until it expires, so a KDC can be down
// for hours without effect. A ticket is also replaced when its server stops accepting it, which happens when the server loses an old key.
type Login struct {
	kdc    kdcClient
	client name // with a ticket cache, the principal that is required, if any
	renew  bool
	// One of these two is set.
	keytab *keytabFile
	cache  *watched[ticketCache]

	// turn is held while a KDC is asked, so that many connections cause one request.
	turn         chan struct{}
	granting     *ticket      // guarded by turn
	grantingFrom *ticketCache // guarded by turn
	refused      refusedKeys  // guarded by turn

	mu   sync.Mutex
	held map[string]heldTicket // by service/host; guarded by mu
}

// heldTicket is a service ticket in use.
type heldTicket struct {
	ticket *ticket
	from   *ticketCache // nil with a keytab
	// due is when to replace the ticket. unconfirmed is when it was first sent after its last success, or zero.
	due, unconfirmed time.Time
}

// NewLogin prepares the login that a Krb5LoginModule describes, with a keytab or a ticket cache. krb5conf "" means KRB5_CONFIG or
// /etc/krb5.conf. It contacts no KDC, and a ticket cache need not exist yet.
func NewLogin(entry jaas.Entry, krb5conf string) (*Login, error) {
	s, err := readSettings(krb5conf)
	if err != nil {
		return nil, err
	}
	l := &Login{kdc: kdcClient{s, time.Now}, renew: entry.Bool("renewTGT"), turn: make(chan struct{}, 1), held: map[string]heldTicket{}}
	if principal := entry.Options["principal"]; principal != "" {
		l.client = parseName(principal)
		l.client.realm = cmp.Or(l.client.realm, s.option("default_realm"))
	}
	useCache := entry.Bool("useTicketCache")
	if entry.Bool("useKeyTab") && (!useCache || l.client.parts != nil) {
		if err = l.useKeytab(entry.Options["keyTab"]); err == nil {
			return l, nil
		}
	}
	if !useCache {
		return nil, cmp.Or(err, errors.New("the Kerberos login needs useKeyTab=true or useTicketCache=true in its JAAS section; gust asks for no password"))
	}
	path, cacheErr := cachePath(entry.Options["ticketCache"], s)
	if cacheErr != nil {
		return nil, errors.Join(err, cacheErr)
	}
	l.cache = watch(path, parseCache)
	if _, cacheErr = l.readCache(); err != nil && cacheErr != nil {
		return nil, errors.Join(err, cacheErr)
	}
	return l, nil
}

func (l *Login) useKeytab(path string) error {
	file, pattern := openKeytab(path, l.kdc.settings), l.client
	if pattern.parts == nil {
		pattern = parseName("*")
	}
	keys, err := file.keysOf(pattern, l.kdc.settings)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(keys, func(k key) bool { return k.owner.equal(l.client) }) {
		l.keytab = file
		return nil
	}
	if slices.ContainsFunc(keys, func(k key) bool { return !k.owner.equal(keys[0].owner) }) {
		return fmt.Errorf("the keytab %s has keys for %s; choose one with the option principal", file.path, owners(keys))
	}
	l.keytab, l.client = file, keys[0].owner
	return nil
}

// readCache returns nil for a login with a keytab.
func (l *Login) readCache() (cache *ticketCache, err error) {
	if l.cache == nil {
		return nil, nil
	}
	if cache, err = l.cache.Get(); err != nil {
		return nil, fmt.Errorf("no Kerberos ticket: %w; run kinit", err)
	}
	if l.client.parts != nil && !l.client.matches(cache.client) {
		return nil, fmt.Errorf("the ticket cache %s belongs to %s, but the JAAS file names %s; run kinit %[3]s", l.cache.path, cache.client, l.client)
	}
	return cache, nil
}

// Principal returns the client's name with its realm. It is "" while a login that names no principal has no ticket cache.
func (l *Login) Principal() string {
	if cache, _ := l.readCache(); cache != nil { // the next use of the login reports the error
		return cache.client.String()
	}
	return l.client.String()
}

// ticketFor returns a valid ticket for a service on a host.
func (l *Login) ticketFor(ctx context.Context, service, host string) (_ *ticket, err error) {
	defer contain(&err)
	cache, err := l.readCache()
	if err != nil {
		return nil, err
	}
	id := service + "/" + host
	old, due := l.lookUp(id, cache)
	if !due {
		return old, nil
	}
	timeout := kdcTimeout
	if old != nil {
		timeout = refreshTimeout
		if deadline, ok := ctx.Deadline(); ok {
			timeout = min(timeout, time.Until(deadline)/2) // the caller still has to use the ticket
		}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	t, err := l.replace(ctx, cache, service, host, old)
	switch {
	case err == nil:
		return t, nil
	case old != nil:
		return old, nil
	}
	return nil, fmt.Errorf("get a Kerberos ticket for %s as %s: %w", id, l.Principal(), err)
}

// lookUp returns the valid ticket that is held, if any, and whether the caller should replace it. Only one caller in each retryDelay is
// told to replace a valid ticket.
func (l *Login) lookUp(id string, cache *ticketCache) (t *ticket, due bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h, now := l.held[id], l.kdc.now()
	if h.ticket == nil || h.from != cache || !now.Before(h.ticket.end) {
		return nil, true
	}
	if due = now.After(h.due) || !h.unconfirmed.IsZero() && now.Sub(h.unconfirmed) > doubtDelay; due {
		h.due, h.unconfirmed = now.Add(retryDelay), time.Time{}
		l.held[id] = h
	}
	return h.ticket, due
}

// note changes the record of a ticket that is held.
func (l *Login) note(id string, change func(*heldTicket)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if h, ok := l.held[id]; ok {
		change(&h)
		l.held[id] = h
	}
}

// replace obtains and holds a new service ticket, unless another caller has just done so.
func (l *Login) replace(ctx context.Context, cache *ticketCache, service, host string, old *ticket) (*ticket, error) {
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w answers an earlier request: %w", ErrNoKDC, ctx.Err())
	}
	id := service + "/" + host
	if t, _ := l.lookUp(id, cache); t != nil && t != old {
		return t, nil
	}
	servers := l.serverNames(ctx, cache, service, host)
	t, err := l.obtain(ctx, cache, servers)
	now := l.kdc.now()
	if err != nil && cache != nil { // another program may have left a ticket in the cache
		for _, server := range servers {
			if cached := cache.find(name{parts: server.parts}); cached != nil && now.Before(cached.end) {
				t, err = cached, nil
			}
		}
	}
	if err != nil {
		return nil, err
	}
	if err := l.kdc.checkType("the ticket's session key", t.key.KeyType); err != nil {
		return nil, err
	}
	h := heldTicket{ticket: t, from: cache, due: t.refresh}
	if l.granting != nil && l.granting.refresh.After(now) && l.granting.refresh.Before(h.due) {
		h.due = l.granting.refresh
	}
	if h.due.Before(now) { // an old ticket from the cache
		h.due = now.Add(retryDelay)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.held, func(_ string, other heldTicket) bool { return now.After(other.ticket.end) })
	l.held[id] = h
	return t, nil
}

// serverNames returns the principals that a service may have, the most likely first.
func (l *Login) serverNames(ctx context.Context, cache *ticketCache, service, host string) (servers []name) {
	host, realm, _ := strings.Cut(host, "@")
	hosts := []string{strings.ToLower(strings.TrimSuffix(host, "."))}
	if l.kdc.enabled("dns_canonicalize_hostname") {
		hosts = slices.Compact([]string{FullHostName(ctx, host), hosts[0]})
	}
	own := l.client.realm
	if cache != nil {
		own = cache.client.realm
	}
	for _, host := range hosts {
		realms := slices.Compact([]string{cmp.Or(l.kdc.option("default_realm"), own), own})
		if known := cmp.Or(realm, l.kdc.realmOf(host)); known != "" {
			realms = []string{known}
		}
		for _, realm := range realms {
			servers = append(servers, name{[]string{service, host}, realm})
		}
	}
	return servers
}

// obtain returns a ticket for the first of servers that exists. The caller holds the turn.
func (l *Login) obtain(ctx context.Context, cache *ticketCache, servers []name) (*ticket, error) {
	if err := l.refreshGranting(ctx, cache); err != nil {
		return nil, err
	}
	var failures []error
	for _, server := range servers {
		t, err := l.kdc.serviceTicket(ctx, l.granting, server)
		if err == nil {
			return t, nil
		}
		failures = append(failures, err)
		if !refusedWith(err, errorcode.KDC_ERR_S_PRINCIPAL_UNKNOWN) {
			if _, refused := errors.AsType[*refusalError](err); refused && cache == nil {
				l.granting = nil // the KDC may have revoked it, or changed its own key
			}
			break
		}
	}
	return nil, errors.Join(failures...)
}

// refreshGranting leaves a valid ticket-granting ticket in l.granting. The caller holds the turn.
func (l *Login) refreshGranting(ctx context.Context, cache *ticketCache) (err error) {
	if cache != l.grantingFrom {
		found, held := cache.find(grantingService(cache.client.realm, cache.client.realm)), l.granting
		if found == nil || held == nil || !held.client.equal(found.client) || !held.end.After(found.end) { // otherwise keep the renewed one
			l.granting = found
		}
		l.grantingFrom = cache
	}
	old, now := l.granting, l.kdc.now()
	valid := old != nil && now.Before(old.end)
	var fresh *ticket
	switch {
	case cache == nil && (!valid || now.After(old.refresh)):
		var keys []key
		if keys, err = l.keytab.keysOf(l.client, l.kdc.settings); err == nil {
			fresh, err = l.logIn(ctx, keys)
		}
	case old == nil:
		return fmt.Errorf("the ticket cache %s has no ticket-granting ticket; run kinit", l.cache.path)
	case !valid:
		return fmt.Errorf("the ticket in %s expired at %s; run kinit", l.cache.path, old.end.UTC().Format(time.RFC3339))
	case l.renew && now.After(old.refresh) && old.renewUntil.After(old.end):
		fresh, err = l.kdc.redeem(ctx, old, old.server, flags.Renew)
	}
	if fresh != nil {
		l.granting = fresh
	}
	if valid {
		return nil
	}
	return err
}
