// SPDX-License-Identifier: Apache-2.0

// Applying the conf and resource overrides of a rebalance to a topology's blobs.

package nimbus

import (
	"reflect"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// overridden returns a topology's code with the overrides of a rebalance. It stores nothing.
func (n *Nimbus) overridden(t *model.Topology, options *storm.RebalanceOptions) (*model.Code, error) {
	conf, user := t.Code.Conf, t.Code.User
	var err error
	if text := options.GetTopologyConfOverrides(); text != "" {
		overrides, err := config.ParseJSON([]byte(text))
		if err != nil {
			return nil, err
		}
		conf = config.Merge(conf, overrides)
	}
	if len(options.TopologyResourcesOverrides) > 0 {
		if user, err = topology.OverrideResources(user, options.TopologyResourcesOverrides); err != nil {
			return nil, err
		}
	}
	c, err := model.NewCode(conf, user)
	if err != nil {
		return nil, err
	}
	return n.engines.ForRebalance(t.ID, c)
}

// changedBlobs reports which of the two blobs differ. Storm's supervisors restart all workers for either, so an unchanged one is not
// rewritten.
func changedBlobs(old, next *model.Code) (conf, code bool) {
	return len(confchange.Between(old.Conf, next.Conf)) > 0, !reflect.DeepEqual(old.User, next.User)
}

// dropIdleOverrides removes the overrides that change nothing from checked options, as when a script repeats its settings. The keys that
// are left decide which workers restart. While another rebalance is pending, the values to compare with are not known.
func (n *Nimbus) dropIdleOverrides(t *model.Topology, options *storm.RebalanceOptions) {
	if !t.Readable() || t.Base.Status == storm.TopologyStatus_REBALANCING ||
		options.GetTopologyConfOverrides() == "" && len(options.TopologyResourcesOverrides) == 0 {
		return
	}
	c, err := n.overridden(t, options)
	if err != nil {
		return
	}
	if _, code := changedBlobs(t.Code, c); !code {
		options.TopologyResourcesOverrides = nil
	}
	changed := config.Conf{}
	for _, key := range confchange.Between(t.Code.Conf, c.Conf) {
		changed[key] = c.Conf[key]
	}
	if len(changed) == 0 {
		options.TopologyConfOverrides = nil
	} else if text, err := changed.JSON(); err == nil {
		options.TopologyConfOverrides = new(string(text))
	}
}

// warnOfIgnored logs the conf overrides that a rebalance accepts, as Storm does, but that do not have the effect that their names suggest.
func (n *Nimbus) warnOfIgnored(t *model.Topology, options *storm.RebalanceOptions) {
	overrides, _ := config.ParseJSON([]byte(options.GetTopologyConfOverrides())) // there may be none
	for _, key := range confchange.Between(t.Code.Conf, config.Merge(t.Code.Conf, overrides)) {
		switch {
		case slices.Contains(n.admission.FixedKeys(), key):
			n.log.Warn("a rebalance cannot change this key; submit the topology again", zap.String("topology_id", t.ID), zap.String("key", key))
		case key == config.TopologyWorkers && options.GetNumWorkers() == 0:
			n.log.Warn("a rebalance changes the number of workers only with -n", zap.String("topology_id", t.ID), zap.String("key", key))
		}
	}
}
