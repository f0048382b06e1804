// SPDX-License-Identifier: Apache-2.0

// This file keeps the names that have moved to topology/scaleout.

package balance

import (
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology/scaleout"
)

// By has moved.
//
// Deprecated: Use [scaleout.By].
type By = scaleout.By

// ByRange has moved.
//
// Deprecated: Use [scaleout.ByRange].
const ByRange = scaleout.ByRange

// ByKeys has moved.
//
// Deprecated: Use [scaleout.ByKeys].
const ByKeys = scaleout.ByKeys

// Key has moved.
//
// Deprecated: Use [scaleout.Key].
type Key = scaleout.Key

// Measure has moved.
//
// Deprecated: Use [scaleout.Measure].
type Measure = scaleout.Measure

// Route has moved.
//
// Deprecated: Use [scaleout.Route].
type Route = scaleout.Route

// Routes has moved.
//
// Deprecated: Use [scaleout.Routes].
type Routes = scaleout.Routes

// Change has moved.
//
// Deprecated: Use [scaleout.Change].
type Change = scaleout.Change

// Trend has moved.
//
// Deprecated: Use [scaleout.Trend].
type Trend = scaleout.Trend

// Copy has moved.
//
// Deprecated: Use [scaleout.Request].
type Copy = scaleout.Request

// CopyCall has moved.
//
// Deprecated: Use [scaleout.Call].
func CopyCall() extension.Method[Copy, []Change] { return scaleout.Call() }
