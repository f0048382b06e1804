// SPDX-License-Identifier: Apache-2.0

// This file tests the record and the settings.

package statettl

import (
	"testing"
	"time"
)

func TestSettings(t *testing.T) {
	for _, value := range []any{int64(60), 60, 60.0, map[string]any{"count": int64(60), "other": int64(1)}} {
		if ttl, _, err := Settings(map[string]any{TTLKey: value}, "count"); ttl != time.Minute || err != nil {
			t.Errorf("%v: %v, %v", value, ttl, err)
		}
	}
	for _, value := range []any{"1h", int64(-1), 0.5, true, int64(MaxSeconds + 1), []any{1}, map[string]any{"count": "60"}} {
		if _, _, err := Settings(map[string]any{TTLKey: value}, "count"); err == nil {
			t.Errorf("%v is accepted", value)
		}
	}
}

func TestEntriesKeepTheirDeadlinesInAMergedState(t *testing.T) {
	records := []Record{{Phase: On, TTL: 60, Time: 5000, Wall: 1_000_000}, {Phase: On, TTL: 60, Time: 900_000, Wall: 1_020_000}}
	to, err := Merge(records)
	if err != nil {
		t.Fatal(err)
	}
	for _, from := range records {
		if _, keep := from.Carry(nil, Append([]byte("v"), from.Time), to); keep {
			t.Errorf("%+v: an expired entry is kept", from)
		}
		stored, _ := from.Carry(nil, Append([]byte("v"), from.Time+3000), to)
		value, expires, visible := to.Show(0, nil, stored, time.UnixMilli(from.Wall))
		if string(value) != "v" || !visible || expires.UnixMilli() != from.Wall+3000 {
			t.Errorf("%+v: %q, %v, %t", from, value, expires, visible)
		}
	}
	if _, err := Merge([]Record{records[0], {}}); err == nil {
		t.Error("states with and without deadlines are merged")
	}
}

func FuzzParse(f *testing.F) {
	f.Add(Record{Phase: Removing, TTL: 1, Time: 2, Wall: -3, Cursor: 4}.Bytes())
	f.Add([]byte{version})
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := Parse(data); err == nil && string(r.Bytes()[:recordSize-Size]) != string(data[:recordSize-Size]) {
			t.Errorf("%x is read as %+v", data, r)
		}
	})
}
