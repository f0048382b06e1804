// SPDX-License-Identifier: Apache-2.0

// This file says which topologies cannot span sites, and why.

package span

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// mostTasks is what the 16 bits of a task id on the wire can name.
const mostTasks = math.MaxInt16

func check(conf config.Conf, t *storm.StormTopology, tasks int) error {
	for id := range t.Spouts {
		if strings.HasPrefix(id, "$mastercoord") {
			return errors.New("a batch of Trident is committed when its tuple tree is complete, and tuple trees end at the border")
		}
	}
	for _, key := range []string{config.StormMessagingNettyAuthentication, config.StormMessagingNettyTlsEnable} {
		if conf.Bool(key, false) {
			return fmt.Errorf("%s is on, which a gateway does not speak with workers", key)
		}
	}
	for _, key := range []string{config.TopologyTupleSerializer, config.TopologyKryoFactory} {
		if class := conf.String(key, ""); class != "" && !strings.HasPrefix(class, "org.apache.storm.serialization.") {
			return fmt.Errorf("%s is %s, and a gateway speaks with ackers in Storm's own encoding only", key, class)
		}
	}
	var major, minor int
	if _, err := fmt.Sscanf(t.GetStormVersion(), "%d.%d", &major, &minor); err == nil && major <= 2 && minor < 6 {
		return fmt.Errorf("it is of Storm %s, and a gateway speaks the wire of 2.6 and newer", t.GetStormVersion())
	}
	if mode := conf.String(config.GustStateStandby, "none"); mode != "none" && CopyModeOf(conf) == "" {
		return fmt.Errorf("%s is %q; it takes none, lag or wait", config.GustStateStandby, mode)
	}
	if tasks > mostTasks {
		return fmt.Errorf("it has %d tasks, at most %d can be addressed", tasks, mostTasks)
	}
	return nil
}
