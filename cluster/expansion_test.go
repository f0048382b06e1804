// SPDX-License-Identifier: Apache-2.0

// This file tests the limits on what entries expand to: real ones fit, and bad ones take little memory and hide no others.

package cluster_test

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/klauspost/compress/zstd"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// unpadded compresses in each format as Storm does, without the padding that gust's writer may add.
func unpadded(t *testing.T, plain []byte) map[string][]byte {
	t.Helper()
	var zipped bytes.Buffer
	zipper := gzip.NewWriter(&zipped)
	_, err := zipper.Write(plain)
	testbed.Must(t, err, zipper.Close())
	encoder := must(zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedDefault), zstd.WithEncoderConcurrency(1)))(t)
	return map[string][]byte{"gzip": zipped.Bytes(), "Zstd": encoder.EncodeAll(plain, nil)}
}

func plainOf(t *testing.T, value thrift.TStruct) []byte {
	t.Helper()
	return must(cluster.Plain.Encode(t.Context(), value))(t)
}

func emptyLike(value thrift.TStruct) thrift.TStruct {
	empty, _ := reflect.TypeAssert[thrift.TStruct](reflect.New(reflect.TypeOf(value).Elem()))
	return empty
}

func TestTheLargestRealEntriesOpen(t *testing.T) {
	t.Parallel()
	supervisor := &storm.SupervisorInfo{Hostname: "node1"}
	for port := range int64(1 << 16) {
		supervisor.Meta = append(supervisor.Meta, port)
	}
	supervisor.UsedPorts = supervisor.Meta
	assignment := storm.NewAssignment()
	assignment.ExecutorNodePort = map[storm.ExecutorID]*storm.NodeInfo{}
	assignment.ExecutorStartTimeSecs = map[storm.ExecutorID]int64{}
	worker := &storm.NodeInfo{Node: "0b0c8a3e-5d0f-4c4e-9b1a-7f2d6e8c1a55-192.168.100.200-numa-0", Port: []int64{6700}}
	for task := range int64(50_000) {
		assignment.ExecutorNodePort[storm.ExecutorID{task, task}] = worker
		assignment.ExecutorStartTimeSecs[storm.ExecutorID{task, task}] = 1_800_000_000
	}
	base := &storm.StormBase{Name: "words", Status: storm.TopologyStatus_ACTIVE, ComponentExecutors: map[string]int32{}}
	for i := range 10_000 {
		base.ComponentExecutors[fmt.Sprintf("b-%d-parse-validate-enrich-aggregate-persist", i)] = 8
	}
	overflow := &storm.ErrorInfo{Error: strings.Repeat("\tat com.example.Parser.descend(Parser.java:42)\n", 10_000)}
	for _, value := range []thrift.TStruct{supervisor, assignment, base, overflow} {
		plain := plainOf(t, value)
		for format, packed := range unpadded(t, plain) {
			t.Logf("%T expands by %d from %s", value, len(plain)/len(packed), format)
			got := emptyLike(value)
			if err := cluster.Decode(t.Context(), packed, got); err != nil || len(plainOf(t, got)) < len(plain) {
				t.Errorf("%T of %d bytes in %d of %s is not read whole: %v", value, len(plain), len(packed), format, err)
			}
		}
	}
}

func TestEachKindOfEntryHasALimit(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", 500_000)
	for _, value := range []thrift.TStruct{
		&storm.SupervisorInfo{Hostname: long},
		&storm.NimbusSummary{Host: long},
		&storm.Assignment{MasterCodeDir: long},
		&storm.StormBase{Name: long},
		&storm.Credentials{Creds: map[string]string{"a": long}},
		&storm.LogConfig{NamedLoggerLevel: map[string]*storm.LogLevel{long: {}}},
		&storm.ProfileRequest{NodeInfo: &storm.NodeInfo{Node: long}},
		&storm.PrivateWorkerKey{UserName: long},
	} {
		for format, packed := range unpadded(t, plainOf(t, value)) {
			if err := cluster.Decode(t.Context(), packed, emptyLike(value)); !errors.Is(err, znode.ErrExpands) {
				t.Errorf("%T in %d bytes of %s gives %v", value, len(packed), format, err)
			}
		}
	}
}

