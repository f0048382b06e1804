// SPDX-License-Identifier: Apache-2.0

package discovery

import (
	"cmp"
	"context"
	"encoding/binary"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/javaserial"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

func wantText(t *testing.T, r Report, parts ...string) {
	t.Helper()
	text := strings.Join(r.Lines(true), "\n")
	for _, part := range parts {
		if absent, negated := strings.CutPrefix(part, "!"); strings.Contains(text, absent) == negated {
			t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

func TestFieldsThatCannotBeKeptShareOneLine(t *testing.T) {
	lines := newReport(map[string]*Component{
		"fetch": {Fields: []Field{{Path: "dns", How: "compact map"}, {Path: "C.all", How: notCovered}}},
		"parse": {Fields: []Field{{Path: "a", How: refused}, {Path: "b", How: refused}}},
	}, config.Conf{}, &storm.StormTopology{}, false).Lines(false)
	for i, want := range []string{
		"fetch, field dns: lost in a crash; can be kept", "3 fields cannot be kept across a crash (1 of fetch, 2 of parse); --all-fields",
		"gust cannot tell which of this state is worth keeping",
	} {
		if !strings.HasPrefix(lines[i], want) {
			t.Errorf("line %d is %q, want %q", i, lines[i], want)
		}
	}
}

func TestTheReportNamesWhatTheKeptFieldsLack(t *testing.T) {
	report := func(named ...any) Report {
		return newReport(map[string]*Component{"min": {Fields: []Field{
			{Path: "lowest", How: "snapshot", Needs: []string{"initialized"}}, {Path: "initialized", How: "snapshot"}, {Path: "other", How: "snapshot"},
		}}}, config.Conf{config.GustStateFields: map[string]any{"min": named}}, withSpout("{}"), false)
	}
	wantText(t, report("lowest"), "min: a restore may be inexact without initialized, on which")
	wantText(t, report("lowest", "initialized"), "!inexact")
	wantText(t, report("other"), "!inexact")
}

func TestARefusalIsShownIfItKeepsOtherFieldsFromBeingKept(t *testing.T) {
	lines := newReport(map[string]*Component{
		"admit": {Fields: []Field{{Path: "quotas", How: refused, Reason: "it holds tools"}, {Path: "admitted", How: "snapshot"}}},
	}, config.Conf{}, &storm.StormTopology{}, false).Lines(false)
	if want := "admit, field quotas: lost in a crash; refused, because it holds tools"; lines[0] != want {
		t.Errorf("the first line is %q, want %q", lines[0], want)
	}
}

func TestReport(t *testing.T) {
	const all = `gust.state.fields: {"count":["service.totals","n"]}`
	for name, c := range map[string]struct {
		conf    string
		onStorm bool
		want    []string
	}{
		"nothing kept": {`{}`, false, []string{all, "gust.state.trident: true", "join: auto skips", "not covered, because it belongs to a spout"}},
		"auto":         {`{"gust.state.fields":"auto","gust.state.trident":true}`, false, []string{"n: kept", "seen: lost", "State: kept", "!gust.state"}},
		"auto for one": {`{"gust.state.fields":{"count":"auto"}}`, false, []string{"totals: kept as a compact map", "!gust.state.fields"}},
		"on Storm":     {`{"gust.state.fields":"auto","gust.state.trident":true}`, true, []string{all, "!: kept"}},
		"limited":      {`{"topology.max.spout.pending":50}`, true, []string{all, "gust.state.fields.max.waiting: 100000"}},
		"kept and limited": {`{"gust.state.fields":"auto","gust.state.trident":true,"topology.max.spout.pending":50,"gust.worker.java.fast":true}`, false, []string{
			"For a higher rate", "gust.state.fields.max.waiting: 100000",
		}},
		"not fast": {`{"topology.max.spout.pending":50}`, false, []string{"!max.waiting"}},
		"partly named": {`{"gust.state.fields":{"count":["service"],"join":["seen"]}}`, false, []string{
			`{"count":["service","n"],"join":["seen"]}`, "totals: kept as a snapshot", "seen: kept", "!auto skips",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			conf, err := config.ParseJSON([]byte(c.conf))
			if err != nil {
				t.Fatal(err)
			}
			wantText(t, newReport(map[string]*Component{
				"count": {Fields: []Field{{Path: "service.totals", How: "compact map"}, {Path: "n", How: "snapshot"}, {Path: "C.all", How: notCovered}}},
				"join":  {Fields: []Field{{Path: "pending", How: refused}, {Path: "seen", How: "snapshot"}}},
				"spout": {Fields: []Field{{Path: "offset", How: "snapshot"}}, spout: true},
				"b-0":   {Trident: &TridentState{}},
			}, conf, withSpout("{}"), c.onStorm), c.want...)
		})
	}
}

func TestABoltWhoseOnlyNamedFieldIsUnknownGetsAnEmptyList(t *testing.T) {
	conf := config.Conf{config.GustStateFields: map[string]any{"log": []any{"lines"}}}
	wantText(t, newReport(map[string]*Component{"log": {Unknown: map[string][]string{"lines": {}}}}, conf, withSpout("{}"), false), `{"log":[]}`, "!did you mean")
}

func withSpout(conf string) *storm.StormTopology {
	return &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"spout": {Common: &storm.ComponentCommon{JSONConf: &conf}}}}
}

func TestTheLimitOfASpoutGetsTheAdviceToLetTuplesWait(t *testing.T) {
	components := map[string]*Component{"count": {Fields: []Field{{Path: "n", How: "snapshot"}}}}
	wantText(t, newReport(components, config.Conf{}, withSpout(`{"topology.max.spout.pending":50}`), true), "gust.state.fields.max.waiting: 100000")
	wantText(t, newReport(components, config.Conf{}, withSpout("{}"), true), "!max.waiting")
}

func TestEmittedValuesNeedASnapshotIfAReceiverMayChangeThem(t *testing.T) {
	after := func(sender string) *storm.Bolt {
		return &storm.Bolt{BoltObject: &storm.ComponentObject{}, Common: &storm.ComponentCommon{
			Inputs: map[*storm.GlobalStreamId]*storm.Grouping{{ComponentId: sender}: nil},
		}}
	}
	topology := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"next": after("count"), "last": after("next"), "__acker": after("count")}}
	for input, want := range map[string]string{"reads": "as a tracked map", "forwards": "the bolt last may change", "": "the bolt next may change"} {
		components := map[string]*Component{
			"count": {Fields: []Field{{Path: "m", How: "tracked map", Emitted: true}}}, "next": {Input: input}, "last": {Input: "changes"},
		}
		judgeEmittedValues(components, topology)
		wantText(t, Report{Components: components}, want)
	}
}

