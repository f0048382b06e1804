// SPDX-License-Identifier: Apache-2.0

// Site parts with their blobs and credentials. The home site packs them, and each member admits them and keeps them up to date.

package sitecoord

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// partKeys returns the blob keys of a site part's files, in the order in which they are transferred.
func partKeys(t *model.Topology) []string {
	return append([]string{model.CodeKey(t.ID), model.JarKey(t.ID)}, model.NamedBlobs(t.Code.Conf, t.Code.User)...)
}

// withoutTokens returns the credentials that may pass between sites, or nil if there are none. A worker token is a login to the site that
// has issued it, and each site issues its own.
func withoutTokens(creds map[string]string) map[string]string {
	rest := maps.Clone(creds)
	maps.DeleteFunc(rest, func(key, _ string) bool { return strings.HasPrefix(key, "STORM_WORKER_TOKEN_") })
	if len(rest) == 0 {
		return nil
	}
	return rest
}

// CheckShipping refuses, in the home site, a topology whose blobs or credentials could not be provided to the other sites.
func CheckShipping(t *model.Topology, creds *storm.Credentials) error {
	switch {
	case !t.AtHome():
	case len(partKeys(t)) > multisite.FirstBlob+multisite.MaxBlobs:
		return apierr.Invalid("Topology %s cannot span sites: it names more than %d blobs and dependencies", t.Name(), multisite.MaxBlobs)
	case creds != nil && len(withoutTokens(creds.Creds)) > 0 && t.Code.Conf[config.GustTopologyTrustedSites] == nil:
		return apierr.Invalid(`Topology %s spans sites and has credentials: submit it with %s, the other sites that get them, such as ["us"] or []`,
			t.Name(), config.GustTopologyTrustedSites)
	}
	return nil
}

// PackPart packs what another site needs to run its part of a topology. Credentials are included only for trusted sites.
func (co *Coordinator) PackPart(ctx context.Context, asked multisite.Proved[multisite.Addressee]) (none multisite.Parcel, err error) {
	if err := co.fromGateway(ctx, asked.Proof); err != nil {
		return none, err
	}
	t, part, err := co.partOf(ctx, asked.Request.ID)
	if err != nil {
		return none, err
	}
	if part.Conf, err = co.confFor(ctx, t, asked.Request.Site); err != nil {
		return none, err
	}
	for _, key := range partKeys(t) {
		file, digest, _, err := co.describe(key)
		if err != nil {
			return none, err
		}
		part.Files = append(part.Files, file)
		part.Digests = append(part.Digests, digest)
	}
	if slices.Contains(t.Code.Conf.Strings(config.GustTopologyTrustedSites), asked.Request.Site) {
		creds, err := co.Store.Credentials(ctx, t.ID)
		if err != nil {
			return none, err
		}
		if creds != nil {
			part.Credentials = withoutTokens(creds.Creds)
		}
	}
	parcel := multisite.Parcel{Keys: partKeys(t)}
	parcel.Session, parcel.Size, err = co.Intake.Offer(part)
	return parcel, err
}

// partOf returns a running or an upcoming version of a topology of this home, and what its site part says to all members alike.
func (co *Coordinator) partOf(ctx context.Context, id string) (*model.Topology, multisite.SitePart, error) {
	t := co.Model.ByID(id)
	if t == nil {
		next, x, err := co.upcoming(ctx, id)
		if err != nil {
			return nil, multisite.SitePart{}, err
		}
		return next, multisite.SitePart{Plan: next.MultiSite.Plan, User: next.AuthenticatedOwner(), Conversion: conversionOf(x)}, nil
	}
	if !t.AtHome() || !t.Readable() {
		return nil, multisite.SitePart{}, apierr.UnknownID(id)
	}
	part := multisite.SitePart{Plan: t.MultiSite.Plan, Active: t.MultiSite.Order.Active, Revision: t.MultiSite.Revision, User: t.AuthenticatedOwner()}
	if _, v := co.Model.WithVersions(t.Name()); v != nil {
		part.Judged = !v.Current().Status.Settled()
		part.Succession = t.MultiSite.Succession
		part.Conversion = conversionOf(v.Current())
		for i := range v.List {
			x := &v.List[i]
			part.Versions = append(part.Versions, multisite.Version{
				Number: x.Number, Kind: string(x.Kind), Restores: x.Restores, Time: x.Time, Status: string(x.Status),
			})
		}
	}
	return t, part, nil
}

