// SPDX-License-Identifier: Apache-2.0

// Shares of topologies with their blobs and credentials: packed at the home, admitted and kept up to date at a member.

package nimbus

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/google/uuid"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// namedBlobs are the keys of all blobs that a topology's workers want, sorted.
func namedBlobs(conf config.Conf, user *storm.StormTopology) []string {
	keys := slices.AppendSeq(slices.Concat(user.DependencyJars, user.DependencyArtifacts), maps.Keys(blobMap(conf)))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// shareKeys are the blobs of a share's files, in their order, at home and at a member.
func (t *topologyState) shareKeys() []string {
	return append([]string{codeKey(t.id), jarKey(t.id)}, namedBlobs(t.code.conf, t.code.user)...)
}

func (t *topologyState) atHome() bool { return t.span != nil && t.span.Home == t.span.here }

// checkShipping refuses at the home what would leave other sites' workers without something that they need.
func (t *topologyState) checkShipping(creds *storm.Credentials) error {
	switch {
	case !t.atHome():
	case len(t.shareKeys()) > span.FirstBlob+span.MostBlobs:
		return invalid("Topology %s cannot span sites: it names more than %d blobs and dependencies", t.name(), span.MostBlobs)
	case creds != nil && len(creds.Creds) > 0 && t.code.conf[config.GustTopologyTrustedSites] == nil:
		return invalid(`Topology %s spans sites and has credentials: submit it with %s, the other sites that get them, such as ["us"] or []`,
			t.name(), config.GustTopologyTrustedSites)
	}
	return nil
}

// shareAsked packs what another site needs to run its part of a topology.
func (n *Nimbus) shareAsked(ctx context.Context, asked span.Proved[span.Addressee]) (none span.Parcel, err error) {
	if err := n.fromGateway(ctx, asked.Proof); err != nil {
		return none, err
	}
	t := n.model.byID(asked.Request.ID)
	if t == nil || !t.atHome() || !t.readable() {
		return none, unknownID(asked.Request.ID)
	}
	share := span.Share{Plan: t.span.Plan, Active: t.span.Order.Active, Revision: t.span.Revision}
	if share.Conf, err = span.Shipped(t.code.conf, n.cfg.Conf).JSON(); err != nil {
		return none, err
	}
	for _, key := range t.shareKeys() {
		size, version, err := n.blobs.Stat(key)
		if err != nil {
			return none, err
		}
		share.Files = append(share.Files, span.File{Size: size, Version: version})
	}
	if slices.Contains(t.code.conf.Strings(config.GustTopologyTrustedSites), asked.Request.Site) {
		creds, err := n.cluster.Credentials(ctx, t.id)
		if err != nil {
			return none, err
		}
		if creds != nil {
			share.Credentials = creds.Creds
		}
	}
	parcel := span.Parcel{Keys: t.shareKeys()}
	parcel.Session, parcel.Size, err = n.offer(share)
	return parcel, err
}

// offer opens the download of a share's JSON, from a file that has no name.
func (n *Nimbus) offer(share span.Share) (session string, size int64, err error) {
	text, err := json.Marshal(share)
	if err != nil {
		return "", 0, err
	}
	written, err := n.inbox.create()
	if err != nil {
		return "", 0, err
	}
	defer dropUpload(written)
	if _, err := written.Write(text); err != nil {
		return "", 0, err
	}
	file, err := os.Open(written.Name())
	if err != nil {
		return "", 0, err
	}
	session = uuid.NewString()
	n.blobDownloads.open(session, &blobstore.Blob{File: file}, n.now())
	return session, int64(len(text)), nil
}

// revise has the members fetch anew the shares of which something holds.
func (n *Nimbus) revise(ctx context.Context, changed func(*topologyState) bool) error {
	for _, t := range n.model.all() {
		if !t.atHome() || !t.readable() || !changed(t) {
			continue
		}
		n.ordering.Lock()
		err := n.changeSpan(ctx, t.id, func(s *span.Span) { s.Revision++ })
		n.ordering.Unlock()
		if err != nil {
			return fmt.Errorf("done in this site, but the others will not hear of it; do it again: %w", err)
		}
	}
	return nil
}

// delivery is a share as far as it has come.
type delivery struct {
	span.Delivery
	share span.Share
	bytes int64
}

// deliveryAsked takes a share from its home, or says which of its files that needs.
func (n *Nimbus) deliveryAsked(ctx context.Context, asked span.Proved[span.Delivery]) (wanted map[int]int64, _ error) {
	if err := n.fromGateway(ctx, asked.Proof); err != nil {
		return nil, err
	}
	d := &delivery{Delivery: asked.Request}
	if d.Over {
		for _, location := range slices.AppendSeq([]string{d.Share}, maps.Values(d.Files)) {
			if path, err := n.inbox.jar(location); err == nil {
				_ = os.Remove(path) // else the cleaner does
			}
		}
		return nil, nil
	}
	if !n.cfg.Site.Peers[d.Peer].May(sites.Run) {
		return nil, denied(fmt.Sprintf("Site %s does not admit topology %s for site %s", n.cfg.Site.Name, d.ID, d.Peer))
	}
	if err := n.unpack(d); err != nil {
		return nil, invalid("The share of topology %s is not taken: %v", d.ID, err)
	}
	if t := n.model.byID(d.ID); t != nil && t.span != nil && t.span.Home == d.Peer && t.readable() {
		return n.renew(ctx, t, d)
	}
	if known, err := n.cluster.Span(ctx, d.ID); known != nil || err != nil {
		return nil, err
	}
	return n.admit(ctx, d)
}

// unpack reads the share, and checks its size against the quota and against the files that have come, whose locations become paths.
func (n *Nimbus) unpack(d *delivery) error {
	path, err := n.inbox.jar(d.Share)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(path)
	if err := cmp.Or(err, json.Unmarshal(text, &d.share)); err != nil {
		return err
	}
	if d.bytes, err = d.share.Bytes(); err != nil {
		return err
	}
	if err := n.checkBytes(d); err != nil {
		return err
	}
	for i, location := range d.Files {
		if d.Files[i], err = n.inbox.jar(location); err != nil {
			return err
		}
		if info, err := os.Stat(d.Files[i]); err != nil || i < 0 || i >= len(d.share.Files) || info.Size() != d.share.Files[i].Size {
			return cmp.Or(err, fmt.Errorf("file %d is not as announced", i))
		}
	}
	return nil
}

// checkBytes holds a delivery against its home's quota.
func (n *Nimbus) checkBytes(d *delivery) error {
	all, most := d.bytes, n.cfg.Site.Peers[d.Peer].MB // no other share of that peer comes meanwhile
	for _, other := range n.model.all() {
		if other.span != nil && other.span.Home == d.Peer && other.id != d.ID {
			all += other.span.Bytes
		}
	}
	if mb := (all + 1<<20 - 1) >> 20; most > 0 && mb > most {
		return fmt.Errorf("site %s would have %d MB of JARs and blobs in site %s, which grants it %d", d.Peer, mb, n.cfg.Site.Name, most)
	}
	return nil
}

// lacks are the sizes of those files that are needed and have not come.
func (d *delivery) lacks(needed func(index int) bool) map[int]int64 {
	wanted := map[int]int64{}
	for i, f := range d.share.Files {
		if d.Files[i] == "" && needed(i) {
			wanted[i] = f.Size
		}
	}
	return wanted
}

// admit stores this site's part of another site's topology. It asks for the JAR and the blobs only if it would.
func (n *Nimbus) admit(ctx context.Context, d *delivery) (wanted map[int]int64, _ error) {
	if wanted = d.lacks(func(i int) bool { return i == span.CodeFile }); len(wanted) > 0 {
		return wanted, nil
	}
	t, err := n.shared(ctx, d)
	if err != nil {
		return nil, err
	}
	free, err := n.reserve(ctx, t.name())
	if err != nil {
		return nil, err
	}
	defer free()
	if wanted = d.lacks(func(int) bool { return true }); len(wanted) > 0 {
		n.ordering.Lock()
		defer n.ordering.Unlock()
		return wanted, n.makeRoom(t)
	}
	t.span.Revision, t.span.Bytes = d.share.Revision, d.bytes
	s := &submit{id: t.id, jar: d.Files[span.JarFile], state: t, blobs: map[string]string{}}
	for i, key := range t.shareKeys()[span.FirstBlob:] {
		s.blobs[key] = d.Files[span.FirstBlob+i]
	}
	if d.share.Credentials != nil {
		s.creds = &storm.Credentials{Creds: d.share.Credentials}
	}
	n.dropBlobs(t.id) // of a share whose lease had run out
	return nil, n.store(ctx, s)
}

// shared makes a topology of a share, with this site's checks and this site's conf below the shipped one. Nothing is normalized again.
func (n *Nimbus) shared(ctx context.Context, d *delivery) (*topologyState, error) {
	user := storm.NewStormTopology()
	encoded, err := os.ReadFile(d.Files[span.CodeFile])
	shipped, err2 := config.ParseJSON(d.share.Conf)
	if err := errors.Join(err, err2, cluster.Decode(ctx, encoded, user)); err != nil {
		return nil, asInvalid(err)
	}
	shipped = span.Shipped(shipped, nil)
	sub := submission{id: d.ID, name: shipped.String(config.TopologyName, ""), owner: n.cfg.User}
	sub.placement = d.share.Plan.Placement
	numbers, ok := strings.CutPrefix(sub.id, sub.name+"-"+d.Peer+"-")
	if !ok || strings.Trim(numbers, "0123456789-") != "" || !shareID.MatchString(sub.id) || n.model.known(sub.id) {
		return nil, invalid("'%s' cannot be the id of topology %s of site %s", sub.id, sub.name, d.Peer)
	}
	rekey(sub.id, shipped, user)
	conf := withSite(n.cfg.Conf, shipped, sub)
	conf[config.TopologySubmitterUser] = stateapi.SiteOwner(d.Peer, sub.owner) // workers name their states by it, which outlive the id
	c, err := newCode(conf, user)
	if err != nil {
		return nil, asInvalid(err)
	}
	if named := len(namedBlobs(shipped, user)); named != len(d.share.Files)-span.FirstBlob {
		return nil, invalid("Topology %s names %d blobs, and its share has %d", sub.name, named, len(d.share.Files)-span.FirstBlob)
	}
	comes := func(key string) bool { return blobstore.CheckKey(key) == nil }
	if err := cmp.Or(checkName(sub.name), config.ValidateOwn(shipped), n.checkWhole(shipped, user, comes), topology.CheckSize(c.conf, n.cfg.Conf, user)); err != nil {
		return nil, err
	}
	status := storm.TopologyStatus_INACTIVE
	if d.share.Active {
		status = storm.TopologyStatus_ACTIVE
	}
	t, err := n.newTopology(ctx, sub, d.Peer, c, status)
	if err != nil {
		return nil, err
	}
	if t.span == nil || user.Spouts[topology.BorderID] == nil || !reflect.DeepEqual(t.span.Plan, d.share.Plan) || !sub.placement.Has(t.span.here) {
		return nil, invalid("Tasks and streams of topology %s come out differently in site %s; compare the sites' versions of gust", sub.name, n.cfg.Site.Name)
	}
	return t, nil
}

// rekey has a share name blobs of its own, under the local names that they have at home. So it can neither read nor replace one of this site's.
func rekey(id string, conf config.Conf, user *storm.StormTopology) {
	for _, keys := range [][]string{user.DependencyJars, user.DependencyArtifacts} {
		for i, key := range keys {
			keys[i] = shippedKey(id, key)
		}
	}
	own := map[string]any{}
	for key, options := range blobMap(conf) {
		given, _ := options.(map[string]any)
		next := map[string]any{}
		maps.Copy(next, given)
		next["localname"] = config.Conf(given).String("localname", key)
		own[shippedKey(id, key)] = next
	}
	conf[config.TopologyBlobstoreMap] = own // also if it is empty, or this site's default would count
}

// renew takes the blobs and credentials that have changed at the home. Supervisors and workers notice by themselves.
func (n *Nimbus) renew(ctx context.Context, t *topologyState, d *delivery) (wanted map[int]int64, _ error) {
	keys := t.shareKeys()
	if len(keys) != len(d.share.Files) {
		return nil, invalid("Topology %s has %d files, and its share %d", t.name(), len(keys), len(d.share.Files))
	}
	conf, err := span.Shipped(t.code.conf, n.cfg.Conf).JSON()
	if err != nil {
		return nil, err
	}
	d.bytes = int64(len(conf)) // what stays counts as it is here, whatever the home says of it now
	changed := map[int]bool{}
	for i, key := range keys {
		size, version, err := n.blobs.Stat(key)
		if changed[i] = i >= span.FirstBlob && (err != nil || d.share.Files[i] != span.File{Size: size, Version: version}); changed[i] {
			size = d.share.Files[i].Size
		}
		d.bytes += size
	}
	if err := n.checkBytes(d); err != nil {
		return nil, invalid("The share of topology %s is not taken: %v", d.ID, err)
	}
	if wanted = d.lacks(func(i int) bool { return changed[i] }); len(wanted) > 0 {
		return wanted, nil
	}
	for i, key := range keys {
		if changed[i] {
			if err := n.replaceBlob(ctx, key, d.Files[i]); err != nil {
				return nil, err
			}
		}
	}
	if d.share.Credentials != nil {
		if err := n.addCredentials(ctx, t.id, d.share.Credentials); err != nil {
			return nil, err
		}
	}
	n.ordering.Lock()
	defer n.ordering.Unlock()
	return nil, n.changeSpan(ctx, t.id, func(s *span.Span) { s.Revision, s.Bytes = d.share.Revision, d.bytes })
}

func (n *Nimbus) replaceBlob(ctx context.Context, key, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // only read
	upload, err := n.blobs.Update(key)
	if err != nil {
		return err
	}
	defer upload.Abort()
	if _, err := io.Copy(upload, file); err != nil {
		return err
	}
	if err := upload.Commit(); err != nil {
		return err
	}
	return n.announceBlob(ctx, key)
}
