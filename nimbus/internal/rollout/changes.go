// SPDX-License-Identifier: Apache-2.0

// The check of a new JAR, and the description of what a version changes.

package rollout

import (
	"archive/zip"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

const (
	// maxChanges and maxChangeBytes bound the description, which is stored with the history.
	maxChanges     = 40
	maxChangeBytes = 200
	// namedFiles is how many files of a JAR one line names.
	namedFiles = 3
	// maxUnpacked is how many bytes of a JAR are checked, because a small archive can unpack to any size.
	maxUnpacked = 4 << 30
)

// compare refuses a submission whose JAR is damaged, and describes how it differs from t.
func (c *Controller) compare(ctx context.Context, t *model.Topology, s *model.Submission, renamed map[string]string) ([]string, error) {
	file, err := os.Open(s.Jar)
	if err != nil {
		return nil, err
	}
	files, err := readJar(ctx, file, true)
	if err != nil {
		return nil, fmt.Errorf("the new JAR is damaged: %w", err)
	}
	var before map[string]uint32
	if blob, err := c.Blobs.Open(model.JarKey(t.ID)); err == nil {
		before, _ = readJar(ctx, blob.File, false) // Without it, all files are new.
	}
	types := typeChanges(topology.StagesOf(t.Code.User), topology.StagesOf(s.State.Code.User), renamed)
	release, oldConf, newConf := releaseChange(t, s.State)
	changes := slices.Concat(release, types, fileChanges(before, files), shapeChanges(t, s.State), confChanges(oldConf, newConf))
	if more := len(changes) - maxChanges; more > 0 {
		changes = append(changes[:maxChanges], fmt.Sprintf("%d more changes", more))
	}
	for i, line := range changes {
		changes[i] = fmt.Sprintf("%.*s", maxChangeBytes, line)
	}
	return changes, nil
}

// readJar returns the checksum of each file in a JAR, and closes it. With verify, it compares them with the content.
func readJar(ctx context.Context, file *os.File, verify bool) (map[string]uint32, error) {
	defer func() { _ = file.Close() }() // only read
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	archive, err := zip.NewReader(file, info.Size())
	if err != nil {
		return nil, err
	}
	sums, room := map[string]uint32{}, int64(maxUnpacked)
	for _, entry := range archive.File {
		if strings.HasSuffix(entry.Name, "/") {
			continue
		}
		if sums[entry.Name] = entry.CRC32; !verify || room <= 0 || ctx.Err() != nil {
			continue
		}
		content, err := entry.Open()
		if err == nil {
			var n int64
			n, err = io.Copy(io.Discard, io.LimitReader(content, room))
			room, _ = room-n, content.Close()
		}
		if err != nil {
			return nil, fmt.Errorf("%.200s: %w", entry.Name, err)
		}
	}
	return sums, ctx.Err()
}

// fileChanges describes the differences between the files of two JARs.
func fileChanges(old, next map[string]uint32) (lines []string) {
	var changed, added, removed []string
	for name, sum := range next {
		if before, had := old[name]; !had {
			added = append(added, name)
		} else if before != sum {
			changed = append(changed, name)
		}
	}
	for name := range old {
		if _, has := next[name]; !has {
			removed = append(removed, name)
		}
	}
	for i, names := range [...][]string{changed, added, removed} {
		if len(names) == 0 {
			continue
		}
		slices.Sort(names)
		line := "files " + [...]string{"changed", "added", "removed"}[i] + ": " + strings.Join(names[:min(len(names), namedFiles)], ", ")
		if len(names) > namedFiles {
			line += fmt.Sprintf(" and %d more", len(names)-namedFiles)
		}
		lines = append(lines, line)
	}
	return lines
}

// typeChanges names the states of a dataflow that are converted, and the fields that they lose. A state that cannot be converted has been refused.
func typeChanges(old, next []topology.Stage, renamed map[string]string) (lines []string) {
	for _, was := range old {
		i := slices.IndexFunc(next, func(s topology.Stage) bool { return s.Name == cmp.Or(renamed[was.Name], was.Name) })
		if i < 0 || was.Replica > 0 || was.StateLabel == next[i].StateLabel {
			continue
		}
		lines = append(lines, "state converted to another type: "+next[i].Name)
		if fields, _ := statetype.CompareBuilds(was.StateTypes, next[i].StateTypes); len(fields) > 0 {
			lines = append(lines, fmt.Sprintf("fields deleted from the state of %s: %s", next[i].Name, strings.Join(fields, ", ")))
		}
	}
	return lines
}

// shapeChanges describes the differences in the workers and the components.
func shapeChanges(old, next *model.Topology) (lines []string) {
	differ := func(what string, a, b int32) {
		if a != b {
			lines = append(lines, fmt.Sprintf("%s: %d -> %d", what, a, b))
		}
	}
	differ("workers", old.Base.NumWorkers, next.Base.NumWorkers)
	before, after := model.ComponentSizes(old), model.ComponentSizes(next)
	both := maps.Clone(before)
	maps.Copy(both, after)
	for _, id := range slices.Sorted(maps.Keys(both)) {
		switch a, b := before[id], after[id]; {
		case a == nil:
			lines = append(lines, "component added: "+id)
		case b == nil:
			lines = append(lines, "component removed: "+id)
		default:
			differ("tasks of "+id, a.Tasks, b.Tasks)
			differ("executors of "+id, a.Executors, b.Executors)
			if !reflect.DeepEqual(definitionOf(old.Code.User, id), definitionOf(next.Code.User, id)) {
				lines = append(lines, "component changed: "+id)
			}
		}
	}
	return lines
}

// definitionOf returns a component's object, streams and inputs in a form that can be compared. It returns nil for the system's components.
func definitionOf(user *storm.StormTopology, id string) []any {
	var object *storm.ComponentObject
	var common *storm.ComponentCommon
	if spout := user.Spouts[id]; spout != nil {
		object, common = spout.SpoutObject, spout.Common
	} else if bolt := user.Bolts[id]; bolt != nil {
		object, common = bolt.BoltObject, bolt.Common
	}
	if common == nil {
		return nil
	}
	inputs, streams := map[storm.GlobalStreamId]*storm.Grouping{}, map[string]*storm.StreamInfo{}
	for stream, grouping := range common.Inputs {
		inputs[*stream] = grouping
	}
	maps.Copy(streams, common.Streams)
	own, _ := config.ParseJSON([]byte(common.GetJSONConf())) // it may have none
	delete(own, config.TopologyTasks)
	return []any{object, inputs, streams, config.Merge(own, nil)}
}

// releaseChange describes a change of the release of Storm. It also returns both confs, without the keys that differ only because the two
// releases have other defaults.
func releaseChange(old, next *model.Topology) (lines []string, oldConf, newConf config.Conf) {
	from := old.StormVersion()
	to := next.StormVersion()
	if from == "" || to == "" || from == to {
		return nil, old.Code.Conf, next.Code.Conf
	}
	oldConf = maps.Clone(old.Code.Conf)
	newConf = maps.Clone(next.Code.Conf)
	isChosen := func(conf config.Conf, key string) bool {
		return conf.Has(key) && !config.IsBuiltinDefault(key, conf[key])
	}
	for key := range config.Merge(oldConf, newConf) {
		if !isChosen(oldConf, key) && !isChosen(newConf, key) {
			delete(oldConf, key)
			delete(newConf, key)
		}
	}
	return []string{fmt.Sprintf("Storm: %s -> %s", from, to)}, oldConf, newConf
}

// confChanges describes the differences in the conf, without secrets and without the keys that Nimbus and clients set for each submit.
func confChanges(old, next config.Conf) (lines []string) {
	unmentioned := []string{
		config.GustWindowBacklog, config.GustStormVersion, config.SupervisorWorkerVersionClasspathMap, config.GustWorkerJavaHomeMap,
		config.StormId, config.TopologyWorkers, config.StormZookeeperTopologyAuthPayload, config.GustStateWarnings, config.GustStateDrop,
		config.GustStateFieldsStored, config.GustTopologyUpdate, config.GustUpdateClient, config.GustUpdateRemoved, config.GustUpdateRenamed,
		config.GustStateFieldsVersion, config.GustGatewayDetours, config.GustTopologySiteConfReplaced, config.GustKafkaPositionContinued,
		config.GustKafkaPositionPrompt, config.GustUpdateAccepted,
	}
	text := func(conf config.Conf, key string) string {
		if _, set := conf[key]; !set {
			return "unset"
		}
		object, _ := config.Conf{"": config.Redact(config.Conf{key: conf[key]})[key]}.JSON() // it has been stored as JSON
		return strings.TrimSuffix(strings.TrimPrefix(string(object), `{"":`), "}")
	}
	for _, key := range confchange.Between(old, next) {
		if !slices.Contains(unmentioned, key) {
			lines = append(lines, fmt.Sprintf("%s: %.80s -> %.80s", key, text(old, key), text(next, key)))
		}
	}
	return lines
}