// Revise raises the revision of the topologies of this home site for which changed returns true, so that the members fetch their
// site parts again.
func (co *Coordinator) Revise(ctx context.Context, changed func(*model.Topology) bool) error {
	for _, t := range co.Model.All() {
		if !t.AtHome() || !t.Readable() || !changed(t) {
			continue
		}
		co.mu.Lock()
		err := co.changeRecord(ctx, t.ID, func(s *multisite.Record) { s.Revision++ })
		co.mu.Unlock()
		if err != nil {
			return fmt.Errorf("the change took effect in this site but could not be recorded for the other sites; repeat it: %w", err)
		}
	}
	return nil
}

// delivery is a site part with those of its files that have arrived so far.
type delivery struct {
	multisite.Delivery
	part  multisite.SitePart
	bytes int64
}

// DeliverPart accepts a site part from its home site. If files are missing, it returns their sizes by index, and the gateway calls
// again with them.
func (co *Coordinator) DeliverPart(ctx context.Context, asked multisite.Proved[multisite.Delivery]) (wanted map[int]int64, _ error) {
	if err := co.fromGateway(ctx, asked.Proof); err != nil {
		return nil, err
	}
	d := &delivery{Delivery: asked.Request}
	if d.Over {
		for _, location := range slices.AppendSeq([]string{d.Share, d.Staged}, maps.Values(d.Files)) {
			if path, err := co.Intake.InboxPath(location); err == nil {
				_ = os.Remove(path) // If this fails, the cleaner removes it.
			}
		}
		return nil, nil
	}
	if !co.cfg.Directory.Peers()[d.Peer].May(sites.Run) {
		return nil, apierr.Denied(fmt.Sprintf("Site %s does not admit topology %s for site %s", co.cfg.Site.Name, d.ID, d.Peer))
	}
	if err := co.unpack(d); err != nil {
		return nil, apierr.Invalid("The site part of topology %s is refused: %v", d.ID, err)
	}
	if d.Staged != "" {
		return co.stage(ctx, d)
	}
	if t := co.Model.ByID(d.ID); t != nil && t.MultiSite != nil && t.MultiSite.Home == d.Peer && t.Readable() {
		return co.renew(ctx, t, d)
	}
	if known, err := co.Sites.Topology(ctx, d.ID); known != nil || err != nil {
		return nil, err
	}
	return co.admit(ctx, d)
}

// unpack reads the site part, checks its size against the quota and the uploaded files, and resolves the files' locations to paths.
func (co *Coordinator) unpack(d *delivery) error {
	path, err := co.Intake.InboxPath(cmp.Or(d.Staged, d.Share))
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err := cmp.Or(err, json.Unmarshal(text, &d.part)); err != nil {
		return err
	}
	d.part.Credentials = withoutTokens(d.part.Credentials)
	if d.bytes, err = d.part.Bytes(); err != nil {
		return err
	}
	if len(d.part.Digests) > len(d.part.Files) {
		return fmt.Errorf("it has %d digests for %d files", len(d.part.Digests), len(d.part.Files))
	}
	if err := co.checkBytes(d); err != nil {
		return err
	}
	for i, location := range d.Files {
		if d.Files[i], err = co.Intake.InboxPath(location); err != nil {
			return err
		}
		if info, err := os.Stat(d.Files[i]); err != nil || i < 0 || i >= len(d.part.Files) || info.Size() != d.part.Files[i].Size {
			return cmp.Or(err, fmt.Errorf("file %d is not as announced", i))
		}
	}
	return nil
}

// checkBytes checks a delivery against its home site's storage quota. An upcoming version counts in place of the running one.
func (co *Coordinator) checkBytes(d *delivery) error {
	all := d.bytes
	limit := co.cfg.Directory.Peers()[d.Peer].MB // A peer's site parts are delivered one at a time.
	if d.Staged != "" {
		all += co.staged.bytesBeside(d.Peer, d.ID)
	}
	for _, other := range co.Model.All() {
		replaced := d.Staged != "" && update.NameOf(other.ID) == update.NameOf(d.ID)
		if other.MultiSite != nil && other.MultiSite.Home == d.Peer && other.ID != d.ID && !replaced {
			all += other.MultiSite.Bytes
		}
	}
	if mb := (all + 1<<20 - 1) >> 20; limit > 0 && mb > limit {
		return fmt.Errorf("site %s would have %d MB of JARs and blobs in site %s, which grants it %d", d.Peer, mb, co.cfg.Site.Name, limit)
	}
	return nil
}