func TestWrappedClass(t *testing.T) {
	const in = "org.apache.storm.topology."
	for want, bolt := range map[string]*storm.Bolt{
		"Shop$Count": boltOf(in+"CheckpointTupleForwarder", in+"BaseStatefulBoltExecutor", "java.util.HashMap", in+"BasicBoltExecutor", "Shop$Count"),
		"app.Window": boltOf(in+"WindowedBoltExecutor", "app.Window", in+"base.BaseWindowedBolt"),
		"":           boltOf("app.Plain", "app.Helper"),
	} {
		if got := WrappedClass(bolt); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// blobStore has one content for all keys.
type blobStore struct {
	content []byte
	refusal error
}

func (b *blobStore) download(_ context.Context, _, path string) error {
	return cmp.Or(b.refusal, os.WriteFile(path, b.content, 0o600))
}

func boltOf(classes ...string) *storm.Bolt {
	var data []byte
	for _, name := range classes {
		data = append(binary.BigEndian.AppendUint16(append(data, "sr"...), uint16(len(name))), name+"12345678\x02\x00\x00xp"...)
	}
	return &storm.Bolt{BoltObject: &storm.ComponentObject{SerializedJava: data}}
}

func TestDiscover(t *testing.T) {
	testbed.NeedJava(t)
	home := testbed.Need(t, testbed.Home)
	topology := &storm.StormTopology{Bolts: map[string]*storm.Bolt{
		"count":   boltOf("org.apache.storm.topology.BasicBoltExecutor", "org.apache.storm.testing.TestWordCounter"),
		"window":  boltOf("org.apache.storm.topology.WindowedBoltExecutor"),
		"absent":  boltOf("app.Absent"),
		"b-0":     boltOf(tridentPackage+"topology.TridentBoltExecutor", memoryMapState),
		"__acker": boltOf("org.apache.storm.daemon.Acker"),
	}}
	for name, c := range map[string]struct {
		store          blobStore
		home, javaHome string
		named          any
		want           []string
	}{
		"analysed": {store: blobStore{content: jars.Demo()}, want: []string{`{"count":["counts"]}`, "a windowed bolt", "app.Absent is missing"}},
		"misspelt": {store: blobStore{content: jars.Demo()}, named: map[string]any{"count": []any{"cuonts"}}, want: []string{
			`{"count":["counts"]}`, `field cuonts: named in the configuration, but the bolt has no such`, `did you mean "counts"?`,
		}},
		"no blob":    {store: blobStore{refusal: os.ErrNotExist}, want: []string{"does not exist"}},
		"no archive": {store: blobStore{content: []byte("text")}, want: []string{"ZipException"}},
		"no Java":    {javaHome: t.TempDir(), want: []string{"absent, count, window were not analysed: no Java"}},
		"no Storm":   {home: t.TempDir(), want: []string{"set STORM_HOME"}},
	} {
		t.Run(name, func(t *testing.T) {
			temporary := t.TempDir()
			t.Setenv("TMPDIR", temporary)
			t.Setenv("JAVA_HOME", cmp.Or(c.javaHome, os.Getenv("JAVA_HOME")))
			r := Discover(t.Context(), Input{
				Download: c.store.download, ID: "t-1", Conf: config.Conf{config.GustStateFields: c.named}, Topology: topology,
				Sources: config.Sources{StormHome: cmp.Or(c.home, home)},
			})
			wantText(t, r, append(c.want, "gust.state.trident: true", "!__acker")...)
			if left, err := os.ReadDir(temporary); len(left) > 0 || err != nil {
				t.Errorf("files left: %v, %v", left, err)
			}
		})
	}
}

func TestSerializedClasses(t *testing.T) {
	got := fieldstate.SerializedClasses(javaserial.PartialKeyGrouping([]string{"word"}))
	if slices.Index(got, "org.apache.storm.grouping.PartialKeyGrouping") != 0 || !slices.Contains(got, "org.apache.storm.tuple.Fields") {
		t.Errorf("classes: %q", got)
	}
}

func FuzzSerializedClasses(f *testing.F) {
	f.Add(javaserial.PartialKeyGrouping([]string{"word"}))
	f.Add(boltOf("two words", "line\n").BoltObject.SerializedJava)
	f.Add([]byte("r\x00\x01A12345678"))
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, name := range fieldstate.SerializedClasses(data) {
			if name == "" || strings.ContainsAny(name, " \r\n/") {
				t.Errorf("%q is taken for a class", name)
			}
		}
	})
}
