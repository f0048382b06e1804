// SPDX-License-Identifier: Apache-2.0

package basis

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// instances serializes a bolt twice with the same settings, and once with other settings and within an executor.
const instances = `package org.apache.storm.topology;
import java.io.*; import java.text.SimpleDateFormat; import java.time.Duration; import java.util.*; import java.util.concurrent.TimeUnit;
class Instances {
	public static void main(String[] args) throws IOException {
		for (String name : List.of("first", "same", "other")) {
			try (var out = new ObjectOutputStream(new FileOutputStream(new File(args[0], name)))) {
				out.writeObject(name.equals("other") ? new BasicBoltExecutor(new Bolt(10)) : new Bolt(3));
			}
		}
	}
}
class BasicBoltExecutor implements Serializable { Bolt bolt; BasicBoltExecutor(Bolt b) { bolt = b; } }
class Slots implements Serializable { int count; Map<String, long[]> byKey = new HashMap<>(); Bolt owner; }
class Ranking implements Serializable { int size; List<String> items = new ArrayList<>(); }
class Base implements Serializable { String topic; }
class Bolt extends Base {
	Slots slots = new Slots(); Ranking ranking = new Ranking(); Random random = new Random(); UUID id = UUID.randomUUID();
	long remaining; Long boxed; Duration period; TimeUnit unit; int[] sized; double unset = Double.NaN; int constant = 7;
	List<Integer> bounds; Set<TimeUnit> units = new HashSet<>(List.of(TimeUnit.values())); double[] edges; SimpleDateFormat format, fixedFormat;
	String dbPassword;
	Bolt(int n) {
		bounds = List.of(1, n); edges = new double[] {0, n}; format = new SimpleDateFormat("H".repeat(n)); fixedFormat = new SimpleDateFormat("yy");
		dbPassword = "p" + n;
		slots.count = n; slots.owner = this; ranking.size = n; topic = "t" + n; remaining = n; boxed = (long) n;
		period = Duration.ofSeconds(n); unit = n > 3 ? TimeUnit.DAYS : TimeUnit.HOURS; sized = new int[n];
	}
}`

func TestChangedSettings(t *testing.T) {
	testbed.Long(t)
	testbed.NeedProgram(t, "javac", "a JDK")
	dir := t.TempDir()
	const source = "org/apache/storm/topology/Instances.java"
	file := filepath.Join(dir, source)
	testbed.Must(t, os.MkdirAll(filepath.Dir(file), 0o700))
	testbed.Must(t, os.WriteFile(file, []byte(instances), 0o600))
	if out, err := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", file, dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	of := func(name string) Basis { return Basis{Fields: []string{"auto"}, Settings: settingsOf(read(name), nil)} }
	changed := []string{"bounds", "boxed", "edges", "format", "period", "ranking.size", "remaining", "sized", "slots.count", "topic", "unit"}
	for name, want := range map[string][]string{"same": nil, "other": changed, source: nil} {
		var got []string
		for _, change := range of("first").ChangedSettings(of(name)) {
			got = append(got, change.Setting)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestAKeyThatIsAddedOrRemovedIsAChange(t *testing.T) {
	t.Parallel()
	of := func(conf config.Conf) Basis {
		return *Parse(Basis{Fields: []string{"auto"}, Settings: settingsOf(nil, conf)}.Text())
	}
	before := of(config.Conf{"my.old": true, "my.periods": int64(3), "my.password": "a", config.TopologyWorkers: int64(1)})
	after := of(config.Conf{"my.new": int64(1), "my.periods": int64(10), "my.password": "b", config.TopologyWorkers: int64(2)})
	want := []Change{{"conf:my.new", "unset", "1"}, {"conf:my.old", "true", "unset"}, {"conf:my.periods", "3", "10"}}
	if diff := cmp.Diff(want, before.ChangedSettings(after)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