// lacks returns the sizes of the files that are needed and have not arrived.
func (d *delivery) lacks(needed func(index int) bool) map[int]int64 {
	wanted := map[int]int64{}
	for i, f := range d.part.Files {
		if d.Files[i] == "" && needed(i) {
			wanted[i] = f.Size
		}
	}
	return wanted
}

// admit stores a new site part. It asks for the code first, and for the JAR and the other blobs only once the topology has passed
// all checks.
func (co *Coordinator) admit(ctx context.Context, d *delivery) (wanted map[int]int64, _ error) {
	if wanted = d.lacks(func(i int) bool { return i == multisite.CodeFile }); len(wanted) > 0 {
		return wanted, nil
	}
	t, err := co.Intake.Topology(ctx, d.Delivery, d.part)
	if err != nil {
		return nil, err
	}
	free, err := co.Intake.Reserve(ctx, t.Name())
	if err != nil {
		return nil, err
	}
	defer free()
	co.addLocalFiles(d)
	if wanted = d.lacks(func(int) bool { return true }); len(wanted) > 0 {
		co.mu.Lock()
		defer co.mu.Unlock()
		return wanted, co.Allocate(t)
	}
	t.MultiSite.Revision, t.MultiSite.Bytes = d.part.Revision, d.bytes
	takeVersion(t, &d.part)
	s := &model.Submission{ID: t.ID, Jar: d.Files[multisite.JarFile], State: t, Blobs: map[string]string{}, HomeUser: d.part.User}
	for i, key := range partKeys(t)[multisite.FirstBlob:] {
		s.Blobs[key] = d.Files[multisite.FirstBlob+i]
	}
	if d.part.Credentials != nil {
		s.Creds = &storm.Credentials{Creds: d.part.Credentials}
	}
	co.Catalog.Discard(t.ID) // These are left if an earlier admission of this part expired.
	if err := co.Intake.Store(ctx, s); err != nil {
		return nil, err
	}
	co.staged.replace(d.Peer, d.ID, nil)
	return nil, nil
}

// renew stores the blobs and credentials that have changed in the home site. It stores the revision last, so that an interrupted
// update is repeated. Supervisors and workers detect the changes themselves.
func (co *Coordinator) renew(ctx context.Context, t *model.Topology, d *delivery) (wanted map[int]int64, _ error) {
	keys := partKeys(t)
	if len(keys) != len(d.part.Files) {
		return nil, apierr.Invalid("Topology %s has %d files, but its site part has %d", t.Name(), len(keys), len(d.part.Files))
	}
	conf, err := multisite.Shipped(t.Code.Conf, co.cfg.Conf).JSON()
	if err != nil {
		return nil, err
	}
	d.bytes = int64(len(conf)) // Unchanged files count with their local size, whatever the home site reports.
	changed := map[int]bool{}
	for i, key := range keys {
		size, version, err := co.Blobs.Stat(key)
		changed[i] = i >= multisite.FirstBlob && (err != nil || d.part.Files[i] != multisite.File{Size: size, Version: version})
		if changed[i] {
			size = d.part.Files[i].Size
		}
		d.bytes += size
	}
	if err := co.checkBytes(d); err != nil {
		return nil, apierr.Invalid("The site part of topology %s is refused: %v", d.ID, err)
	}
	if wanted = d.lacks(func(i int) bool { return changed[i] }); len(wanted) > 0 {
		return wanted, nil
	}
	for i, key := range keys {
		if changed[i] {
			if err := co.Catalog.Replace(ctx, key, d.Files[i]); err != nil {
				return nil, err
			}
		}
	}
	if d.part.Credentials != nil {
		if err := co.Intake.AddCredentials(ctx, t.ID, d.part.Credentials); err != nil {
			return nil, err
		}
	}
	co.mu.Lock()
	defer co.mu.Unlock()
	return nil, co.changeRecord(ctx, t.ID, func(s *multisite.Record) { s.Revision, s.Bytes = d.part.Revision, d.bytes })
}
