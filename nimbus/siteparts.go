// SPDX-License-Identifier: Apache-2.0

// The submit path for a site part, which is this site's part of another site's topology.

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
	"strings"

	"github.com/google/uuid"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// siteIntake implements multisite.Intake, without adding to the exported methods of Nimbus.
type siteIntake struct{ n *Nimbus }

func (s siteIntake) InboxPath(location string) (string, error) { return s.n.inbox.jar(location) }

func (s siteIntake) CopyToInbox(path string) (string, error) {
	original, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = original.Close() }() // It is only read.
	file, err := s.n.inbox.create("")
	if err != nil {
		return "", err
	}
	if _, err := io.Copy(file, original); err != nil {
		dropUpload(file)
		return "", fmt.Errorf("copy a file to the inbox: %w", err)
	}
	return file.Name(), file.Close()
}

func (s siteIntake) Reserve(ctx context.Context, name string) (free func(), err error) {
	return s.n.reserve(ctx, name)
}

func (s siteIntake) Store(ctx context.Context, sub *model.Submission) error {
	defer s.n.rollout.Wake() // The part may be a new version, whose workers it watches.
	return s.n.store(ctx, sub)
}

func (s siteIntake) AddCredentials(ctx context.Context, id string, creds map[string]string) error {
	return s.n.credentials.Add(ctx, id, creds)
}

func (s siteIntake) CheckRebalance(ctx context.Context, t *model.Topology, options *storm.RebalanceOptions) (*storm.RebalanceOptions, error) {
	return s.n.checkRebalance(ctx, t, options)
}

// Topology builds a topology from a site part, with this site's checks and with this site's conf as the defaults. It does
// not normalize the topology again.
func (s siteIntake) Topology(ctx context.Context, d multisite.Delivery, part multisite.SitePart) (*model.Topology, error) {
	n := s.n
	user := storm.NewStormTopology()
	encoded, err := os.ReadFile(d.Files[multisite.CodeFile])
	shipped, err2 := config.ParseJSON(part.Conf)
	if err := errors.Join(err, err2, cluster.Decode(ctx, encoded, user)); err != nil {
		return nil, apierr.AsInvalid(err)
	}
	shipped = multisite.Shipped(shipped, nil)
	sub := submission{id: d.ID, name: shipped.String(config.TopologyName, ""), placement: part.Plan.Placement, arrival: s.arrivalOf(d, part)}
	if user := n.peers.Peers()[d.Peer].User; user != "" {
		sub.owner, sub.principal = user, user
		if err := n.replication.CheckFormerOwners(ctx, sub.name, d.Peer, user); err != nil {
			return nil, err
		}
	} else if sub.owner, err = (owners{n}).defaultOwner(ctx, d.Peer, sub.name); err != nil {
		return nil, err
	}
	if key := config.StormMessagingNettyAuthentication; n.cfg.Conf.Bool(key, false) {
		shipped[key] = true // Another site cannot turn it off, just as a local submitter cannot.
	}
	if err := s.checkIDs(d, sub.name, part.Succession); err != nil {
		return nil, err
	}
	rekey(sub.id, shipped, user)
	workerauth.AcceptNamelessCertificate(n.cfg.Conf, shipped)
	defaults, err := n.admission.ReleaseConf(shipped, user)
	if err != nil {
		return nil, err
	}
	conf := withSite(defaults, shipped, sub)
	conf[config.TopologySubmitterUser] = stateapi.SiteOwner(d.Peer, sub.owner) // Keyed states are named by owner, and outlive the id.
	spouts := kafkaspout.In(user)
	multisite.SetKafkaSettings(conf, n.cfg.Conf, shipped, spouts)
	if err := kafkaspout.Check(conf.Map(config.GustKafkaSpouts), spouts); err != nil {
		return nil, apierr.AsInvalid(err)
	}
	c, err := model.NewCode(conf, user)
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	if named := len(model.NamedBlobs(shipped, user)); named != len(part.Files)-multisite.FirstBlob {
		return nil, apierr.Invalid("Topology %s names %d blobs, but its site part has %d", sub.name, named, len(part.Files)-multisite.FirstBlob)
	}
	comes := func(key string) bool { return blobstore.CheckKey(key) == nil }
	err = cmp.Or(
		admission.CheckName(sub.name), config.ValidateOwn(shipped), n.admission.CheckWhole(shipped, user, comes), topology.CheckSize(c.Conf, n.cfg.Conf, user),
	)
	if err != nil {
		return nil, err
	}
	if _, _, err := n.plugins.Validate(ctx, sub.name, shipped, user); err != nil { // All sites must run the same code, so changes are dropped.
		return nil, err
	}
	status := storm.TopologyStatus_INACTIVE
	if part.Active {
		status = storm.TopologyStatus_ACTIVE
	}
	admitted, err := n.newTopology(ctx, sub, d.Peer, c, status)
	if err != nil {
		return nil, err
	}
	t := admitted.State
	if t.MultiSite == nil || user.Spouts[topology.BorderID] == nil || !reflect.DeepEqual(t.MultiSite.Plan, part.Plan) || !sub.placement.Has(t.MultiSite.Here) {
		return nil, apierr.Invalid("Tasks and streams of topology %s come out differently in site %s; compare the sites' versions of gust", sub.name, n.cfg.Site.Name)
	}
	return t, n.replication.CheckHomeUser(ctx, t, part.User)
}

