// SPDX-License-Identifier: Apache-2.0

// This file tells clients how full the server's disk is.

package server

import (
	"fmt"

	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// diskPath is not in the tree, but getData answers it, so that Nimbus needs no other connection or login. Package cluster reads it.
const diskPath = "/zookeeper/gust-disk"

// disk answers getData of diskPath.
func (q *query) disk() jute.Code {
	space, err := room.OfFileSystem(q.e.s.cfg.Dir)
	if err != nil {
		return jute.NoNode
	}
	data := fmt.Appendf(nil, `{"size":%d,"free":%d}`, space.Size, space.Free)
	q.answer = func(b []byte) []byte {
		return jute.AppendStat(jute.AppendBuffer(b, data), jute.Stat{DataLength: int32(len(data))})
	}
	return jute.OK
}
