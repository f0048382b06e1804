// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of the version of field state.

package engines

import (
	"maps"
	"testing"
	"time"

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
		code = withFieldStateVersion(code, nil, supervisors)
		if got := code.Conf[config.GustStateFieldsVersion]; got != want {
			t.Errorf("got version %v with %d supervisors, want %d", got, len(supervisors), want)
		}
		supervisors["old"] = &storm.SupervisorInfo{}
	}
}

func TestASupervisorThatJoinsLaterDoesNotGetFieldsThatItCannotRead(t *testing.T) {
	t.Parallel()
	supervisors := map[string]*storm.SupervisorInfo{"new": {}, "old": {}}
	cluster.SetFieldStateVersion(supervisors["new"], 3)
	cluster.SetFieldStateVersion(supervisors["old"], 2)
	m := model.New("")
	m.SetSupervisors(supervisors, time.Now())
	for version, want := range map[int64]map[string]bool{2: nil, 3: {"old": true}, 4: {"old": true, "new": true}} {
		running := &model.Topology{Code: &model.Code{Conf: config.Conf{config.GustStateFields: "auto", config.GustStateFieldsVersion: version}}}
		if got := m.WithOlderFieldState(running, nil); !maps.Equal(got, want) {
			t.Errorf("version %d excludes %v, want %v", version, got, want)
		}
		if got := withFieldStateVersion(running.Code, running, supervisors).Conf[config.GustStateFieldsVersion]; got != version {
			t.Errorf("an update of version %d gets version %v", version, got)
		}
	}
}
