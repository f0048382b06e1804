// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of the version of field state.

package engines

import (
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestFieldStateHasTheVersionOfTheOldestSupervisorWithJava(t *testing.T) {
	t.Parallel()
	supervisors := map[string]*storm.SupervisorInfo{"new": {}, "without Java": {}}
	cluster.SetFieldStateVersion(supervisors["new"], 2)
	cluster.SetNoJava(supervisors["without Java"])
	code := &model.Code{Conf: config.Conf{config.GustStateFields: "auto"}}
	for _, want := range []int64{2, 1} {
		code = withFieldStateVersion(code, supervisors)
		if got := code.Conf[config.GustStateFieldsVersion]; got != want {
			t.Errorf("got version %v with %d supervisors, want %d", got, len(supervisors), want)
		}
		supervisors["old"] = &storm.SupervisorInfo{}
	}
}
