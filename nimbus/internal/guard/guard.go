// SPDX-License-Identifier: Apache-2.0

// The Guard, and how it finds the topology that a call is about.

package guard

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// Guard decides about the callers of one Nimbus. With a nil Gate it allows everything but what the access lists of blobs forbid.
type Guard struct {
	*authz.Gate
	// Conf is Nimbus's conf.
	Conf  config.Conf
	Model *model.Model
	Store *cluster.State
	// EnforceACL is storm.blobstore.acl.validation.enabled.
	EnforceACL bool
}

// finder is a Rule's Target.
type finder = func(ctx context.Context, args []byte) (authz.Target, error)

// confOf returns the conf that lists a topology's users. If its blobs cannot be read, only the owner is known.
func (g *Guard) confOf(t *model.Topology) config.Conf {
	conf := t.Code.Conf
	if !t.Readable() && t.Base.GetPrincipal() != "" {
		conf = config.Conf{config.TopologyName: t.Name(), config.TopologyUsers: []any{t.Base.GetOwner()}}
	}
	return authz.TopologyConf(g.Conf, conf)
}

// ActsAsOwner reports whether the workers of a topology have its owner's rights. A connection outlives its token, so the topology must
// still exist. The owner of a topology without a principal is the user that Nimbus runs as, who is usually an administrator. The code of
// another site may do only what its peer entry grants.
func (g *Guard) ActsAsOwner(id string) bool {
	if !g.Conf.Bool(config.GustWorkerActsAsOwner, true) {
		return false
	}
	t := g.Model.ByID(id)
	return t != nil && t.Base.GetPrincipal() != "" && (t.MultiSite == nil || t.AtHome())
}

func (g *Guard) target(t *model.Topology) authz.Target {
	if t == nil {
		return authz.Target{Unknown: true}
	}
	return authz.Target{Name: t.Name(), ID: t.ID, Conf: g.confOf(t)}
}

func (g *Guard) byName(ctx context.Context, args []byte) (authz.Target, error) {
	name, err := authz.FirstString(ctx, args)
	return g.target(g.Model.BySiteName(name)), err
}

func (g *Guard) byID(ctx context.Context, args []byte) (authz.Target, error) {
	id, err := authz.FirstString(ctx, args)
	return g.target(g.Model.ByID(id)), err
}

func (g *Guard) byHeartbeat(ctx context.Context, args []byte) (authz.Target, error) {
	id, err := authz.HeartbeatID(ctx, args)
	target := g.target(g.Model.ByID(id))
	target.ID, target.Name = id, cmp.Or(target.Name, id)
	return target, err
}

// nameOnly is for the calls in which Storm gives its authorizer only the name.
func nameOnly(ctx context.Context, args []byte) (authz.Target, error) {
	name, _ := authz.FirstString(ctx, args) // the authorizer is asked even if the arguments are malformed
	return authz.Target{Name: name, Conf: config.Conf{config.TopologyName: name}}, nil
}

// request has the fields with which gust's own calls name a topology.
type request struct {
	Topology string `json:"topology"`
	ID       string `json:"id"`
	Name     string `json:"name"`
}

// byRequest returns a finder for one of gust's own calls. find must look the topology up as the call's handler does.
func (g *Guard) byRequest(find func(request) *model.Topology) finder {
	return func(ctx context.Context, args []byte) (authz.Target, error) {
		text, err := authz.FirstString(ctx, args)
		var r request
		if err := cmp.Or(err, json.NewDecoder(strings.NewReader(text)).Decode(&r)); err != nil {
			return authz.Target{}, err
		}
		return g.target(find(r)), nil
	}
}

// requestedName is nameOnly for one of gust's own calls.
func requestedName(ctx context.Context, args []byte) (authz.Target, error) {
	text, _ := authz.FirstString(ctx, args)
	var r request
	_ = json.NewDecoder(strings.NewReader(text)).Decode(&r) // the authorizer is asked even if the request is malformed
	return authz.Target{Name: r.Topology, Conf: config.Conf{config.TopologyName: r.Topology}}, nil
}

// CheckUpdate refuses a caller who may submit, but who could not kill the topology that the submit would replace.
func (g *Guard) CheckUpdate(ctx context.Context, t *model.Topology) error {
	if g.Authorizes() && !g.Allows(ctx, killTopology, g.confOf(t)) {
		return g.Record(ctx, t.Name(), apierr.Denied(fmt.Sprintf("update on topology %s is not authorized for %s", t.Name(), authz.CallerOf(ctx))))
	}
	return nil
}

// CheckSupervisor refuses a caller who speaks for a supervisor without its secret.
func (g *Guard) CheckSupervisor(ctx context.Context, id, secret string) error {
	if info := g.Model.Supervisors()[id]; info != nil && !cluster.MatchesSecret(info, secret) {
		return g.Record(ctx, id, apierr.Denied(fmt.Sprintf("a report for supervisor %s is not authorized without its secret", id)))
	}
	return nil
}

// Seen returns a function that reports whether the caller may see a topology, for one call that lists many. A topology that has ended is
// left to administrators, unless it is an earlier version of one that runs.
func (g *Guard) Seen(ctx context.Context) func(id string) bool {
	known := map[string]bool{}
	return func(id string) bool {
		ok, asked := known[id]
		if !asked {
			var conf config.Conf
			if t := g.Model.ByVersionID(id); t != nil {
				conf = g.confOf(t)
			}
			ok = g.Allows(ctx, authz.SeeTopology, conf)
			known[id] = ok
		}
		return ok
	}
}
