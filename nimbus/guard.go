// SPDX-License-Identifier: Apache-2.0

// Where Nimbus's ports and calls meet its access rules. Package internal/guard has the rules.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/guard"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// gate returns the Gate of a Nimbus with these settings. All arguments may be nil.
func (c *Config) gate(classes authz.Plugins, actsAsOwner func(id string) bool, trail *audit.Log, log *zap.Logger) (*authz.Gate, error) {
	bySASL := c.Server.Mechanisms != nil
	overTLS := c.TLS != nil && (c.TLS.Mechanisms != nil || c.Conf.Bool(config.NimbusThriftTlsClientAuthRequired, true))
	onlyTLS := overTLS && c.Conf.Bool(config.NimbusThriftTlsServerOnly, false)
	return authz.New(c.Conf, authz.Options{
		Key: config.NimbusAuthorizer, Authenticates: bySASL || overTLS, Anonymous: !bySASL && !onlyTLS, ConfDir: c.ConfDir, Plugins: classes,
		ActsAsOwner: actsAsOwner, Audit: trail, Log: log,
	})
}

// accessPlugins returns the host for the Java classes that a Gate needs.
func (c *Config) accessPlugins() *javaplugin.Plugins {
	return javaplugin.New(c.Conf).Locate(config.Sources{StormHome: c.StormHome, StormVersion: c.Version, ConfDir: c.ConfDir})
}

// createGuard keeps an error for Listen, so that a Nimbus whose rules cannot be enforced opens no port.
func (n *Nimbus) createGuard(trail *audit.Log) {
	n.guard = &guard.Guard{Conf: n.cfg.Conf, Model: n.model, Store: n.cluster, EnforceACL: n.cfg.EnforceACL}
	n.accessPlugins = n.cfg.accessPlugins()
	n.guard.Gate, n.unguarded = n.cfg.gate(n.accessPlugins, n.guard.ActsAsOwner, trail, n.log)
}

// admitted returns a topology that a handler has looked up, or nil if the caller was authorized for another one.
func admitted(ctx context.Context, t *model.Topology) *model.Topology {
	if t == nil || !authz.Admits(ctx, t.ID) {
		return nil
	}
	return t
}

// pinned makes a monitoring call read the topology for which the caller was authorized.
func pinned[A any](n *Nimbus, do func(context.Context, monitor.Query) (A, error)) func(context.Context, monitor.Query) (A, error) {
	return func(ctx context.Context, q monitor.Query) (none A, _ error) {
		if id, ok := authz.Checked(ctx); ok {
			if id == "" {
				return none, cmp.Or(n.election.AssertLeader(), error(monitor.UnknownError(fmt.Sprintf("no topology %q is running", cmp.Or(q.ID, q.Name)))))
			}
			q.ID = id
		}
		return do(ctx, q)
	}
}

// pinnedSlide does the same for a slide, which looks its topology up again and again while it waits for the other site.
func pinnedSlide(n *Nimbus) func(context.Context, multisite.Slide) (multisite.Slid, error) {
	return func(ctx context.Context, r multisite.Slide) (none multisite.Slid, _ error) {
		if id, ok := authz.Checked(ctx); ok {
			if id == "" {
				return none, cmp.Or(n.election.AssertLeader(), apierr.UnknownName(r.Topology))
			}
			r.Topology = id
		}
		return n.multisite.Slide(ctx, r)
	}
}

// packPart prepares a site part, and gives its download to the caller.
func (n *Nimbus) packPart(ctx context.Context, asked multisite.Proved[multisite.Addressee]) (multisite.Parcel, error) {
	parcel, err := n.multisite.PackPart(ctx, asked)
	if err != nil || !n.guard.Secured() {
		return parcel, err
	}
	blob, err := n.transfers.blobDownloads.end(parcel.Session)
	if err == nil {
		n.transfers.blobDownloads.open(n.guard.Session(ctx, parcel.Session), blob, n.now())
	}
	return parcel, err
}

// checkNamedBlobs refuses a topology that names a blob which the caller may not read. Supervisors may read every blob, and would hand
// it to the topology's workers. Blobs that do not exist are left to package admission.
func (n *Nimbus) checkNamedBlobs(ctx context.Context, conf config.Conf, topo *storm.StormTopology) error {
	for _, key := range model.NamedBlobs(conf, topo) {
		if err := n.checkBlob(ctx, key, authz.BlobRead); err != nil && !apierr.IsKeyNotFound(err) {
			return n.guard.Record(ctx, key, err)
		}
	}
	return nil
}

func isDenied(err error) bool {
	_, ok := errors.AsType[*storm.AuthorizationException](err)
	return ok
}
