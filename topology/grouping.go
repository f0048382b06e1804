// SPDX-License-Identifier: Apache-2.0

// This file names groupings.

package topology

import "github.com/gust-stream/gust/thrift/storm"

// GroupingName is the name of the field that a grouping has set, as Storm's UI shows it. So a global one is "fields", without any.
func GroupingName(g *storm.Grouping) string {
	switch {
	case g.Shuffle != nil:
		return "shuffle"
	case g.All != nil:
		return "all"
	case g.None != nil:
		return "none"
	case g.Direct != nil:
		return "direct"
	case g.CustomObject != nil:
		return "custom_object"
	case g.CustomSerialized != nil:
		return "custom_serialized"
	case g.LocalOrShuffle != nil:
		return "local_or_shuffle"
	}
	return "fields"
}
