// SPDX-License-Identifier: Apache-2.0

//go:build live

package conformtest_test

// This file follows changes in the shape of Debezium's from Kafka to PostgreSQL and to Parquet. Apache Avro writes them.

import (
	"encoding/json"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
	"github.com/gust-stream/gust/dataflow/files/parquet"
	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/avro"
	"github.com/gust-stream/gust/dataflow/postgres"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/pgtest"
)

type order struct {
	ID      int64         `avro:"id"      parquet:"id"`
	Price   *big.Rat      `avro:"price"   parquet:"price,decimal(2:10)"`
	Rate    *big.Rat      `avro:"rate"    parquet:"rate,decimal(9:30)"`
	Placed  time.Time     `avro:"placed"  parquet:"placed,timestamp(microsecond)"`
	Paid    *time.Time    `avro:"paid"    parquet:"paid,timestamp(microsecond)"`
	Due     time.Time     `avro:"due"     parquet:"due,date"`
	Transit time.Duration `avro:"transit" parquet:"transit"`
	Size    string        `avro:"größe"   parquet:"size"`
	Tags    []string      `avro:"tags"    parquet:"tags"`
}

type envelope struct {
	After *order `avro:"after"`
	Op    string `avro:"op"`
}

const ordersTable = `CREATE TABLE orders (id bigint PRIMARY KEY, price numeric(10, 2), rate numeric, placed timestamp, paid timestamptz, due date,
	transit interval, size text, tags text[])`

// Each row has the id, the two decimals, the times in microseconds, the date in days, the duration in nanoseconds, the text and the list.
const wantedOrders = `1 19.990000000 0.000000125 1774825200123456 1774828800000001 20542 3600000001000 groß [new eilig]
2 -0.010000000 12345678901234567890.000000000 -1 null -1 -1000 XL []
3 99999999.990000000 null 253402300799999999 null 2932896 0 😀 [a,"b"]`

// publish writes the changes in testdata to a topic, and returns the registry that has their schema.
func publish(t *testing.T, broker *kafkatest.Broker, topic string) kafka.Registry {
	t.Helper()
	var data struct {
		Schema  json.RawMessage
		Records []json.RawMessage
	}
	text, err := os.ReadFile("testdata/debezium.json")
	testbed.Must(t, err, json.Unmarshal(text, &data), broker.CreateTopic(t.Context(), topic, 1))
	answer := conformtest.Java(t).Ask(t, []conformtest.Request{{"do": "write_avro", "schema": string(data.Schema), "records": data.Records}})[0]
	if answer.Error != "" {
		t.Fatal(answer.Error)
	}
	for _, body := range answer.Values {
		testbed.Must(t, broker.Produce(t.Context(), topic, 0, fmt.Sprintf("\x00\x00\x00\x00\x01%s", body)))
	}
	registry := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/schemas/ids/1" || r.FormValue("subject") != topic+"-value" {
			http.Error(w, `{"error_code": 40403}`, http.StatusNotFound)
		} else if err := json.NewEncoder(w).Encode(map[string]string{"schema": string(data.Schema)}); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(registry.Close)
	return kafka.Registry{URL: registry.URL}
}

func TestDebeziumToPostgresAndParquet(t *testing.T) {
	kafkatest.Need(t)
	testbed.Need(t, pgtest.Programs)
	spark := conformtest.Spark(t)
	testbed.JVMs(t, 2)
	broker, err := kafkatest.Start(t.Context(), kafkatest.Options{Dir: t.TempDir(), Java: []string{"-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}})
	testbed.Must(t, err)
	t.Cleanup(broker.Close)
	database, err := pgtest.Start(t.Context())
	testbed.Must(t, err)
	t.Cleanup(database.Close)
	_, err = database.Query(t.Context(), ordersTable)
	testbed.Must(t, err)

	const topic = "shop-db.public.orders"
	dir := t.TempDir()
	df := jobtest.New("orders")
	source := kafka.Source(kafka.Brokers(broker.Plain), topic, avro.Format[envelope](publish(t, broker, topic)), kafka.Bounded())
	changes := dataflow.From(df, "changes", source, dataflow.Tasks(1))
	rejected := jobtest.Collect(dataflow.Rejected(changes), "rejected")
	orders := dataflow.Map(dataflow.Filter(changes, func(e envelope) bool { return e.Op != "d" }), func(e envelope) order { return *e.After })
	server := postgres.Server{URL: database.URL, Password: func() (string, error) { return pgtest.Password, nil }}
	dataflow.To(orders, "table", postgres.Upsert[order](server, "orders", "id"))
	dataflow.To(orders, "files", files.FileSink(dir, parquet.Format[order]()))
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if bad := rejected.Values(); bad != nil {
		t.Fatalf("%+v", bad)
	}

	rows, err := database.Query(t.Context(), `SELECT string_agg(concat_ws(' ', id, round(price, 9), coalesce(round(rate, 9)::text, 'null'),
		round(extract(epoch FROM placed::date) * 1e6 + extract(epoch FROM placed::time) * 1e6), coalesce(round(extract(epoch FROM paid) * 1e6)::text, 'null'),
		due - '1970-01-01', round(extract(epoch FROM transit) * 1e9), size, '[' || array_to_string(tags, ' ') || ']'), E'\n' ORDER BY id) FROM orders`)
	if err != nil || strings.TrimSpace(rows) != wantedOrders {
		t.Errorf("SQL reads\n%s\nwith the error %v", rows, err)
	}
	paths, err := filepath.Glob(dir + "/part-*.parquet")
	testbed.Must(t, err)
	answer := spark.Ask(t, []conformtest.Request{{"paths": paths}})[0]
	if rows := linesOf(answer.Values); rows != wantedOrders {
		t.Errorf("Spark reads\n%s\nwith the error %s", rows, answer.Error)
	}
}

func linesOf(rows []any) string {
	var lines []string
	for _, row := range rows {
		columns, _ := row.(map[string]any)
		var words []string
		for name := range strings.FieldsSeq("id price rate placed paid due transit size tags") {
			word := fmt.Sprint(columns[name])
			switch value := columns[name].(type) {
			case nil:
				word = "null"
			case conformtest.Ticks:
				word = strconv.FormatInt(value.Count, 10)
			case *big.Rat:
				word = value.FloatString(map[string]int{"price": 9, "rate": 9}[name])
			}
			words = append(words, word)
		}
		lines = append(lines, strings.Join(words, " "))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
