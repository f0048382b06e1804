// SPDX-License-Identifier: Apache-2.0

// This file lets a caller act as another user, as Storm's DefaultHttpCredentialsPlugin does.
//
// The decision has to be made here. Nimbus sees only the UI's own login and the resulting user, and the UI may impersonate everybody.

package httpd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
)

// DoAsUser is the header or query parameter that names the user as whom a caller wants to act.
const DoAsUser = "doAsUser"

// maxDoAs limits that name, in bytes.
const maxDoAs = 256

// doAs holds a server's rules for impersonation.
type doAs struct {
	// refusal is the reason why nobody may impersonate here, or nil.
	refusal error
	// authorizer is nil if there is none. Only administrators may impersonate then, whereas Storm lets everybody.
	authorizer          authz.Authorizer
	admins, adminGroups []string
	// mapper may be nil. mustMap is set if a name that it cannot map is refused, and not taken as a user's name.
	mapper  authz.Mapper
	mustMap bool
}

// readDoAs needs the groups and the mapper of l.
func readDoAs(conf config.Conf, k keys, l *Login) doAs {
	const key, supported = config.NimbusImpersonationAuthorizer, authz.AuthorizerPackage + "ImpersonationAuthorizer"
	d := doAs{admins: conf.Strings(config.NimbusAdmins), adminGroups: conf.Strings(config.NimbusAdminsGroups), mapper: l.mapper, mustMap: l.mapper != nil}
	if d.mapper == nil {
		if mapper, err := authz.NewMapper(conf, nil); err == nil {
			d.mapper = mapper
		}
	}
	switch class := authz.Enforced(conf, key); {
	case k.noDoAs:
		d.refusal = errors.New("this server allows no impersonation")
	case class == supported:
		d.authorizer, d.refusal = authz.NewAuthorizer(conf, key, class, authz.Environment{Groups: l.groups})
	case class != "":
		d.refusal = fmt.Errorf("%s works only if %s is ImpersonationAuthorizer or is not set", DoAsUser, key)
	}
	return d
}

// serveAsNamed serves the request of a caller who has logged in, as the user that it names if there is one.
func (l *Login) serveAsNamed(next http.Handler, w http.ResponseWriter, r *http.Request) {
	// If the names differed, a proxy's client could have overridden the one that the proxy has added.
	names := slices.Compact(slices.Concat(r.Header.Values(DoAsUser), r.URL.Query()[DoAsUser]))
	asker := CallerOf(r.Context())
	switch {
	case len(names) == 0, len(names) == 1 && (names[0] == asker.Name || names[0] == asker.Principal && names[0] != ""):
		next.ServeHTTP(w, r)
		return
	case len(names) > 1 || names[0] == "" || len(names[0]) > maxDoAs:
		Fail(w, http.StatusBadRequest, fmt.Sprintf("%s must name one user, in at most %d bytes", DoAsUser, maxDoAs))
		return
	}
	other, err := l.doAs.permit(r.Context(), asker, names[0])
	if err != nil {
		reason := fmt.Sprintf("user %q may not impersonate %q: %v", asker.Name, names[0], err)
		refused(r.Context(), reason)
		Fail(w, http.StatusForbidden, reason)
		return
	}
	impersonating(r.Context())
	next.ServeHTTP(w, l.as(other, r))
}

// permit returns the caller that a principal stands for, or the reason why asker may not act as that caller.
func (d doAs) permit(ctx context.Context, asker Caller, principal string) (Caller, error) {
	if d.refusal != nil {
		return Caller{}, d.refusal
	}
	if d.authorizer == nil && !asker.Among(d.admins, d.adminGroups) {
		return Caller{}, fmt.Errorf("only those in %s may, unless %s is set", config.NimbusAdmins, config.NimbusImpersonationAuthorizer)
	}
	other := Caller{Name: principal, Principal: principal}
	if d.mapper != nil {
		if user, err := d.mapper.ToLocal(ctx, principal); err == nil && user != "" {
			other.Name = user
		} else if d.mustMap {
			return Caller{}, fmt.Errorf("%s maps that name to no user", config.StormPrincipalTolocal)
		}
	}
	if d.authorizer == nil {
		return other, nil
	}
	// An empty RealPrincipal would mean that nobody is impersonated.
	c := authz.Caller{User: other.Name, Principal: principal, RealUser: asker.Name, RealPrincipal: cmp.Or(asker.Principal, asker.Name), Host: peerHost(ctx)}
	if ok, err := d.authorizer.Permit(ctx, c, "", nil); !ok || err != nil || c.RealPrincipal == "" {
		return Caller{}, fmt.Errorf("%s does not allow it from %s", config.NimbusImpersonationAcl, c.Host)
	}
	return other, nil
}
