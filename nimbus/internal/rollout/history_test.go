// SPDX-License-Identifier: Apache-2.0

// Tests of what a history keeps, and of the target of a rollback.

package rollout

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// historyAfter plays steps: "update", "scale", "fail", which fails the running version, "rollback", and "to=N".
func historyAfter(t *testing.T, steps string) *model.Versions {
	t.Helper()
	v := &model.Versions{Name: "words", List: []model.Version{{Origin: 1, Number: 1}}}
	for step := range strings.FieldsSeq(steps) {
		current := v.Current()
		current.Status = update.Replaced
		next := model.Version{Origin: current.Number + 1, Number: current.Number + 1, Kind: update.Updated}
		restore := func(kind update.Kind, target *model.Version) {
			next.Kind = kind
			next.Origin = target.Origin
			next.Restores = target.Number
		}
		switch step {
		case "update":
		case "scale":
			next.By = byAutoscaling
			next.Origin = current.Origin
		case "fail":
			current.Status = update.Failed
			restore(update.Reverted, &v.List[len(v.List)-2])
		default:
			var number int
			_, _ = fmt.Sscanf(step, "to=%d", &number) // a plain rollback has none
			target, err := rollbackTarget(v, number)
			if err != nil {
				t.Fatal(err)
			}
			restore(update.Restored, target)
		}
		v.List = trimmed(append(v.List, next))
	}
	return v
}

func TestRollbackSkipsWhatWasRolledBack(t *testing.T) {
	for steps, want := range map[string]int{
		"update":                             1,
		"update rollback":                    0,
		"update scale rollback":              0,
		"update fail":                        0,
		"update update rollback":             1,
		"update update fail":                 1,
		"update rollback to=2 update":        4,
		"update scale fail update":           4,
		"update rollback update rollback":    0,
		"update update fail update fail":     1,
		"update update update rollback to=4": 2,
	} {
		got := 0
		if x, err := rollbackTarget(historyAfter(t, steps), 0); err == nil {
			got = x.Number
		}
		if got != want {
			t.Errorf("after %s, a rollback returns to version %d instead of %d", steps, got, want)
		}
	}
}

func TestFailuresAndAutoscalingDisplaceNoGoodBuild(t *testing.T) {
	for _, repeated := range []string{"update fail ", "scale fail ", "scale "} {
		list := historyAfter(t, "update "+strings.Repeat(repeated, 20)).List
		if len(list) > maxVersions || countBuilds(list) > keptBuilds || list[0].Number != 1 || list[1].Number != 2 {
			t.Errorf("after many times %q, the history is %+v", repeated, list)
		}
	}
	if list := historyAfter(t, strings.Repeat("update ", 6)).List; len(list) != keptBuilds || list[0].Number != 3 {
		t.Errorf("after six updates, the history is %+v", list)
	}
}
