// SPDX-License-Identifier: Apache-2.0

// This file builds the answer to a call that is refused before its handler runs.

package extension

import (
	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/storm"
)

// Refusal returns the result struct with which any call is answered whose handler returns err.
func Refusal(err error) thrift.TStruct {
	result := &reply{code: classify(err)}
	result.E = &storm.NotAliveException{Msg: messageOf(err)}
	return result
}