func TestGustReadsTheRepetitiveEntriesThatItWrites(t *testing.T) {
	t.Parallel()
	want := &storm.Credentials{Creds: map[string]string{"a": strings.Repeat("x", 3_000_000)}}
	for _, format := range []cluster.Format{cluster.Gzip, cluster.Zstd} {
		var got storm.Credentials
		packed := must(format.Encode(t.Context(), want))(t)
		if err := cluster.Decode(t.Context(), packed, &got); err != nil || !got.Equals(want) {
			t.Errorf("format %d: they differ, or %v", format, err)
		}
	}
	other := must(gzip.NewReader(bytes.NewReader(must(cluster.Encode(t.Context(), want))(t))))(t)
	if !bytes.Equal(must(io.ReadAll(other))(t), plainOf(t, want)) {
		t.Error("another reader of gzip gets other bytes")
	}
	if _, err := cluster.Encode(t.Context(), &storm.StormBase{Name: strings.Repeat("x", 17<<20)}); !errors.Is(err, znode.ErrTooLarge) {
		t.Errorf("an entry that nobody could read gives %v", err)
	}
}

func TestExpandingEntriesHideNoOthers(t *testing.T) {
	t.Parallel()
	s := startZK(t).connect()
	ctx := t.Context()
	long := strings.Repeat("x", 1_000_000)
	testbed.Must(t,
		s.Nodes().Set(ctx, "/supervisors/bad", unpadded(t, plainOf(t, &storm.SupervisorInfo{Hostname: long}))["gzip"]),
		s.Nodes().Set(ctx, "/nimbuses/bad", unpadded(t, plainOf(t, &storm.NimbusSummary{Host: long}))["gzip"]),
		s.SetSupervisor(ctx, "good", &storm.SupervisorInfo{Hostname: "good"}),
		s.SetNimbus(ctx, &storm.NimbusSummary{Host: "good"}))
	if got := must(s.Supervisors(ctx))(t); len(got) != 1 || got["good"] == nil {
		t.Errorf("got %d supervisors, want only the good one", len(got))
	}
	if got := must(s.Nimbuses(ctx))(t); len(got) != 1 || got[0].Host != "good" {
		t.Errorf("got %d Nimbuses, want only the good one", len(got))
	}
}

func TestTheSumOfAListingIsBounded(t *testing.T) {
	t.Parallel()
	s := startZK(t).connect()
	ctx := t.Context()
	long := strings.Repeat("x", 1_000_000)
	fault := unpadded(t, plainOf(t, &storm.ErrorInfo{Error: long}))["gzip"]
	record := unpadded(t, []byte(`{"version":1,"value":"`+long+`"}`))["gzip"]
	for i := range 100 {
		testbed.Must(t, s.Nodes().Set(ctx, fmt.Sprint("/errors/t/c/e", i), fault), s.Nodes().Set(ctx, fmt.Sprint("/records/r", i), record))
	}
	testbed.Must(t, znode.SetJSON(ctx, s.Nodes(), "/records/z", "good"))

	size := 0
	for _, e := range must(s.Errors(ctx, "t", "c"))(t) {
		size += len(e.Error)
	}
	if size < 10*len(long) || size > 17<<20 {
		t.Errorf("the errors have %d bytes, want ten or more of them within 16 MiB", size)
	}
	size = 0
	good := false
	testbed.Must(t, znode.EachJSON(ctx, s.Nodes(), "/records", func(_, value string, _ int32) {
		size += len(value)
		good = good || value == "good"
	}))
	if size > znode.MaxPayload || !good {
		t.Errorf("the records have %d bytes, and the good one is among them: %t", size, good)
	}
}

func TestRecordsAreLimitedByWhatTheyDecodeTo(t *testing.T) {
	t.Parallel()
	pack := func(value string) []byte { return must(znode.Pack([]byte(`{"version":1,"value":` + value + `}`)))(t) }
	if _, err := znode.UnpackJSON[[]cluster.Event](pack("[" + strings.Repeat("{},", 1_000_000) + "{}]")); !errors.Is(err, znode.ErrExpands) {
		t.Errorf("a million empty structs give %v", err)
	}
	if _, err := znode.UnpackJSON[cluster.Place](pack(`{"host":"` + strings.Repeat("x", 2<<20) + `"}`)); !errors.Is(err, znode.ErrExpands) {
		t.Errorf("a record without lists of 2 MiB gives %v", err)
	}
	const place = `{"supervisor":"0b0c8a3e-5d0f-4c4e-9b1a-7f2d6e8c1a55","host":"node1","port":6700}`
	if _, err := znode.UnpackJSON[[]cluster.Place](pack("[" + strings.Repeat(place+",", 100_000) + place + "]")); err != nil {
		t.Errorf("a list of 100,000 slots gives %v", err)
	}
}
