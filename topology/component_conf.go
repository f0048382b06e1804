// SPDX-License-Identifier: Apache-2.0

// This file gives the confs of components the checks of a topology's conf.

package topology

import (
	"cmp"
	"fmt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/thrift/storm"
)

// CheckComponentConfs refuses an invalid value of one of gust's keys in the conf of a component. With stormKeys it checks Storm's keys
// too. Storm does not, so a JAR may rely on that.
func CheckComponentConfs(t *storm.StormTopology, stormKeys bool) error {
	for _, c := range components(t) {
		own := ComponentConf(t, c.id)
		_, _, ttlErr := statettl.Settings(own, c.id)
		err := cmp.Or(config.ValidateOwn(own), ttlErr)
		if err == nil && stormKeys {
			err = config.ValidateTopology(own)
		}
		if err != nil {
			return invalid("Component %s: %v", c.id, err)
		}
	}
	return nil
}

// ComponentWarnings names the misspelt keys, the keys without effect and the invalid values of Storm's keys in the confs of components.
func ComponentWarnings(t *storm.StormTopology) (warnings []string) {
	for _, c := range components(t) {
		own := ComponentConf(t, c.id)
		found := config.TopologyWarnings(own)
		if err := config.ValidateTopology(own); err != nil {
			found = append(found, err.Error())
		}
		for _, warning := range found {
			warnings = append(warnings, fmt.Sprintf("component %s: %s", c.id, warning))
		}
	}
	return warnings
}
