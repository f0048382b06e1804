// SPDX-License-Identifier: Apache-2.0

// This file checks whether a topology can run in several sites.

package multisite

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/thrift/storm"
)

// maxTasks is the highest task id that fits into the 16 bits of the wire format.
const maxTasks = math.MaxInt16

func check(conf config.Conf, t *storm.StormTopology, tasks int) error {
	for id := range t.Spouts {
		if strings.HasPrefix(id, "$mastercoord") {
			return errors.New("a batch of Trident is committed when its tuple tree is complete, and tuple trees end at the border")
		}
	}
	for _, key := range []string{config.TopologyTupleSerializer, config.TopologyKryoFactory} {
		if class := conf.String(key, ""); class != "" && !strings.HasPrefix(class, "org.apache.storm.serialization.") {
			return fmt.Errorf("%s is %s, but gateways support only Storm's own serialization for messages to ackers", key, class)
		}
	}
	if conf.Bool(config.TopologyUpstreamFeedbackEnable, false) && !stormversion.Parse(t.GetStormVersion()).Before(3, 0) {
		return fmt.Errorf("%s is on, but gateways do not carry that feedback", config.TopologyUpstreamFeedbackEnable)
	}
	if stormversion.Parse(t.GetStormVersion()).Before(2, 6) {
		return fmt.Errorf("it was built with Storm %s, but gateways support only the wire format of 2.6 and newer", t.GetStormVersion())
	}
	if mode := conf.String(config.GustStateStandby, "none"); mode != "none" && ReplicationModeOf(conf) == "" {
		return fmt.Errorf("%s is %q; it takes none, lag or wait", config.GustStateStandby, mode)
	}
	if tasks > maxTasks {
		return fmt.Errorf("it has %d tasks, at most %d can be addressed", tasks, maxTasks)
	}
	return nil
}
