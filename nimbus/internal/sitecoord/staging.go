// SPDX-License-Identifier: Apache-2.0

// Staging, by which a member checks the next version of a topology and keeps its files before the switch (multisite/staging.go).

package sitecoord

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// Announce stores in the record of a topology that next is about to replace it, unless the record says so already.
func (co *Coordinator) Announce(ctx context.Context, id string, next *model.Topology) error {
	if t := co.Model.ByID(id); t == nil || announces(t, next.ID) {
		return nil
	}
	upcoming := &multisite.Upcoming{ID: next.ID, Members: next.MultiSite.Plan.Placement.Members}
	return co.Exclusive(func() error { return co.changeRecord(ctx, id, func(s *multisite.Record) { s.Upcoming = upcoming }) })
}

func announces(t *model.Topology, id string) bool {
	return t.MultiSite.Upcoming != nil && t.MultiSite.Upcoming.ID == id
}

// withdrawAbandoned takes back the announcement of a version that has been given up.
func (co *Coordinator) withdrawAbandoned(ctx context.Context, t *model.Topology) {
	announced := t.MultiSite.Upcoming
	if announced == nil {
		return
	}
	if next := co.Model.VersionsOf(t).Pending(); next != nil && next.ID == announced.ID {
		return
	}
	err := co.Exclusive(func() error { return co.changeRecord(ctx, t.ID, func(s *multisite.Record) { s.Upcoming = nil }) })
	if err != nil && ctx.Err() == nil {
		co.Log.Warn("cannot withdraw an abandoned version from the other sites; retrying", zap.String("topology_id", t.ID), zap.Error(err))
	}
}

// upcoming returns the announced version with an id, as far as a site part needs it.
func (co *Coordinator) upcoming(ctx context.Context, id string) (*model.Topology, *model.Version, error) {
	t := co.Model.ByVersionID(id)
	if t == nil || !t.AtHome() || !announces(t, id) {
		return nil, nil, apierr.UnknownID(id)
	}
	x := co.Model.VersionsOf(t).Pending()
	if x == nil || x.ID != id {
		return nil, nil, apierr.UnknownID(id)
	}
	code, err := co.Catalog.ReadCode(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	record, err := co.Plan(id, t.Name(), t.MultiSite.Home, multisite.Placement{}, code, true)
	return &model.Topology{ID: id, Base: t.Base, Code: code, MultiSite: record}, x, err
}

// stagedFiles holds the files of the last version that was staged of each topology. They are in the inbox, whose cleaner removes those
// that no admission takes. Another leader does not have them, and fetches them again. It is safe for concurrent use.
type stagedFiles struct {
	mu sync.Mutex
	// byName has the paths by digest, for each update.NameOf of a version's id. That name ends with the home.
	byName map[string]stagedVersion
}

type stagedVersion struct {
	home  string
	paths map[string]string
}

// find returns the path of a file that a home has staged for the topology with an id, or "".
func (s *stagedFiles) find(home, id, digest string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	v := s.byName[update.NameOf(id)]
	if _, err := os.Stat(v.paths[digest]); err != nil || v.home != home {
		return ""
	}
	return v.paths[digest]
}

// replace keeps other files for a topology, or none, and deletes those that it had.
func (s *stagedFiles) replace(home, id string, paths map[string]string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	name := update.NameOf(id)
	kept := slices.Collect(maps.Values(paths))
	for _, path := range s.byName[name].paths {
		if !slices.Contains(kept, path) {
			_ = os.Remove(path) // If this fails, the cleaner removes it.
		}
	}
	if s.byName == nil {
		s.byName = map[string]stagedVersion{}
	}
	s.byName[name] = stagedVersion{home: home, paths: paths}
	if len(paths) == 0 {
		delete(s.byName, name)
	}
}

// bytesBeside returns the size of the files that a home has staged for its other topologies.
func (s *stagedFiles) bytesBeside(home, id string) (bytes int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, v := range s.byName {
		if v.home != home || name == update.NameOf(id) {
			continue
		}
		for _, path := range v.paths {
			if info, err := os.Stat(path); err == nil {
				bytes += info.Size()
			}
		}
	}
	return bytes
}

// stage is admit for an upcoming version. It copies the files that this site already has too, because the blobs of the running version
// may be deleted before the admission.
func (co *Coordinator) stage(ctx context.Context, d *delivery) (_ map[int]int64, err error) {
	if wanted := d.lacks(func(i int) bool { return i == multisite.CodeFile }); len(wanted) > 0 {
		return wanted, nil
	}
	if _, err := co.Intake.Topology(ctx, d.Delivery, d.part); err != nil {
		return nil, err
	}
	co.addLocalFiles(d)
	if wanted := d.lacks(func(int) bool { return true }); len(wanted) > 0 {
		return wanted, nil
	}
	paths := map[string]string{}
	defer co.staged.replace(d.Peer, d.ID, paths)
	for i := multisite.JarFile; i < len(d.part.Digests); i++ {
		digest := d.part.Digests[i]
		path := cmp.Or(paths[digest], co.staged.find(d.Peer, d.ID, digest))
		if path == "" {
			if path, err = co.Intake.CopyToInbox(d.Files[i]); err != nil {
				return nil, err
			}
		}
		paths[digest] = path
	}
	return nil, nil
}
