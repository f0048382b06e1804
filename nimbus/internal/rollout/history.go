// SPDX-License-Identifier: Apache-2.0

// Which versions a history keeps, and to which of them a rollback returns.

package rollout

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
)

const (
	// keptBuilds is how many distinct builds a history has, including the one that runs. Rollbacks and autoscaling only copy a build.
	keptBuilds = 5
	// maxVersions bounds a history with such copies, each of which has its own blobs.
	maxVersions = 10
)

// trimmed shortens a history to its limits. What nobody would return to goes first, and then the oldest.
func trimmed(list []model.Version) []model.Version {
	for len(list) > maxVersions || countBuilds(list) > keptBuilds {
		from, to := dispensable(list)
		list = slices.Delete(list, from, to)
	}
	return list
}

func countBuilds(list []model.Version) int {
	origins := map[int]bool{}
	for i := range list {
		origins[list[i].Origin] = true
	}
	return len(origins)
}

// dispensable returns the range of versions to forget next. Only versions that together rename nothing may leave the middle of a history,
// because restoreNames retraces the renames. The last two versions always stay.
func dispensable(list []model.Version) (from, to int) {
	for i := 1; i+3 < len(list); i++ {
		if list[i].Status == update.Failed && list[i+1].Kind == update.Reverted {
			return i, i + 2
		}
	}
	for i := 1; i+2 < len(list) && len(list) > maxVersions; i++ {
		if list[i].By == byAutoscaling && list[i].Status != update.Failed && list[i+1].Origin == list[i].Origin && list[i+1].Restores == 0 {
			return i, i + 1
		}
	}
	return 0, 1
}

// rollbackTarget returns the version with a number. For 0, it returns the newest earlier one that has another build, and has neither failed
// nor been rolled back.
func rollbackTarget(v *model.Versions, number int) (*model.Version, error) {
	current := v.Current()
	rejected := map[int]bool{current.Origin: true}
	for i := len(v.List) - 2; i >= 0; i-- {
		x := &v.List[i]
		if next := &v.List[i+1]; next.Restores > 0 && next.Origin != x.Origin {
			rejected[x.Origin] = true
		}
		if x.Number == number || number == 0 && x.Status != update.Failed && !rejected[x.Origin] {
			return x, nil
		}
	}
	switch number {
	case 0:
		return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s has no earlier version that differs from the running one and "+
			"has not failed or been rolled back; to return to such a version, add --to with its number from gust history %[1]s", v.Name))
	case current.Number:
		return nil, extension.WithCode(extension.Invalid, fmt.Errorf("version %d of topology %s is the one that runs", number, v.Name))
	}
	kept := make([]int, len(v.List))
	for i := range v.List {
		kept[i] = v.List[i].Number
	}
	return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s has no version %d; Nimbus keeps the versions %v", v.Name, number, kept))
}
