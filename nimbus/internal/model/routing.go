// SPDX-License-Identifier: Apache-2.0

// What is stored with the keyed states of each bolt: how its input is divided among its tasks, and what else they are built from.

package model

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/internal/state/inputs"
	"github.com/gust-stream/gust/thrift/storm"
)

// Routing has the inputs of a bolt, and the text that is stored with its keyed states.
type Routing struct {
	Inputs routing.Inputs
	Text   string
}

func routingsOf(user *storm.StormTopology) map[string]Routing {
	all := map[string]Routing{}
	for id, own := range inputs.Of(user) {
		all[id] = Routing{own, own.Text()}
	}
	return all
}

// Basis has what the states of a bolt are built from, and the text that is stored with them.
type Basis struct {
	basis.Basis
	Text string
}

// BasesOf returns the value of Code.Bases.
func BasesOf(conf config.Conf, user *storm.StormTopology) map[string]Basis {
	all := map[string]Basis{}
	for id, own := range basis.Of(conf, user) {
		all[id] = Basis{own, own.Text()}
	}
	return all
}

// SetUnproven lists the bolts whose entries may not be where the stable hash sends their keys. The code must not be shared yet.
func (c *Code) SetUnproven(bolts []string) {
	c.Conf.SetStrings(config.GustStateStableHashUnproven, bolts)
	c.Bases = BasesOf(c.Conf, c.User)
}
