// SPDX-License-Identifier: Apache-2.0

// The Keeper, which stores the default and applies it to submits.

package defaultstorm

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// node has a record.
const node = "/gust-default-storm"

// record is what the cluster remembers. Version is "" until the first submit to a new cluster.
type record struct {
	Version string `json:"version"`
}

// Keeper keeps the cluster's default release. It is safe for concurrent use.
type Keeper struct {
	Config

	Model  *model.Model
	Nodes  znode.Conn
	Events interface{ AddRoutine(cluster.Event) }
	Log    *zap.Logger

	mu         sync.Mutex // guards remembered, and is held while it is written
	remembered string
}

// Load reads the default when Nimbus takes over, and stores one if there is none or the operator has chosen another. hasLed says that
// a Nimbus of gust has led this cluster before.
func (k *Keeper) Load(ctx context.Context, topologies []*model.Topology, hasLed bool) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	stored, writes, err := znode.ReadJSON[record](ctx, k.Nodes, node)
	if err != nil && writes == 0 {
		return err
	}
	if err != nil {
		k.Log.Error("the cluster's default Storm is not readable; deriving it from the topologies", zap.Error(err))
	}
	k.remembered = stored.Version
	version := cmp.Or(k.fixed(), stored.Version)
	unknown := writes == 0 || err != nil
	hasRun := hasLed || len(topologies) > 0
	if version == "" && unknown && hasRun {
		var versions []string
		for _, t := range topologies {
			if t != nil {
				versions = append(versions, t.StormVersion())
			}
		}
		version = inherited(versions)
	}
	if !unknown && version == stored.Version {
		return nil
	}
	return k.remember(ctx, version)
}

// remember stores the default. The caller holds mu.
func (k *Keeper) remember(ctx context.Context, version string) error {
	if err := znode.SetJSON(ctx, k.Nodes, node, record{version}); err != nil {
		return fmt.Errorf("store the cluster's default Storm: %w", err)
	}
	k.remembered = version
	if version != "" {
		k.Log.Info("the cluster has a default Storm", zap.String("storm_version", version))
	}
	return nil
}

// Default returns the cluster's default, or "" if no machine is known to have a Storm.
func (k *Keeper) Default() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	if version := cmp.Or(k.fixed(), k.remembered); version != "" {
		return version
	}
	version, _ := k.forNewCluster(k.Model.Supervisors())
	return version
}

// settle is Default for a submit, after which the default no longer follows the machines.
func (k *Keeper) settle(ctx context.Context) (string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.remembered != "" {
		return k.remembered, nil
	}
	version, why := k.forNewCluster(k.Model.Supervisors())
	if version == "" {
		return "", nil
	}
	if err := k.remember(ctx, version); err != nil {
		return "", err
	}
	if why != "" {
		why = fmt.Sprintf("the cluster's default is Storm %s, because %s", version, why)
		k.Log.Warn("the cluster does not use the newest Storm", zap.String("why", why))
		k.Events.AddRoutine(cluster.Event{Kind: cluster.ConfWarning, Why: why})
	}
	return version, nil
}

// Apply refuses a submit that would change a topology's Storm without having been asked to. It leaves gust.storm.version in the submitted
// conf only if the topology itself names no version. running is the topology that the submit replaces, or nil.
func (k *Keeper) Apply(ctx context.Context, submitted config.Conf, topo *storm.StormTopology, running *model.Topology) error {
	s := submit{client: topo.GetStormVersion(), asked: submitted.String(config.GustStormVersion, "")}
	delete(submitted, config.GustStormVersion)
	if s.client == "" && s.asked != "" {
		if err := k.checkVersion(s.asked); err != nil {
			return apierr.AsInvalid(err)
		}
	}
	if s.client == "" && s.asked == "" && k.Conf.String(config.SupervisorWorkerDefaultVersion, "") != "" {
		return nil // That is Storm's own key for such topologies.
	}
	var err error
	if s.cluster, err = k.settle(ctx); err != nil {
		return err
	}
	if running != nil && len(k.Releases) > 0 { // Without a noted release, supervisors take their oldest.
		s.running = k.Releases[len(k.Releases)-1]
	}
	if running != nil {
		s.running = cmp.Or(running.StormVersion(), s.running)
	}
	version, err := s.release()
	if err != nil {
		return apierr.AsInvalid(err)
	}
	if s.client == "" && version != "" {
		submitted[config.GustStormVersion] = version
	}
	return nil
}
