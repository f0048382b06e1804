// SPDX-License-Identifier: Apache-2.0

// Applying the conf and resource overrides of a rebalance to a topology's blobs.

package nimbus

import (
	"bytes"
	"reflect"

	"github.com/gust-stream/gust/config"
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
	jar := n.jarBlob(t.ID)
	defer jar.close()
	return n.withEngines(c, jar)
}

// changedBlobs reports which of the two blobs differ. Supervisors restart all workers for either, so an unchanged one is not rewritten.
func changedBlobs(old, next *model.Code) (conf, code bool) {
	before, err := old.Conf.JSON()
	after, err2 := next.Conf.JSON()
	return err != nil || err2 != nil || !bytes.Equal(before, after), !reflect.DeepEqual(old.User, next.User)
}

// dropIdleOverrides removes the overrides from checked options if they change nothing, as when a script repeats its settings.
func (n *Nimbus) dropIdleOverrides(t *model.Topology, options *storm.RebalanceOptions) {
	if !t.Readable() || options.GetTopologyConfOverrides() == "" && len(options.TopologyResourcesOverrides) == 0 {
		return
	}
	if c, err := n.overridden(t, options); err == nil {
		if conf, code := changedBlobs(t.Code, c); !conf && !code {
			options.TopologyConfOverrides, options.TopologyResourcesOverrides = nil, nil
		}
	}
}
