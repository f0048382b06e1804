// SPDX-License-Identifier: Apache-2.0

// This file tells a topology's workers that some of its keyed state is loading. The mark is a disabled debug option of a component that
// cannot exist, which Storm and earlier releases ignore.

package cluster

import (
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// loadingMark is also known to the Java class LoadLimit.
const loadingMark = "__gust_loading"

// WithLoading returns a base with or without the mark.
func WithLoading(base *storm.StormBase, loading bool) *storm.StormBase {
	next := *base
	next.ComponentDebug = map[string]*storm.DebugOptions{}
	maps.Copy(next.ComponentDebug, base.ComponentDebug)
	delete(next.ComponentDebug, loadingMark)
	if loading {
		next.ComponentDebug[loadingMark] = &storm.DebugOptions{Enable: new(false), Samplingpct: new(0.0)}
	}
	return &next
}

// IsLoading reports whether a base, which may be nil, has the mark.
func IsLoading(base *storm.StormBase) bool {
	return base != nil && base.ComponentDebug[loadingMark] != nil
}
