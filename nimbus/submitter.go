// SPDX-License-Identifier: Apache-2.0

// The owner of a topology is its authenticated submitter, or else the user that runs Nimbus or that ran it before. The conf cannot set it.

package nimbus

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/rpc"
)

// These name Storm's plug-ins that extract the user from a certificate, and their conf key, which Storm's defaults do not list.
const (
	certificatePlugin = "org.apache.storm.security.auth.X509CertPrincipalToLocal"
	eitherPlugin      = "org.apache.storm.security.auth.X509CertOrKerberosPrincipalToLocal"
	certificateKey    = "x509.cert.principal.to.local.regex"
)

// certificateUser returns the pattern that extracts the user from a certificate's common name, or nil if certificates do not name
// users.
func certificateUser(conf config.Conf) (*regexp.Regexp, error) {
	if class := conf.String(config.StormPrincipalTolocal, ""); class != certificatePlugin && class != eitherPlugin {
		return nil, nil
	}
	pattern, err := regexp.Compile(conf.String(certificateKey, ""))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", certificateKey, err)
	}
	if pattern.NumSubexp() == 0 {
		return nil, fmt.Errorf("%s needs %s with a group for the user's name, such as ^(.+)$", config.StormPrincipalTolocal, certificateKey)
	}
	return pattern, nil
}

// owners decides who owns a new topology.
type owners struct{ n *Nimbus }

// submitter returns the owner and the principal of a new topology. Like Storm 2.8, a secured Nimbus stores the user's name as both. One
// that is open to anonymous callers takes only certificates for an owner, and only if storm.principal.tolocal says how.
func (o owners) submitter(ctx context.Context, name string) (owner, principal string, err error) {
	n := o.n
	if user := n.guard.User(ctx); user != "" {
		if err := localstate.CheckName("owner", user); err != nil {
			return "", "", apierr.Denied(fmt.Sprintf("%q cannot own a topology (%v); set %s", user, err, config.StormPrincipalTolocal))
		}
		owner, principal = user, user
	} else if state := rpc.Peer(ctx).TLS; n.cfg.CertificateUser != nil && state != nil && len(state.VerifiedChains) > 0 {
		subject := state.VerifiedChains[0][0].Subject
		owner, principal = "", subject.String()
		if groups := n.cfg.CertificateUser.FindStringSubmatch(subject.CommonName); groups != nil {
			owner = cmp.Or(groups[1:]...)
		}
		if localstate.CheckName("owner", owner) != nil {
			return "", "", apierr.Denied(fmt.Sprintf("%s finds no user's name in the certificate of %s", certificateKey, principal))
		}
	} else if owner, err = o.defaultOwner(ctx, "", name); err != nil {
		return "", "", err
	}
	if owner == "root" && n.cfg.Conf.Bool(config.SupervisorRunWorkerAsUser, false) {
		return "", "", apierr.Denied("The topology would belong to root, and with " + config.SupervisorRunWorkerAsUser +
			" no worker runs as root: submit it with another user's login or certificate")
	}
	return owner, principal, nil
}

// defaultOwner returns the owner of a topology that comes without a user. home is the site that has sent it, or "". Keyed states are named
// by their owner, so a topology keeps its owner when the user that runs Nimbus changes.
func (o owners) defaultOwner(ctx context.Context, home, name string) (string, error) {
	n := o.n
	if n.cfg.Conf.Bool(config.SupervisorRunWorkerAsUser, false) { // The owner then chooses the account of the workers.
		return n.cfg.User, nil
	}
	if t := n.model.ByName(name); t != nil && t.AuthenticatedOwner() == "" {
		return cmp.Or(userOfState(t.StateOwner(), home), n.cfg.User), nil
	}
	if n.guard.Secured() || n.cfg.CertificateUser != nil { // A state does not say whether its owner had logged in.
		return n.cfg.User, nil
	}
	reports, err := n.states.Inventories(ctx)
	if err != nil {
		return "", fmt.Errorf("find the keyed state of topology %s: %w", name, err)
	}
	var lines []statestore.StateComponent
	for _, report := range reports {
		for _, line := range report.Components {
			if line.Topology == name && n.replication.Retained(line) {
				lines = append(lines, line)
			}
		}
	}
	return ownerOfStored(lines, home, n.cfg.User), nil
}

// ownerOfStored returns the user whose states were opened last, unless the user own has states too or nobody has any.
func ownerOfStored(lines []statestore.StateComponent, home, own string) string {
	slices.SortFunc(lines, func(a, b statestore.StateComponent) int {
		return cmp.Or(cmp.Compare(b.Opened, a.Opened), cmp.Compare(a.Owner, b.Owner))
	})
	latest := ""
	for _, line := range lines {
		user := userOfState(line.Owner, home)
		if user == own {
			return own
		}
		latest = cmp.Or(latest, user)
	}
	return cmp.Or(latest, own)
}

// userOfState returns the local user in the owner of a state, or "" if the state has another home or the user cannot own a topology.
func userOfState(owner, home string) string {
	user := stateapi.UserOf(owner)
	expected := user
	if home != "" {
		expected = stateapi.SiteOwner(home, user)
	}
	if owner != expected || localstate.CheckName("owner", user) != nil {
		return ""
	}
	return user
}

// forTopologies returns the part of Nimbus's conf that provides the defaults of each topology's conf, which workers can read.
func forTopologies(nimbus config.Conf) config.Conf {
	if authz.Enforced(nimbus, config.NimbusAuthorizer) != "" || nimbus.Bool(config.SupervisorRunWorkerAsUser, false) || nimbus.String(config.StormPrincipalTolocal, "") == certificatePlugin {
		return config.ForWorkers(nimbus)
	}
	return nimbus
}