// arrivalOf describes a site part, whose code the home has admitted.
func (s siteIntake) arrivalOf(d multisite.Delivery, part multisite.SitePart) replication.Arrival {
	a := replication.Arrival{Kind: update.Submitted, Replaces: part.Conversion != nil, Admitted: true}
	if len(part.Versions) > 0 {
		a.Kind = update.Kind(part.Versions[len(part.Versions)-1].Kind)
	}
	a.Analyse = s.n.patience.Analyser(func() (string, error) { return d.Files[multisite.JarFile], nil })
	return a
}

// checkIDs refuses a site part whose own id or those of its earlier versions could belong to another topology.
func (s siteIntake) checkIDs(d multisite.Delivery, name string, succession *multisite.Succession) error {
	isOwn := func(id string) bool {
		numbers, ok := strings.CutPrefix(id, name+"-"+d.Peer+"-")
		return ok && strings.Trim(numbers, "0123456789-") == "" && model.SitePartID.MatchString(id)
	}
	if !isOwn(d.ID) || s.n.model.Has(d.ID) {
		return apierr.Invalid("'%s' cannot be the id of topology %s of site %s", d.ID, name, d.Peer)
	}
	isVersion := func(id string) bool {
		other := s.n.model.ByID(id) // The previous version may still be ending.
		return isOwn(id) && id != d.ID && (other == nil || other.Name() == name)
	}
	if err := succession.Check(isVersion); err != nil {
		return apierr.Invalid("The site part of topology %s is refused: %v", d.ID, err)
	}
	return nil
}

// rekey rewrites a site part's blob keys to keys of its own, and keeps their local names. The part can thus neither read nor replace
// a blob of this site.
func rekey(id string, conf config.Conf, user *storm.StormTopology) {
	for _, keys := range [][]string{user.DependencyJars, user.DependencyArtifacts} {
		for i, key := range keys {
			keys[i] = model.SitePartKey(id, key)
		}
	}
	own := map[string]any{}
	for key, options := range model.BlobMap(conf) {
		given, _ := options.(map[string]any)
		next := map[string]any{}
		maps.Copy(next, given)
		next["localname"] = config.Conf(given).String("localname", key)
		own[model.SitePartKey(id, key)] = next
	}
	conf[config.TopologyBlobstoreMap] = own // Even an empty map is set, to override this site's default.
}

// Offer opens a download session for the JSON of a site part, from an unlinked file.
func (s siteIntake) Offer(part multisite.SitePart) (session string, size int64, err error) {
	n := s.n
	text, err := json.Marshal(part)
	if err != nil {
		return "", 0, err
	}
	written, err := n.inbox.create("")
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
	n.transfers.blobDownloads.open(session, &blobstore.Blob{File: file}, n.now())
	return session, int64(len(text)), nil
}
