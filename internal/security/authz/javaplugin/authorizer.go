// SPDX-License-Identifier: Apache-2.0

// The call of a Java authorizer.

package javaplugin

import (
	"context"
	"net/netip"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
)

type authorizer struct {
	plugins *Plugins
	service string
}

// permitCall has what the host needs for Storm's ReqContext, and the other arguments of IAuthorizer.permit.
type permitCall struct {
	Principal     string `json:"principal,omitempty"`
	RealPrincipal string `json:"realPrincipal,omitempty"`
	Address       string `json:"address,omitempty"`
	Operation     string `json:"operation"`
	// Conf is JSON in a string, so that Storm's parser gives the authorizer the same types as in Storm's daemons.
	Conf string `json:"conf"`
}

// Permit asks the authorizer.
func (a authorizer) Permit(ctx context.Context, c authz.Caller, operation string, topologyConf config.Conf) (bool, error) {
	call := permitCall{Principal: c.Principal, RealPrincipal: c.RealPrincipal, Operation: operation, Conf: "{}"}
	if address, err := netip.ParseAddr(c.Host); err == nil {
		call.Address = address.WithZone("").String()
	}
	if len(topologyConf) > 0 {
		text, err := topologyConf.JSON()
		if err != nil {
			return false, err
		}
		call.Conf = string(text)
	}
	var allowed bool
	if err := a.plugins.call(ctx, a.service, call, &allowed); err != nil {
		return false, err
	}
	return allowed, nil
}
