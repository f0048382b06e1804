// SPDX-License-Identifier: Apache-2.0

// This file explains why a cluster cannot run a dataflow.

package submit

import (
	"context"
	"errors"
	"fmt"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// checkDataflow refuses, before anything is uploaded, a dataflow whose conf cannot work or whose Nimbus is Apache Storm's. That Nimbus
// would accept it, and start Java workers that fail.
func checkDataflow(ctx context.Context, nimbus storm.Nimbus, d *Topology) error {
	if topology.StagesOf(d.Storm) == nil {
		return nil
	}
	if err := topology.CheckDataflow(d.Conf, d.Storm); err != nil {
		return stormcli.Explain(err)
	}
	conf, err := nimbusConf(ctx, nimbus)
	if err != nil {
		return err
	}
	// Every gust has defaults for these keys. One of them alone may come from a storm.yaml that Storm shares with gust.
	if !conf.Has(config.GustTopologyWorkerEngine) || !conf.Has(config.GustStateShards) {
		return fmt.Errorf("%s is a dataflow, which needs gust's Nimbus and supervisors, but this cluster runs Apache Storm", d.Name)
	}
	return nil
}

// nimbusConf returns Nimbus's conf, whose keys show which features the cluster has.
func nimbusConf(ctx context.Context, nimbus storm.Nimbus) (config.Conf, error) {
	text, err := nimbus.GetNimbusConf(ctx)
	if err != nil {
		return nil, stormcli.Explain(err)
	}
	conf, err := config.ParseJSON([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("read the conf of Nimbus: %w", err)
	}
	return conf, nil
}

// explainRefusal is stormcli.Explain for a submit. It also recognizes how a release of gust without dataflows refuses one.
func explainRefusal(d *Topology, err error) error {
	if invalid, ok := errors.AsType[*storm.InvalidTopologyException](err); ok && errcode.LacksDataflows.In(invalid.Msg) && topology.StagesOf(d.Storm) != nil {
		return fmt.Errorf("%s is a dataflow, but this cluster runs a release of gust that has no dataflows; upgrade it first", d.Name)
	}
	return stormcli.Explain(err)
}
