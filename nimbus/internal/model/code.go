// SPDX-License-Identifier: Apache-2.0

// The code and configuration of a topology, and the keys of the blobs that store them.

package model

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

// Code is the content of a topology's blobs. It is immutable, and only a rebalance with overrides replaces it.
type Code struct {
	// Conf is the saved conf.
	Conf config.Conf
	// User is the topology as it is stored, without the system components.
	User *storm.StormTopology
	// System is the topology with the system's components.
	System *storm.StormTopology
	// Tasks has the component of each task.
	Tasks topology.Tasks
	// Requests are what one executor of each component asks for.
	Requests topology.Requests
	// Routings has that of each of the user's bolts.
	Routings map[string]Routing
	// Bases has what the states of each of them are built from.
	Bases map[string]Basis
}

// NewCode derives the system topology, tasks and resource requests from the saved conf and the stored topology. It returns Storm's
// exception if the topology is invalid.
func NewCode(conf config.Conf, user *storm.StormTopology) (*Code, error) {
	c := &Code{Conf: conf, User: user}
	var err error
	if c.System, err = topology.System(conf, user); err != nil {
		return nil, err
	}
	if c.Tasks, err = topology.TasksOf(c.System); err != nil {
		return nil, err
	}
	if c.Requests, err = topology.RequestsOf(conf, c.System); err != nil {
		return nil, err
	}
	c.Routings = routingsOf(user)
	c.Bases = BasesOf(conf, user)
	return c, nil
}

// Encode returns the contents of the conf blob, which is gzipped JSON, and of the code blob, which is Thrift in the given format.
func (c *Code) Encode(ctx context.Context, format cluster.Format) (conf, user []byte, err error) {
	text, err := c.Conf.JSON()
	if err != nil {
		return nil, nil, apierr.AsInvalid(err)
	}
	if conf, err = cluster.Pack(text); err != nil {
		return nil, nil, fmt.Errorf("write conf: %w", err)
	}
	if user, err = format.Encode(ctx, c.User); err != nil {
		return nil, nil, fmt.Errorf("write code: %w", err)
	}
	return conf, user, nil
}

// TaskCount returns the number of a component's tasks in all sites.
func (c *Code) TaskCount(component string) (tasks int32) {
	for _, id := range c.Tasks {
		if id == component {
			tasks++
		}
	}
	return tasks
}

// Submitter returns the user who submitted the topology, according to its conf.
func (c *Code) Submitter() string { return c.Conf.String(config.TopologySubmitterUser, "") }

// Unsupported returns the keys of the conf that have no effect on those of the topology's components that run on Go.
func (c *Code) Unsupported() []string {
	if c.Conf.String(config.GustTopologyWorkerEngine, "") == topology.DataflowEngine {
		if reporters, _ := c.Conf[config.TopologyMetricsReporters].([]any); len(reporters) > 0 {
			return []string{config.TopologyMetricsReporters}
		}
		return nil
	}
	if len(c.Conf.Map(config.GustTopologyEngines)) == 0 {
		return nil
	}
	return engine.Lacking(c.Conf)
}

// ReplicationConf returns the conf that overrides Nimbus's for the replication of the topology's blobs. That is nil for a site part of
// another site's topology, whose conf describes the Nimbuses of its home.
func (t *Topology) ReplicationConf() config.Conf {
	if t.MultiSite != nil && !t.AtHome() {
		return nil
	}
	return t.Code.Conf
}

// MinReplicas returns the number of Nimbuses that should hold the topology's blobs. defaults is Nimbus's conf.
func (t *Topology) MinReplicas(defaults config.Conf) int {
	return int(t.ReplicationConf().Int(config.TopologyMinReplicationCount, defaults.Int(config.TopologyMinReplicationCount, 1)))
}

// maxBase limits the stored size of a StormBase, in bytes. The margin to cluster.MaxWrite is reserved for changes that must always
// succeed, such as a kill.
const maxBase = cluster.MaxWrite - 64<<10

// CheckBase refuses a StormBase that is too large. Clients could otherwise grow it without limit through debug options, executor
// counts and conf overrides.
func CheckBase(ctx context.Context, base *storm.StormBase) error {
	stored, err := cluster.Encode(ctx, base)
	if err != nil {
		return apierr.AsInvalid(err)
	}
	if len(stored) > maxBase {
		return apierr.Invalid("The state of topology %s would have %d bytes, at most %d can be stored", base.Name, len(stored), maxBase)
	}
	return nil
}

// JarKey returns the key of a topology's JAR blob.
func JarKey(id string) string { return id + "-stormjar.jar" }

// CodeKey returns the key of a topology's code blob.
func CodeKey(id string) string { return id + "-stormcode.ser" }

// ConfKey returns the key of a topology's conf blob.
func ConfKey(id string) string { return id + "-stormconf.ser" }

// TopologyKeys returns the keys of the three blobs that every topology has.
func TopologyKeys(id string) []string { return []string{JarKey(id), CodeKey(id), ConfKey(id)} }

// Keys returns the keys of all blobs that a submission brings.
func (s *Submission) Keys() []string { return slices.AppendSeq(TopologyKeys(s.ID), maps.Keys(s.Blobs)) }

// sitePartMark separates the id of a site part, which contains no dot, from the key that a blob has in the home site.
const sitePartMark = ".shipped."

// SitePartID matches the ids of site parts. It prevents a user's blob whose key contains sitePartMark from being deleted as a
// leftover.
var SitePartID = regexp.MustCompile(`^[^.]+-[a-z][a-z0-9-]*-[0-9]+-[0-9]+$`)

// SitePartKey returns the local key of a blob that came with a site part, given its key in the home site.
func SitePartKey(id, key string) string { return id + sitePartMark + key }

// TopologyOfKey returns the id of the topology to which a blob belongs, judging by its key.
func TopologyOfKey(key string) (id string, ok bool) {
	if id, _, ok = strings.Cut(key, sitePartMark); ok && SitePartID.MatchString(id) {
		return id, true
	}
	for _, suffix := range TopologyKeys("") {
		if id, ok = strings.CutSuffix(key, suffix); ok {
			return id, true
		}
	}
	return "", false
}

// BlobMap returns the conf's topology.blobstore.map.
func BlobMap(conf config.Conf) map[string]any { return conf.Map(config.TopologyBlobstoreMap) }

// NamedBlobs returns the sorted keys of the dependencies and other blobs that a topology's workers need.
func NamedBlobs(conf config.Conf, user *storm.StormTopology) []string {
	keys := slices.AppendSeq(slices.Concat(user.DependencyJars, user.DependencyArtifacts), maps.Keys(BlobMap(conf)))
	slices.Sort(keys)
	return slices.Compact(keys)
}
