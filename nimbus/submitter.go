// SPDX-License-Identifier: Apache-2.0

// The owner of a topology is its authenticated submitter, or else the user that runs Nimbus. The conf cannot set it.

package nimbus

import (
	"cmp"
	"context"
	"fmt"
	"regexp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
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

// submitter returns the owner and the principal of a new topology. Like Storm 2.8, a secured Nimbus stores the user's name as both. One
// that is open to anonymous callers takes only certificates for an owner, and only if storm.principal.tolocal says how.
func (n *Nimbus) submitter(ctx context.Context) (owner, principal string, err error) {
	owner = n.cfg.User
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
	}
	if owner == "root" && n.cfg.Conf.Bool(config.SupervisorRunWorkerAsUser, false) {
		return "", "", apierr.Denied("The topology would belong to root, and with " + config.SupervisorRunWorkerAsUser +
			" no worker runs as root: submit it with another user's login or certificate")
	}
	return owner, principal, nil
}

// forTopologies returns the part of Nimbus's conf that provides the defaults of each topology's conf, which workers can read.
func forTopologies(nimbus config.Conf) config.Conf {
	if authz.Enforced(nimbus, config.NimbusAuthorizer) != "" || nimbus.Bool(config.SupervisorRunWorkerAsUser, false) || nimbus.String(config.StormPrincipalTolocal, "") == certificatePlugin {
		return config.ForWorkers(nimbus)
	}
	return nimbus
}
