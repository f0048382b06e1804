// SPDX-License-Identifier: Apache-2.0

// The checks of a submit that go beyond single conf keys and the structure of the topology.

package nimbus

import (
	"cmp"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func initialStatus(asked storm.TopologyInitialStatus) (storm.TopologyStatus, error) {
	switch asked {
	case storm.TopologyInitialStatus_ACTIVE:
		return storm.TopologyStatus_ACTIVE, nil
	case storm.TopologyInitialStatus_INACTIVE:
		return storm.TopologyStatus_INACTIVE, nil
	default:
		return 0, apierr.Invalid("Initial status %d is not allowed", int64(asked))
	}
}

// checkName refuses a name that breaks Storm's rule or cannot be part of a blob key. Storm detects the latter only when it stores
// the topology, and then reports an internal error.
func checkName(name string) error {
	if err := topology.CheckName(name); err != nil {
		return err
	}
	longest := model.CodeKey(newTopologyID(name, math.MaxInt32, time.Unix(math.MaxInt32, 0)))
	if err := blobstore.CheckKey(longest); err != nil {
		return apierr.Invalid("Topology name '%s' is not valid. It is part of the names of blobs: %v", strings.ToValidUTF8(name, "?"), err)
	}
	return nil
}

// checkSubmitted validates the submitted conf and topology before anything is derived from them.
func (n *Nimbus) checkSubmitted(submitted config.Conf, topo *storm.StormTopology) error {
	if err := n.checkKeys(submitted, topo); err != nil {
		return err
	}
	return n.checkWhole(submitted, topo, n.blobs.Has)
}

// checkKeys is the part of checkSubmitted that comes before a validator plug-in.
func (n *Nimbus) checkKeys(submitted config.Conf, topo *storm.StormTopology) error {
	if topo == nil {
		return apierr.Invalid("The topology is missing")
	}
	return apierr.AsInvalid(cmp.Or(config.ValidateTopology(n.withoutOwnRacks(submitted)), config.ValidateOwn(submitted)))
}

// checkWhole refuses a conf and a topology that are invalid in combination. has reports whether a blob exists.
func (n *Nimbus) checkWhole(submitted config.Conf, topo *storm.StormTopology, has func(key string) bool) error {
	if n.cfg.Conf.Bool(config.StormDisableSymlinks, false) && len(model.BlobMap(submitted)) > 0 {
		return apierr.Invalid("symlinks are disabled so blobs are not supported but %s is set", config.TopologyBlobstoreMap)
	}
	if err := cmp.Or(n.checkClasses(submitted), topology.CheckDataflow(submitted, topo)); err != nil {
		return err
	}
	if _, err := config.ParseStragglerPolicy(submitted[config.GustStragglerPolicy]); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := topology.CheckHeap(submitted, n.cfg.Conf, topo); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := n.checkRequests(submitted, topo); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := checkBlobs(submitted, topo, has); err != nil {
		return err
	}
	return checkRelease(&n.cfg, topo)
}

// checkClasses refuses a scheduling strategy that is neither Storm's nor named by Nimbus's conf, so that a caller cannot supply an
// arbitrary class name.
func (n *Nimbus) checkClasses(submitted config.Conf) error {
	name := config.Strategy(submitted)
	if config.AllowsStrategy(n.cfg.Conf, name) {
		return nil
	}
	advice := ""
	known := config.KnownClasses(config.TopologySchedulerStrategy)
	if i := slices.IndexFunc(known, func(class string) bool { return strings.HasSuffix(class, "."+name) }); i >= 0 {
		advice = "; use the full class name, " + known[i]
	} else if topology.ResourceAware(n.cfg.Conf) {
		advice = "; to allow it, add it to " + config.NimbusSchedulerStrategyClassWhitelist + " on Nimbus"
	}
	return apierr.Invalid("%s '%s' is not a known strategy%s", config.TopologySchedulerStrategy, name, advice)
}

// checkBlobs checks that every blob that the topology names exists, and that its local name stays inside the worker's directory.
func checkBlobs(submitted config.Conf, topo *storm.StormTopology, has func(key string) bool) error {
	for key, options := range model.BlobMap(submitted) {
		if !has(key) {
			return apierr.Invalid("Key not found: %s", key)
		}
		local := key
		if m, ok := options.(map[string]any); ok {
			local = config.Conf(m).String("localname", key)
		}
		if local == "" || local == "." || !filepath.IsLocal(local) || strings.ContainsAny(local, "/\\\x00") {
			return apierr.Invalid("The local name '%s' of blob %s in %s is not a plain file name", local, key, config.TopologyBlobstoreMap)
		}
	}
	for _, list := range [][]string{topo.DependencyJars, topo.DependencyArtifacts} {
		for _, key := range list {
			if !has(key) {
				return apierr.Invalid("Key not found: %s", key)
			}
		}
	}
	return nil
}
