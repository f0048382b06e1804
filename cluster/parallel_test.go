// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"strconv"
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestManySupervisorsAreAllRead(t *testing.T) {
	t.Parallel()
	const count = 50
	s := startZK(t).connect()
	for i := range count {
		if err := s.SetSupervisor(t.Context(), strconv.Itoa(i), &storm.SupervisorInfo{Hostname: "host-" + strconv.Itoa(i)}); err != nil {
			t.Fatal(err)
		}
	}
	infos := must(s.Supervisors(t.Context()))(t)
	for i := range count {
		if info := infos[strconv.Itoa(i)]; info == nil || info.Hostname != "host-"+strconv.Itoa(i) {
			t.Errorf("supervisor %d is %v", i, info)
		}
	}
}
