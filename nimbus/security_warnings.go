// SPDX-License-Identifier: Apache-2.0

// The warnings about submits that are unsafe, but must keep working for the sake of older clients and programs.

package nimbus

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// addSecurityWarnings adds to the warnings that become events, and that gust's commands print after a submit. c must not be shared yet.
func (n *Nimbus) addSecurityWarnings(ctx context.Context, c *model.Code) {
	warn := func(text string) {
		warnings, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(warnings, text)
	}
	if foreign := n.foreignArtifacts(ctx, c.User); len(foreign) > 0 {
		warn(fmt.Sprintf("another user has uploaded or may have changed %d of the topology's artifacts, such as %.200s; "+
			"submit it with gust's storm command or that of Storm 3.1, which upload your own", len(foreign), foreign[0]))
	}
	if c.Conf.String(config.GustTopologyGoBinary, "") != "" && !c.Conf.Bool(config.GustTopologyGoSecure, false) &&
		n.cfg.Conf.String(config.StormZookeeperAuthPayload, "") != "" {
		warn("the program was built with gust 0.1.0, so its workers need the daemons' ZooKeeper login; build it with a newer release")
	}
}

// foreignArtifacts returns the artifacts that others than the caller control. The user who uploads a blob always keeps the right to
// administer it.
func (n *Nimbus) foreignArtifacts(ctx context.Context, topo *storm.StormTopology) (keys []string) {
	user := n.guard.User(ctx)
	if user == "" {
		return nil
	}
	ofAnother := func(entry *storm.AccessControl) bool {
		return entry.Access&^authz.BlobRead != 0 && (entry.Type != storm.AccessControlType_USER || entry.GetName() != user)
	}
	for _, key := range topo.DependencyArtifacts {
		if meta, err := n.blobs.Meta(ctx, key); err != nil || slices.ContainsFunc(meta.Acl, ofAnother) {
			keys = append(keys, key)
		}
	}
	return keys
}
