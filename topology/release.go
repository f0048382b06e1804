// SPDX-License-Identifier: Apache-2.0

// This file says which release of Storm a topology asks for.

package topology

import (
	"cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// DefaultStorm is the value of gust.storm.version by which "storm jar" tells Nimbus that the user has not chosen a release.
const DefaultStorm = "default"

// StormVersion returns the version of the client that has submitted a topology. For a client that names none, such as "gust submit", it
// returns the one that Nimbus has noted in the stored conf, or "".
func StormVersion(conf config.Conf, topo *storm.StormTopology) string {
	return cmp.Or(topo.GetStormVersion(), conf.String(config.GustStormVersion, ""))
}
