// SPDX-License-Identifier: Apache-2.0

//go:build live

package redis

// This file tests the sink against redis-server.

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	redigo "github.com/gomodule/redigo/redis"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/avro"
	"github.com/gust-stream/gust/internal/testbed"
)

const password = "hunter2-hunter2"

// start returns a server, and a connection to its database.
func start(t *testing.T) (Server, redigo.Conn) {
	t.Helper()
	testbed.NeedProgram(t, "redis-server", "make storm-redis")
	address, dir := testbed.Addr(t), t.TempDir()
	host, port, err := net.SplitHostPort(address)
	testbed.Must(t, err)
	process, err := testbed.Start(testbed.Command{
		Name: "redis-server", Dir: dir, Log: filepath.Join(dir, "log"),
		Argv: []string{"redis-server", "--bind", host, "--port", port, "--save", "", "--requirepass", password},
	})
	testbed.Must(t, err)
	t.Cleanup(process.Kill)
	var conn redigo.Conn
	testbed.Must(t, testbed.Await(t.Context(), "Redis", 10*time.Millisecond, func() (bool, error) {
		conn, err = redigo.Dial("tcp", address, redigo.DialPassword(password), redigo.DialDatabase(3))
		return err == nil, process.Ended()
	}))
	t.Cleanup(func() { testbed.Must(t, conn.Close()) })
	return Server{Address: address, Database: 3, Password: func() (string, error) { return password, nil }}, conn
}

func expect(t *testing.T, conn redigo.Conn, want, command string, args ...any) {
	t.Helper()
	reply, err := conn.Do(command, args...)
	if text, ok := reply.([]byte); ok {
		reply = string(text)
	}
	if err != nil || fmt.Sprint(reply) != want {
		t.Errorf("%s %v: got %v and %v, want %s", command, args, reply, err, want)
	}
}

func TestTwoReplicasWriteEachResultOnce(t *testing.T) {
	type count = dataflow.Result[int64, int64]
	server, conn := start(t)
	var jobs []*jobtest.Job
	for range 2 {
		df := jobtest.New("counts")
		df.Replicas = 2
		source := dataflow.Generate(1, 30_000, func(_ int, first int64, values, times []int64) {
			for i := range values {
				values[i], times[i] = first+int64(i), first+int64(i)
			}
		})
		keyed := dataflow.KeyBy(dataflow.From(df, "in", source, dataflow.OutOfOrderness(0)), func(n int64) int64 { return n % 100 })
		counts := dataflow.Aggregate(keyed, "count", dataflow.Tumbling(time.Second), dataflow.Count[int64]())
		dataflow.To(counts, "out", Sink(server, "c", count.ID, dataflow.JSON[count](), AppendTo("feed")))
		jobs = append(jobs, jobtest.Start(t, df, nil, false))
	}
	testbed.Must(t, jobs[0].Wait(), jobs[1].Wait())
	expect(t, conn, "3000", "XLEN", "feed")
	expect(t, conn, "3001", "DBSIZE")
	if value, err := redigo.String(conn.Do("GET", "c:count/1000-2000/7")); err != nil || !strings.Contains(value, `"value":10}`) {
		t.Errorf("got %s and %v", value, err)
	}
}

func TestWriter(t *testing.T) {
	server, conn := start(t)
	sink := func(server Server) dataflow.Sink[string] {
		return Sink(server, "p", func(s string) string { return s[:1] }, dataflow.Text(), AppendTo("feed"), Expire(time.Hour))
	}
	w, err := sink(server).Open(t.Context(), dataflow.Task{}, nil)
	testbed.Must(t, err)
	defer func() { testbed.Must(t, w.Close()) }()

	// A result that cannot be added to the stream must not count as written.
	expect(t, conn, "OK", "SET", "feed", "no stream")
	testbed.Must(t, w.Write([]string{"a1", "a2"}, nil))
	if w.Flush() == nil {
		t.Error("the stream's wrong type was not reported")
	}
	expect(t, conn, "1", "DEL", "feed", "p:a")

	// The writer survives the loss of its connection and of its script.
	expect(t, conn, "1", "CLIENT", "KILL", "TYPE", "normal")
	expect(t, conn, "OK", "SCRIPT", "FLUSH")
	testbed.Must(t, w.Write([]string{"b\r\n')"}, nil), w.Flush())
	expect(t, conn, "a1", "GET", "p:a")
	expect(t, conn, "b\r\n')", "GET", "p:b")
	expect(t, conn, "2", "XLEN", "feed")
	if ttl, err := redigo.Int(conn.Do("TTL", "p:a")); err != nil || ttl <= 0 || ttl > 3600 {
		t.Errorf("the key expires in %d s: %v", ttl, err)
	}

	server.Password = func() (string, error) { return "hunter2-wrong", nil }
	if _, err := sink(server).Open(t.Context(), dataflow.Task{}, nil); err == nil || !strings.Contains(err.Error(), "WRONGPASS") || strings.Contains(err.Error(), "hunter2") {
		t.Errorf("a wrong password gave %v", err)
	}
}

func TestAvroHasTheDateOfACalendarWindow(t *testing.T) {
	server, conn := start(t)
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"id":7}`) }))
	defer registry.Close()
	type row struct {
		Day time.Time `avro:"day,date"`
	}
	begins := time.Date(1970, 1, 2, 23, 0, 0, 0, time.UTC)
	calendar := &gotype.Calendar{Zone: time.FixedZone("east", 3600), IsBound: func(millis int64) bool { return millis == begins.UnixMilli() }}
	format := avro.Format[row](kafka.Registry{URL: registry.URL}, avro.Subject("days"))
	sink := Sink(server, "days", func(row) string { return "a" }, format)
	w, err := sink.Open(gotype.WithCalendars(t.Context(), gotype.Calendars{calendar}), dataflow.Task{}, nil)
	testbed.Must(t, err)
	testbed.Must(t, w.Write([]row{{begins}}, nil), w.Flush(), w.Close())
	expect(t, conn, "\x00\x00\x00\x00\x07\x04", "GET", "days:a") // Avro writes day 2 as 4.
}
