// SPDX-License-Identifier: Apache-2.0

// This file decides which ACL a znode gets. It follows from the path alone, so that no write can forget it.
//
// The daemons may do everything. A topology may read what Nimbus tells its workers, and may change what they report. These are Storm's
// rules, extended to the scale-out routes. All other znodes, such as the replication key, are for the daemons alone.
// Supervisors can have a login of their own, with the rights in acl_supervisors.go.

package cluster

import (
	"crypto/sha1"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode"
)

const digestScheme = "digest"

// secretsDir holds the keys of worker tokens, in a child for each kind of server.
const secretsDir, drpcSecrets = "/secretkeys", "DRPC"

// digestID returns the identity that a login proves, as digest:user:hash.
func digestID(login string) string {
	user, _, _ := strings.Cut(login, ":")
	sum := sha1.Sum([]byte(login))
	return digestScheme + ":" + user + ":" + base64.StdEncoding.EncodeToString(sum[:])
}

// grant returns the ACL entry that gives permissions to scheme:id.
func grant(perms int32, identity string) zk.ACL {
	scheme, id, _ := strings.Cut(identity, ":")
	return zk.ACL{Perms: perms, Scheme: scheme, ID: id}
}

// DigestID returns the identity of the digest login as digest:user:hash, or "" if there is none.
func (c Config) DigestID() string {
	if c.Scheme != digestScheme || len(c.Auth) == 0 {
		return ""
	}
	return digestID(string(c.Auth))
}

// DaemonID returns the identity, as scheme:id, through which the daemons reach every znode. It is storm.zookeeper.superACL, unless the
// daemons have a digest login and that key is either unset or cannot name another of their identities.
func (c Config) DaemonID() string {
	if c.worker || c.isSupervisorOnly() {
		return c.SuperACL
	}
	namesAnother := c.JAAS != "" && c.SuperACL != ""
	if id := c.DigestID(); id != "" && !namesAnother {
		return id
	}
	return c.SuperACL
}

// CheckACLs returns an error unless the identities that Nimbus must put into ACLs are known and well-formed.
func (c Config) CheckACLs() error {
	if !c.Authenticated() {
		return nil
	}
	if c.DaemonID() == "" {
		return fmt.Errorf("conf key %s must name the identity under which ZooKeeper knows the daemons, such as sasl:storm", config.StormZookeeperSuperACL)
	}
	if c.isSupervisorOnly() {
		return fmt.Errorf("this machine's ZooKeeper login is that of %s, which serves only supervisors; "+
			"give the host its role with \"gust secure add-host\"", config.GustZookeeperSupervisorACL)
	}
	for key, id := range map[string]string{
		config.StormZookeeperSuperACL: c.DaemonID(), config.StormZookeeperDrpcACL: c.DRPCACL, config.GustZookeeperSupervisorACL: c.SupervisorACL,
	} {
		if id != "" && !strings.Contains(id, ":") {
			return fmt.Errorf("conf key %s: want scheme:id, such as sasl:storm, not %q", key, id)
		}
	}
	return nil
}

// ACL returns the ACL of the znodes that this client creates, unless their path calls for more.
//
// Storm uses the scheme "auth", which stands for all identities of the connection. Over TLS that would include the client's certificate,
// which every worker has too, so identities are named where they are known.
func (c Config) ACL() []zk.ACL {
	switch id := c.DaemonID(); {
	case !c.Authenticated():
		return zk.WorldACL(zk.PermAll)
	case c.worker:
		return extend([]zk.ACL{grant(zk.PermAll, id)}, grant(zk.PermAll, c.DigestID()))
	case id != "" && c.isSupervisorOnly(): // "auth" would include the login that all supervisors share.
		return []zk.ACL{grant(zk.PermAll, id)}
	case id != "" && (c.TLS != nil || id == c.DigestID()):
		return []zk.ACL{grant(zk.PermAll, id)}
	default:
		return zk.AuthACL(zk.PermAll)
	}
}

// extend returns an ACL with one more entry, unless it has that.
func extend(acl []zk.ACL, entry zk.ACL) []zk.ACL {
	if slices.Contains(acl, entry) {
		return acl
	}
	return append(slices.Clip(acl), entry)
}

// Authenticated reports whether the znodes have ACLs.
func (s *State) Authenticated() bool { return s.cfg.Authenticated() }

// WithLogins returns a State that shares the session, and opens the znodes that it creates for a topology to that topology's workers.
// login returns the [TopologyLogin] of a topology, or "" if it is not known. It is called only if the znodes have ACLs.
func (s *State) WithLogins(login func(topologyID string) string) *State {
	with := *s
	with.login = login
	return &with
}

// topologyRights returns the topology to which a znode belongs and the permissions of its workers, or 0 for all other znodes.
func topologyRights(node string) (topologyID string, perms int32) {
	parts := strings.SplitN(node, "/", 5)
	if len(parts) < 3 {
		return "", 0
	}
	switch "/" + parts[1] {
	case stormsDir, assignmentsDir, credentialsDir, logConfigsDir:
		return parts[2], zk.PermRead
	case workerBeatsDir, errorsDir, backpressureDir:
		return parts[2], zk.PermAll
	case routesDir:
		if len(parts) > 3 && "/"+parts[3] == measuresDir {
			return parts[2], zk.PermAll
		}
		return parts[2], zk.PermRead
	}
	return "", 0
}

// aclOf returns the ACL of a znode, given that of the daemons. known is false if that needs a login that this client does not know.
func (s *State) aclOf(node string, daemons []zk.ACL) (acl []zk.ACL, known bool) {
	if !s.Authenticated() {
		return daemons, true
	}
	if perms := supervisorRights(node); perms != 0 && s.cfg.SupervisorACL != "" && !s.cfg.worker {
		daemons = extend(daemons, grant(perms, s.cfg.SupervisorACL))
	}
	id, perms := topologyRights(node)
	switch {
	case perms != 0:
		if s.login != nil {
			if login := s.login(id); login != "" {
				return extend(daemons, grant(perms, digestID(login))), true
			}
		}
		return daemons, false
	case isInHome(node):
		return s.homeACL(daemons)
	case node == znode.StreamAddressNode:
		return extend(daemons, zk.WorldACL(zk.PermRead)[0]), true
	case s.cfg.DRPCACL != "" && strings.HasPrefix(node+"/", secretsDir+"/"+drpcSecrets+"/"):
		return extend(daemons, grant(zk.PermRead, s.cfg.DRPCACL)), true
	}
	return daemons, true
}
