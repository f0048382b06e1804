// SPDX-License-Identifier: Apache-2.0

// This file creates the authorizer or the group mapping that a conf names.

package authz

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/usergroups"
)

const (
	authPackage = "org.apache.storm.security.auth."
	// AuthorizerPackage begins the class names of Storm's authorizers.
	AuthorizerPackage = authPackage + "authorizer."
)

// Authorizer is Storm's IAuthorizer. topologyConf may be nil, and must not be changed. An error is a denial.
type Authorizer interface {
	Permit(ctx context.Context, c Caller, operation string, topologyConf config.Conf) (bool, error)
}

// Groups is Storm's IGroupMappingServiceProvider.
type Groups interface {
	Of(ctx context.Context, user string) []string
}

// Plugins provides the classes that gust lacks. It is called only while a daemon is being constructed.
type Plugins interface {
	Authorizer(key, class string) Authorizer
	Mapper(class string) Mapper
	Groups(class string) Groups
}

// Environment is what authorizers need besides the conf.
type Environment struct {
	Groups Groups
	// ConfDir is where the ACL file of DRPC is looked for first. It may be "".
	ConfDir string
	// Plugins may be nil.
	Plugins Plugins
}

// authorizerFunc is an authorizer that cannot fail.
type authorizerFunc func(ctx context.Context, c Caller, operation string, topologyConf config.Conf) bool

func (f authorizerFunc) Permit(ctx context.Context, c Caller, operation string, topologyConf config.Conf) (bool, error) {
	return f(ctx, c, operation, topologyConf), nil
}

// NewAuthorizer returns an authorizer of a class, which the conf has under key. It returns nil for "" and for NoopAuthorizer.
func NewAuthorizer(conf config.Conf, key, class string, env Environment) (Authorizer, error) {
	switch class {
	case "", AuthorizerPackage + "NoopAuthorizer":
		return nil, nil //nolint:nilnil // everything is allowed
	case AuthorizerPackage + "DenyAuthorizer":
		return authorizerFunc(func(context.Context, Caller, string, config.Conf) bool { return false }), nil
	case AuthorizerPackage + "SimpleWhitelistAuthorizer":
		listed := conf.Strings(config.StormAuthSimpleWhiteListUsers)
		return authorizerFunc(func(_ context.Context, c Caller, _ string, _ config.Conf) bool {
			return c.Principal != "" && slices.Contains(listed, c.Principal)
		}), nil
	case AuthorizerPackage + "SimpleACLAuthorizer":
		return authorizerFunc(newRoles(conf, env.Groups).permitOnNimbus), nil
	case AuthorizerPackage + "SupervisorSimpleACLAuthorizer":
		return authorizerFunc(newRoles(conf, env.Groups).permitOnSupervisor), nil
	case AuthorizerPackage + "DRPCSimpleACLAuthorizer":
		return newFunctionACL(conf, env.ConfDir)
	case AuthorizerPackage + "ImpersonationAuthorizer":
		return newImpersonation(conf, env.Groups), nil
	}
	if env.Plugins == nil {
		return nil, unknownClass(key, class)
	}
	return env.Plugins.Authorizer(key, class), nil
}

// NewGroups returns the mapping that storm.group.mapping.service names. plugins may be nil.
func NewGroups(conf config.Conf, plugins Plugins) (Groups, error) {
	switch class := conf.Class(config.StormGroupMappingService); {
	case class == "" || class == authPackage+"ShellBasedGroupsMapping" || class == authPackage+"FixedGroupsMapping":
		return usergroups.New(conf), nil
	case plugins == nil:
		return nil, unknownClass(config.StormGroupMappingService, class)
	default:
		return plugins.Groups(class), nil
	}
}

func unknownClass(key, class string) error {
	return fmt.Errorf("conf key %s: %s is not supported, because it is not one of Storm's own classes", key, class)
}
