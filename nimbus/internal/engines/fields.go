// SPDX-License-Identifier: Apache-2.0

// The checks that a topology's Java workers can keep the fields and the Trident state that its conf asks for.

package engines

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/spelling"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// checkFieldState refuses a topology whose gust.state.fields or gust.state.trident could not be honoured. The names of the fields are
// checked by the worker, which alone loads the classes.
func (ch *Chooser) checkFieldState(conf config.Conf, topo *storm.StormTopology, supervisors map[string]*storm.SupervisorInfo) error {
	key, err := fieldStateKey(conf, topo)
	if key == "" || err != nil {
		return err
	}
	for _, id := range slices.Sorted(maps.Keys(supervisors)) {
		info := supervisors[id]
		if cluster.NoJava(info) {
			continue
		}
		release := ch.releaseOn(info, topology.StormVersion(conf, topo))
		switch java, keeps := cluster.FieldStateJava(info, release); {
		case !keeps:
			return fmt.Errorf("%s needs keyed state and a gust newer than 0.2.0 on every supervisor; upgrade the one on %s, or set %s: true there",
				key, info.Hostname, config.GustStateEnabled)
		case !fieldstate.WorksOn(release):
			return fmt.Errorf("%s needs Storm 2.2 or later, and the workers on %s would run Storm %s; submit with such a release and give "+
				"the supervisors its libraries (see gust storm-home), or remove the key", key, info.Hostname, release)
		case java != 0 && java < fieldstate.OldestJava:
			return fmt.Errorf("%s needs Java %d or later, and the workers on %s would run on Java %d; set JAVA_HOME or %s for that supervisor. "+
				"The JAR need not be compiled again", key, fieldstate.OldestJava, info.Hostname, java, config.GustWorkerJavaHomeMap)
		}
	}
	return nil
}

// releaseOn returns the version of Storm with which a supervisor would run the workers of a topology that asks for a version, which may be "".
func (ch *Chooser) releaseOn(info *storm.SupervisorInfo, asked string) string {
	wanted := cmp.Or(asked, ch.Conf.String(config.SupervisorWorkerDefaultVersion, ""), info.GetVersion())
	if version, reported := model.ReleaseOn(info, wanted); reported {
		return version
	}
	release, _ := stormversion.Choose(ch.Conf.Map(config.SupervisorWorkerVersionClasspathMap), info.GetVersion(), wanted)
	return release.Version
}

// CheckFieldKeys refuses settings of kept state that do not fit a topology's bolts, whatever the supervisors are.
func CheckFieldKeys(conf config.Conf, topo *storm.StormTopology) error {
	_, err := fieldStateKey(conf, topo)
	return err
}

// fieldStateKey checks both keys against the topology's bolts, and returns one that applies to any of them, or "".
func fieldStateKey(conf config.Conf, topo *storm.StormTopology) (key string, _ error) {
	settings, err := fieldstate.Parse(conf[config.GustStateFields])
	if err != nil {
		return "", fmt.Errorf("%s %w", config.GustStateFields, err)
	}
	bolts := slices.Sorted(maps.Keys(topo.Bolts))
	for _, id := range slices.Sorted(maps.Keys(settings.Components)) {
		switch bolt := topo.Bolts[id]; {
		case topo.Spouts[id] != nil:
			return "", fmt.Errorf("%s names the spout %q, but only the fields of bolts can be kept; remove it", config.GustStateFields, id)
		case bolt == nil:
			return "", fmt.Errorf("%s names the bolt %q, which the topology does not have%s", config.GustStateFields, id, spelling.Hint(id, bolts))
		case bolt.BoltObject.IsSetShell():
			return "", fmt.Errorf("%s names the bolt %q, which is not written in Java; remove it, and use keyed state in its code", config.GustStateFields, id)
		}
	}
	if err := refuseInComponents(topo, config.GustStateFields, config.GustStateTrident); err != nil {
		return "", err
	}
	for _, id := range bolts {
		bolt := topo.Bolts[id]
		if settings.Covers(id) && !bolt.BoltObject.IsSetShell() {
			key = config.GustStateFields
		} else if conf.Bool(config.GustStateTrident, false) && bytes.Contains(bolt.BoltObject.SerializedJava, []byte("org.apache.storm.trident.")) {
			key = config.GustStateTrident
		}
	}
	return key, nil
}
