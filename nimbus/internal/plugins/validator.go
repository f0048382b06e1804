// SPDX-License-Identifier: Apache-2.0

// The topology validator (nimbus.topology.validator).

package plugins

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// maxValidating limits the submits that wait for the validator, because each holds its topology in memory.
const maxValidating = 256

type validateCall struct {
	Name string `json:"name"`
	// Conf is JSON in a string, so that Storm's parser gives the validator the same types as in Storm's Nimbus.
	Conf     string `json:"conf"`
	Topology []byte `json:"topology"`
}

type validateReply struct {
	Invalid bool   `json:"invalid"`
	Reason  string `json:"reason"`
	// Conf and Topology are empty unless the validator has changed them.
	Conf     string `json:"conf"`
	Topology []byte `json:"topology"`
}

// Validates reports whether a validator is configured.
func (r *Runner) Validates() bool { return r.has(validatorService) }

// Validate asks the validator, and returns the conf and the topology with its changes. It does not modify its arguments. The error is
// Storm's InvalidTopologyException, even if the validator could not be asked, because clients print the text of that exception. The
// caller must hold no lock.
func (r *Runner) Validate(ctx context.Context, name string, conf config.Conf, topo *storm.StormTopology) (config.Conf, *storm.StormTopology, error) {
	if !r.Validates() {
		return conf, topo, nil
	}
	reply, err := r.askValidator(ctx, name, conf, topo)
	if err == nil && reply.Conf != "" {
		conf, err = config.ParseJSON([]byte(reply.Conf))
	}
	if err == nil && len(reply.Topology) > 0 {
		topo = storm.NewStormTopology()
		err = rpc.Decode(ctx, reply.Topology, topo)
	}
	if err != nil {
		return nil, nil, apierr.Invalid("Topology %s was refused because %s could not check it: %v", name, config.NimbusTopologyValidator, err)
	}
	if reply.Invalid {
		return nil, nil, apierr.Invalid("%s", cmp.Or(reply.Reason, "Topology "+name+" was refused by "+config.NimbusTopologyValidator))
	}
	return conf, topo, nil
}

func (r *Runner) askValidator(ctx context.Context, name string, conf config.Conf, topo *storm.StormTopology) (reply validateReply, err error) {
	defer r.validating.Add(-1)
	if r.validating.Add(1) > maxValidating {
		return reply, fmt.Errorf("%d other submits are waiting for it", maxValidating)
	}
	text, err := conf.JSON()
	if err != nil {
		return reply, err
	}
	encoded, err := rpc.Encode(ctx, topo)
	if err != nil {
		return reply, err
	}
	rpc.Aside(ctx, func() {
		err = r.call(ctx, validatorService, "validate", validateCall{Name: name, Conf: string(text), Topology: encoded}, &reply)
	})
	return reply, err
}
