// SPDX-License-Identifier: Apache-2.0

package fieldfit_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
)

// instances serializes a bolt twice with the same settings, and once with other settings and within an executor.
const instances = `package org.apache.storm.topology;
import java.io.*; import java.time.Duration; import java.util.*; import java.util.concurrent.TimeUnit;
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
	Bolt(int n) {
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
	changed := fieldfit.Settings{
		Overwritten: []string{"ranking.size"},
		Applied:     []string{"boxed", "period", "sized", "slots.count", "topic", "unit"},
	}
	kept := []string{"slots.byKey", "ranking", "remaining"}
	for name, want := range map[string]fieldfit.Settings{"same": {}, "other": changed, source: {}} {
		if got := fieldfit.ChangedSettings(read("first"), read(name), kept); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
