// SPDX-License-Identifier: Apache-2.0

// This file decides what a caller may do, as nimbus.authorizer says.

package httpd

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Right is what a request needs. Storm's operations fall into these.
type Right int

// The rights. The zero Right is the one that fewest have.
const (
	Administer     Right = iota // nimbus.admins and nimbus.admins.groups, who have all others too
	SeeCluster                  // nimbus.users and nimbus.groups; everybody where both are empty
	SeeTopology                 // topology.readonly.users and .groups, and who may change it
	ChangeTopology              // topology.users, topology.groups and the submitter
)

// Authorizer knows who has which Right. A nil Authorizer gives all to all.
type Authorizer struct {
	conf config.Conf
	kind string // the class without its package
}

// ReadAuthorizer reads nimbus.authorizer; it gives nil for none and for Storm's NoopAuthorizer.
func ReadAuthorizer(conf config.Conf) (*Authorizer, error) {
	class := conf.String(config.NimbusAuthorizer, "")
	switch kind := class[strings.LastIndexByte(class, '.')+1:]; kind {
	case "", "NoopAuthorizer":
		return nil, nil //nolint:nilnil // a nil Authorizer works
	case "SimpleACLAuthorizer", "SimpleWhitelistAuthorizer", "DenyAuthorizer":
		return &Authorizer{conf: conf, kind: kind}, nil
	}
	return nil, fmt.Errorf("conf key %s: %s does not say what users may do; SimpleACLAuthorizer does", config.NimbusAuthorizer, class)
}

// Permits says whether a caller has a right. topology is the conf of the one that it is about, or nil.
func (a *Authorizer) Permits(c Caller, right Right, topology config.Conf) bool {
	if a == nil {
		return true
	}
	conf := a.conf
	switch {
	case c.Name == "" || a.kind == "DenyAuthorizer":
		return false
	case a.kind == "SimpleWhitelistAuthorizer":
		return c.Among(conf.Strings(config.StormAuthSimpleWhiteListUsers), nil)
	case c.Among(conf.Strings(config.NimbusAdmins), conf.Strings(config.NimbusAdminsGroups)):
		return true
	case right == Administer || c.Among(conf.Strings(config.NimbusSupervisorUsers), nil):
		return false
	case right == SeeCluster:
		users, groups := conf.Strings(config.NimbusUsers), conf.Strings(config.NimbusGroups)
		return len(users)+len(groups) == 0 || c.Among(users, groups) // Storm 2 lets all in where only groups are named
	}
	// Without a principal the owner is merely the user that Nimbus runs as.
	submitted := topology.String(config.TopologySubmitterPrincipal, "") != "" && topology.String(config.TopologySubmitterUser, "") == c.Name
	return submitted || c.Among(topology.Strings(config.TopologyUsers), topology.Strings(config.TopologyGroups)) ||
		right == SeeTopology && c.Among(topology.Strings(config.TopologyReadonlyUsers), topology.Strings(config.TopologyReadonlyGroups))
}
