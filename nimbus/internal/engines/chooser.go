// SPDX-License-Identifier: Apache-2.0

// The Chooser, and the inputs that it gathers.

package engines

import (
	"io/fs"
	"maps"
	"os"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

// Chooser chooses the engines of topologies. It is safe for concurrent use.
type Chooser struct {
	// Version and NoJava describe Nimbus's own machine, which stands in for the supervisors until one has registered.
	Version string
	NoJava  bool
	// Conf is Nimbus's conf.
	Conf config.Conf

	Model *model.Model
	Blobs Blobs
	Log   *zap.Logger
}

// Blobs is the part of the blob store that this package uses.
type Blobs interface {
	Open(key string) (*blobstore.Blob, error)
}

// ForSubmit chooses the engines of a submitted topology.
func (ch *Chooser) ForSubmit(s *model.Submission) error {
	inService := ch.withRelease(s.State.Code)
	maps.DeleteFunc(inService, func(node string, _ *storm.SupervisorInfo) bool { return ch.Model.IsDrained(node) })
	if err := ch.checkGraphs(s.State.Code.User, inService); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := ch.choose(s, ch.withFastPathDefault); err != nil {
		return err
	}
	if err := checkRunnable(s.State, ch.Model.Supervisors()); err != nil {
		return apierr.AsInvalid(err)
	}
	return nil
}

// ForReturn chooses the engines of a version that has run before, as in a rollback. Today's defaults do not apply to it.
func (ch *Chooser) ForReturn(s *model.Submission) error {
	return ch.choose(s, func(c *model.Code) *model.Code { return c })
}

func (ch *Chooser) choose(s *model.Submission, withDefaults func(*model.Code) *model.Code) error {
	jar := &jarFS{open: func() (*os.File, error) { return os.Open(s.Jar) }}
	defer jar.close()
	running := ch.Model.ByName(s.State.Code.Conf.String(config.TopologyName, ""))
	c, err := ch.withEngines(withFieldStateVersion(s.State.Code, running, ch.Model.Supervisors()), jar)
	if err != nil {
		return err
	}
	c, err = ch.withFastPathObstacles(withDefaults(c), ch.withRelease(c))
	if err != nil {
		return apierr.AsInvalid(err)
	}
	s.State.SetCode(withBacklogWarning(c, s.State.MultiSite))
	if keys := c.Unsupported(); len(keys) > 0 {
		ch.Log.Warn("keys have no effect on the components that run on Go workers", zap.String("topology_id", s.ID), zap.Strings("keys", keys))
	}
	return nil
}

// ForRebalance returns new code for a running topology with its engines chosen. It stores nothing.
func (ch *Chooser) ForRebalance(id string, c *model.Code) (*model.Code, error) {
	jar := &jarFS{open: func() (*os.File, error) {
		blob, err := ch.Blobs.Open(model.JarKey(id))
		if err != nil {
			return nil, err
		}
		return blob.File, nil
	}}
	defer jar.close()
	return ch.withEngines(c, jar)
}

// withEngines returns the code with an engine chosen for each component, replacing any choice in its conf. The components of a
// running topology keep their engines where possible.
func (ch *Chooser) withEngines(c *model.Code, jar fs.FS) (*model.Code, error) {
	if err := ch.checkFieldState(c.Conf, c.User, ch.withRelease(c)); err != nil {
		return nil, apierr.AsInvalid(err)
	}
	c, err := ch.withFastPathObstacles(c, ch.withRelease(c))
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	plan, err := engine.Decide(engine.Input{
		Conf: c.Conf, Topology: c.System, Jar: jar, Homes: ch.homes(), NoJava: ch.noJava(), Running: ch.runningEngines(c),
	})
	if err != nil {
		return nil, apierr.AsInvalid(err)
	}
	engines := plan.Engines()
	if engines == nil && !c.Conf.Has(config.GustTopologyEngines) {
		return c, nil
	}
	next := *c
	next.Conf = config.Merge(c.Conf, nil)
	delete(next.Conf, config.GustTopologyEngines)
	if engines != nil {
		next.Conf[config.GustTopologyEngines] = engines
	}
	return &next, nil
}

// runningEngines returns the present engine of each component of the topology that next is new code for. It returns nil for a topology
// that is being submitted, and if next asks for another gust.topology.worker.engine.
func (ch *Chooser) runningEngines(next *model.Code) map[string]engine.Engine {
	t := ch.Model.ByID(next.Conf.String(config.StormId, ""))
	if t == nil || t.Code.Conf.String(config.GustTopologyWorkerEngine, "") != next.Conf.String(config.GustTopologyWorkerEngine, "") {
		return nil
	}
	onGo, running := t.Code.Conf.Map(config.GustTopologyEngines), map[string]engine.Engine{}
	for _, component := range t.Code.Tasks {
		running[component] = engine.Java
		if onGo[component] == string(engine.Go) {
			running[component] = engine.Go
		}
	}
	return running
}

// withRelease returns a new map of the supervisors, without those that lack a topology's release of Storm and so get none of its Java workers.
func (ch *Chooser) withRelease(c *model.Code) map[string]*storm.SupervisorInfo {
	supervisors := maps.Clone(ch.Model.Supervisors())
	for id := range ch.Model.LackingRelease(topology.StormVersion(c.Conf, c.User)) {
		delete(supervisors, id)
	}
	return supervisors
}

// noJava reports whether some supervisor cannot start Java workers. The scheduler may choose any of them.
func (ch *Chooser) noJava() bool {
	infos := ch.Model.Supervisors()
	for _, info := range infos {
		if cluster.NoJava(info) {
			return true
		}
	}
	return len(infos) == 0 && ch.NoJava
}

// homes returns the versions of the supervisors' Storm homes, or that of Nimbus while no supervisor is registered.
func (ch *Chooser) homes() []string {
	infos := ch.Model.Supervisors()
	if len(infos) == 0 {
		return []string{ch.Version}
	}
	versions := make([]string, 0, len(infos))
	for _, info := range infos {
		versions = append(versions, info.GetVersion())
	}
	return versions
}
