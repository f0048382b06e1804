// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file says who may make each call on the supervisor's Thrift port, and whose topologies may use a blob.

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// confAge is how long a topology's conf is used for decisions before it is read again.
const confAge = 10 * time.Second

// topologyConfs caches the localized confs, because every worker calls once a second. It holds only topologies that are on this machine.
type topologyConfs struct {
	layout localstate.Layout

	mu    sync.Mutex // guards the rest
	since time.Time
	byID  map[string]config.Conf
}

// of returns a topology's conf, or nil if it has not been localized.
func (c *topologyConfs) of(id string) config.Conf {
	if localstate.CheckName("topology", id) != nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byID == nil || time.Since(c.since) >= confAge {
		c.byID, c.since = map[string]config.Conf{}, time.Now()
	}
	if c.byID[id] == nil {
		if conf, err := localstate.ReadConf(c.layout.Topology(id)); err == nil {
			c.byID[id] = conf
		}
	}
	return c.byID[id]
}

// protect makes the Thrift server apply the rules.
func (s *Supervisor) protect(server *rpc.Config, deps Deps) error {
	login := server.Mechanisms != nil || server.TLS != nil
	s.accessPlugins = javaplugin.New(s.cfg.Conf).Locate(config.Sources{StormHome: s.cfg.StormHome, StormVersion: s.cfg.StormVersion, ConfDir: s.cfg.ConfDir})
	gate, err := authz.New(s.cfg.Conf, authz.Options{
		Key: config.SupervisorAuthorizer, Authenticates: login, Anonymous: !login, Plugins: s.accessPlugins, Audit: deps.Audit, Log: s.log,
	})
	gate.Protect(server, s.rules)
	return err
}

// rules returns the rule of each method. A method that is missing here is refused to everybody.
func (s *Supervisor) rules() map[string]authz.Rule {
	confs := &topologyConfs{layout: s.cfg.Layout}
	assignment := func(ctx context.Context, args []byte) (authz.Target, error) {
		id, _ := authz.FirstString(ctx, args) // the authorizer is asked even if the arguments are malformed
		conf := confs.of(id)
		if conf == nil {
			conf = config.Conf{config.TopologyName: id}
		}
		return authz.Target{Name: id, ID: id, Conf: conf}, nil
	}
	heartbeat := func(ctx context.Context, args []byte) (authz.Target, error) {
		id, err := authz.HeartbeatID(ctx, args)
		conf := confs.of(id)
		return authz.Target{Name: id, ID: id, Conf: conf, Unknown: conf == nil}, err // The handler changes nothing.
	}
	const push = "sendSupervisorAssignments"
	return map[string]authz.Rule{
		push:                            {Operation: push, Exception: 1, Tokens: authz.NoTokens},
		"getLocalAssignmentForStorm":    {Operation: "getLocalAssignmentForStorm", Exception: 2, Target: assignment, Tokens: authz.OwnTopology},
		"sendSupervisorWorkerHeartbeat": {Operation: "sendSupervisorWorkerHeartbeat", Exception: 1, Target: heartbeat, Tokens: authz.OwnTopology},

		string(extension.SupervisorLives): {Name: "supervisorLives", Operation: push, Tokens: authz.NoTokens},
		string(extension.ReadState):       {Name: "readState", Operation: push, Exception: authz.Extension, Tokens: authz.NoTokens},
		string(extension.ChangeState):     {Name: "changeState", Operation: push, Exception: authz.Extension, Tokens: authz.NoTokens},
		string(extension.PrepareUpdate):   {Name: "prepareUpdate", Operation: push, Exception: authz.Extension, Tokens: authz.NoTokens},
		string(extension.TapWorkers):      {Name: "tapWorkers", Operation: push, Exception: authz.Extension, Tokens: authz.NoTokens},
		string(extension.WorkersEnding):   {Name: "workersEnding", Operation: push, Exception: authz.Extension, Daemons: true, Tokens: authz.NoTokens},
	}
}

// ownerMayRead returns the check that a topology's owner may read a blob, or nil if access lists are not enforced. The supervisor itself
// may read every blob, so Nimbus cannot make this check.
func (n *nimbus) ownerMayRead(conf config.Conf) func(ctx context.Context, owner, key string) error {
	if !conf.Bool(config.StormBlobstoreAclValidationEnabled, false) {
		return nil
	}
	return func(ctx context.Context, owner, key string) error {
		var rights int32
		err := n.call(ctx, func(ctx context.Context, c *leader.Nimbus) error {
			meta, err := c.GetBlobMeta(ctx, key)
			if err == nil && meta != nil && meta.Settable != nil {
				rights = authz.BlobRights(meta.Settable.Acl, owner)
			}
			return err
		})
		if err != nil {
			return blobError("access list", key, err)
		}
		if rights&authz.BlobRead == 0 {
			return fmt.Errorf("%s does not have READ access to %s", owner, key)
		}
		return nil
	}
}
