// SPDX-License-Identifier: Apache-2.0

// This file keeps the name that has moved to thrift/extension.

package jsoncall

import "github.com/gust-stream/gust/thrift/extension"

// Method has moved.
//
// Deprecated: Use [extension.Method].
type Method[Q, A any] = extension.Method[Q, A]
