// SPDX-License-Identifier: Apache-2.0

// The steps that submits share with updates and rollbacks.

package nimbus

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/rollout"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// intake implements rollout.Intake, without adding to the methods of Nimbus.
type intake struct{ n *Nimbus }

func (i intake) Authorize(ctx context.Context, t *model.Topology) error {
	return i.n.guard.CheckUpdate(ctx, t)
}

// Caller returns the user of a call, or else the address that it has come from.
func (i intake) Caller(ctx context.Context) string {
	return cmp.Or(authz.CallerOf(ctx).User, rpc.Peer(ctx).Host(), "nimbus")
}

// User returns the user of a call. A caller who has not logged in counts as the user who would own its submit, as for a first version.
func (i intake) User(ctx context.Context, name string) string {
	owner, _, _ := owners(i).submitter(ctx, name) // A caller who may not own a topology has no such name.
	return cmp.Or(owner, i.Caller(ctx))
}

func (i intake) Submit(ctx context.Context, s rollout.Submit) error {
	return i.n.SubmitTopologyWithOpts(ctx, s.Name, s.Jar, s.Conf, s.Topology, s.Options)
}

// Admit makes the checks of a submit that do not depend on whether its name is in use, and chooses its engines.
func (i intake) Admit(ctx context.Context, r rollout.Submit) (*model.Submission, error) {
	n := i.n
	if err := admission.CheckName(r.Name); err != nil {
		return nil, err
	}
	s, err := n.prepare(ctx, r)
	if err != nil {
		return nil, err
	}
	if s.Jar, err = i.uploadedJar(ctx, r); err != nil {
		return nil, err
	}
	if err := n.engines.ForSubmit(s); err != nil || r.Replaces {
		return s, err
	}
	return s, n.rollout.CheckSubmit(ctx, s)
}

func (i intake) uploadedJar(ctx context.Context, r rollout.Submit) (string, error) {
	jar, err := i.n.inbox.jar(r.Jar)
	if err == nil && !uploadedBy(jar, i.n.guard.User(ctx)) {
		return "", i.n.guard.Record(ctx, r.Name, apierr.Denied(fmt.Sprintf("The JAR was not uploaded by %s", authz.CallerOf(ctx))))
	}
	return jar, err
}

func (i intake) arrivalOf(ctx context.Context, r rollout.Submit) replication.Arrival {
	a := replication.Arrival{Kind: update.Submitted, Replaces: r.Replaces}
	if r.Replaces {
		a.Kind = update.Updated
	}
	a.Analyse = i.n.patience.Analyser(func() (string, error) { return i.uploadedJar(ctx, r) })
	return a
}

// storedJar returns the file of a stored version's JAR.
func (i intake) storedJar(id string) (string, error) {
	jar, err := i.n.blobs.Open(model.JarKey(id))
	if err != nil {
		return "", fmt.Errorf("open the JAR of that version: %w", err)
	}
	return jar.Name(), jar.Close()
}

// checkOverrides refuses the conf of a rebalance if the topology's keyed states would no longer fit.
func (i intake) checkOverrides(ctx context.Context, t *model.Topology, merged config.Conf) error {
	analyse := i.n.patience.Analyser(func() (string, error) { return i.storedJar(t.ID) })
	return i.n.replication.CheckOverrides(ctx, t, merged, replication.Arrival{Kind: update.Updated, CannotEmpty: true, IsRebalance: true, Analyse: analyse})
}

// Readmit gives the code of an earlier version a new id. Its conf was completed when it was submitted, so only the checks that depend on the
// present cluster are repeated.
func (i intake) Readmit(ctx context.Context, t *model.Topology, earlier *model.Code, kind update.Kind) (*model.Submission, error) {
	n := i.n
	jar, err := i.storedJar(earlier.Conf.String(config.StormId, ""))
	if err != nil {
		return nil, err
	}
	stem := t.Name()
	if t.MultiSite != nil {
		stem += "-" + n.cfg.Site.Name
	}
	sub := submission{id: n.newID(stem), name: t.Name(), owner: t.Base.GetOwner(), principal: t.Base.GetPrincipal()}
	sub.arrival = replication.Arrival{Kind: kind, Replaces: true, Admitted: true, Analyse: n.patience.Analyser(func() (string, error) { return jar, nil })}
	earlier.Conf[config.StormId] = sub.id
	if err := n.admission.CheckWhole(earlier.Conf, earlier.User, n.blobs.Has); err != nil {
		return nil, err
	}
	s, err := n.newTopology(ctx, sub, n.cfg.Site.Name, earlier, storm.TopologyStatus_ACTIVE)
	if err != nil {
		return nil, err
	}
	s.Jar = jar
	return s, n.engines.ForReturn(s)
}

func (i intake) StoreBlobs(ctx context.Context, s *model.Submission, batch *cluster.Batch) error {
	owner := ""
	if i.n.guard.Secured() { // An automatic rollback has no caller.
		owner = s.State.AuthenticatedOwner()
	}
	registered, err := i.putBlobs(ctx, s, owner)
	if !registered {
		for _, key := range s.Keys() {
			batch.AddBlob(key, i.n.self, 1)
		}
	}
	return err
}

// putBlobs makes the blobs of a submission durable. With several Nimbuses, it also registers and replicates them.
func (i intake) putBlobs(ctx context.Context, s *model.Submission, owner string) (registered bool, _ error) {
	n := i.n
	conf, encoded, err := s.State.Code.Encode(ctx, cluster.FormatOf(n.cfg.Conf))
	if err != nil {
		return false, err
	}
	meta, err := authz.NormalizeBlobMeta(nil, owner, authz.BlobAll)
	if err != nil {
		return false, err
	}
	contents := []blobstore.Content{
		{Key: model.JarKey(s.ID), Meta: meta, File: s.Jar}, {Key: model.ConfKey(s.ID), Meta: meta, Data: conf}, {Key: model.CodeKey(s.ID), Meta: meta, Data: encoded},
	}
	for key, file := range s.Blobs {
		contents = append(contents, blobstore.Content{Key: key, Meta: meta, File: file})
	}
	err = n.blobs.Put(ctx, contents...)
	if errors.Is(err, fs.ErrNotExist) {
		return false, apierr.Invalid("Uploaded JAR '%s' does not exist", s.Jar)
	}
	if err != nil {
		return false, fmt.Errorf("store topology %s: %w", s.ID, err)
	}
	if registered, err = n.replicateTopology(ctx, s); err != nil {
		n.catalog.Withdraw(ctx, s.ID)
		return false, fmt.Errorf("replicate the blobs of topology %s: %w", s.ID, err)
	}
	return registered, nil
}

func (i intake) FetchBlobs(ctx context.Context, id string) error {
	for _, key := range model.TopologyKeys(id) {
		if err := i.n.blobsync.Ensure(ctx, key); err != nil && !i.n.blobs.Has(key) {
			return err
		}
	}
	return nil
}

func (i intake) BatchFor(t *model.Topology) *cluster.Batch { return i.n.clusterFor(t).Batch() }

func (i intake) Created(t *model.Topology) {
	i.n.plugins.Notify(t.Name(), "activate", "submitTopology")
	i.n.replication.WarnOfFewReplicas(t)
	i.n.warnOfConf(t)
}

// asksForUpdate reports whether a submitted conf sets gust.topology.update.
func asksForUpdate(jsonConf string) bool {
	conf, err := config.ParseJSON([]byte(jsonConf))
	return err == nil && conf.Bool(config.GustTopologyUpdate, false)
}
