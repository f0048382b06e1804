// SPDX-License-Identifier: Apache-2.0

// The checks of a submit that go beyond single conf keys and the structure of the topology.

package admission

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// InitialStatus returns the status with which a submitted topology starts.
func InitialStatus(asked storm.TopologyInitialStatus) (storm.TopologyStatus, error) {
	switch asked {
	case storm.TopologyInitialStatus_ACTIVE:
		return storm.TopologyStatus_ACTIVE, nil
	case storm.TopologyInitialStatus_INACTIVE:
		return storm.TopologyStatus_INACTIVE, nil
	default:
		return 0, apierr.Invalid("Initial status %d is not allowed", int64(asked))
	}
}

// Validated returns a submitted conf and topology as the validator plug-in leaves them, and checks them before and afterwards.
// has reports whether a blob exists.
func (c *Checker) Validated(
	ctx context.Context, name string, conf config.Conf, topo *storm.StormTopology, has func(key string) bool,
) (config.Conf, *storm.StormTopology, error) {
	if !c.Plugins.Validates() {
		return conf, topo, c.checkSubmitted(conf, topo, has)
	}
	if err := c.checkKeys(conf, topo); err != nil {
		return nil, nil, err
	}
	conf, topo, err := c.Plugins.Validate(ctx, name, conf, topo)
	if err != nil {
		return nil, nil, err
	}
	return conf, topo, c.checkSubmitted(conf, topo, has)
}

// checkSubmitted validates the submitted conf and topology before anything is derived from them.
func (c *Checker) checkSubmitted(submitted config.Conf, topo *storm.StormTopology, has func(key string) bool) error {
	if err := c.checkKeys(submitted, topo); err != nil {
		return err
	}
	return c.CheckWhole(submitted, topo, has)
}

// checkKeys is the part of checkSubmitted that comes before a validator plug-in.
func (c *Checker) checkKeys(submitted config.Conf, topo *storm.StormTopology) error {
	if topo == nil {
		return apierr.Invalid("The topology is missing")
	}
	if err := cmp.Or(config.ValidateTopology(c.withoutOwnRacks(submitted)), config.ValidateOwn(submitted)); err != nil {
		return apierr.AsInvalid(err)
	}
	return topology.CheckComponentConfs(topo, false)
}

// withoutOwnRacks removes the rack mapping from a submitted conf if it is Nimbus's own. Clients often submit their whole storm.yaml,
// and the check of that key knows only Storm's classes.
func (c *Checker) withoutOwnRacks(submitted config.Conf) config.Conf {
	const key = config.StormNetworkTopographyPlugin
	if c.Plugins.MapsRacks() && submitted.Class(key) == c.Conf.Class(key) {
		submitted = maps.Clone(submitted)
		delete(submitted, key)
	}
	return submitted
}

// CheckWhole refuses a conf and a topology that are invalid in combination. has reports whether a blob exists.
func (c *Checker) CheckWhole(submitted config.Conf, topo *storm.StormTopology, has func(key string) bool) error {
	if c.Conf.Bool(config.StormDisableSymlinks, false) && len(model.BlobMap(submitted)) > 0 {
		return apierr.Invalid("symlinks are disabled so blobs are not supported but %s is set", config.TopologyBlobstoreMap)
	}
	if err := cmp.Or(c.checkClasses(submitted), topology.CheckDataflow(submitted, topo)); err != nil {
		return err
	}
	if _, err := config.ParseStragglerPolicy(submitted[config.GustStragglerPolicy]); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := topology.CheckHeap(submitted, c.Conf, topo); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := c.checkRequests(submitted, topo); err != nil {
		return apierr.AsInvalid(err)
	}
	if err := checkBlobs(submitted, topo, has); err != nil {
		return err
	}
	return c.checkRelease(topo)
}

// checkClasses refuses a scheduling strategy that is neither Storm's nor named by Nimbus's conf, so that a caller cannot supply an
// arbitrary class name.
func (c *Checker) checkClasses(submitted config.Conf) error {
	name := config.Strategy(submitted)
	if config.AllowsStrategy(c.Conf, name) {
		return nil
	}
	advice := ""
	known := config.KnownClasses(config.TopologySchedulerStrategy)
	if i := slices.IndexFunc(known, func(class string) bool { return strings.HasSuffix(class, "."+name) }); i >= 0 {
		advice = "; use the full class name, " + known[i]
	} else if topology.ResourceAware(c.Conf) {
		advice = "; to allow it, add it to " + config.NimbusSchedulerStrategyClassWhitelist + " on Nimbus"
	}
	return apierr.Invalid("%s '%s' is not a known strategy%s", config.TopologySchedulerStrategy, name, advice)
}

// checkRequests refuses a topology that the resource-aware scheduler could never place. own is the conf that was submitted or saved.
func (c *Checker) checkRequests(own config.Conf, user *storm.StormTopology) error {
	if !topology.ResourceAware(c.Conf) {
		return nil
	}
	return topology.CheckRequests(config.Merge(c.Conf, own), user)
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
