// SPDX-License-Identifier: Apache-2.0

//go:build live

package schemas_test

// This file tests the formats and the logins against a real broker, a real KDC, Apicurio's registry and Apache's Avro library.

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"reflect"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/sasl/scram"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/types/known/apipb"
	"google.golang.org/protobuf/types/known/typepb"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/avro"
	"github.com/gust-stream/gust/dataflow/kafka/kerberos"
	"github.com/gust-stream/gust/dataflow/kafka/oauth"
	"github.com/gust-stream/gust/dataflow/kafka/protobuf"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

type services struct {
	*kafkatest.Broker
	kdc *kdctest.KDC
	// registry leads through a proxy that asks for a password. It counts the requests in refused while down is set.
	registry kafka.Registry
	client   *sr.Client
	down     atomic.Bool
	refused  atomic.Int64
}

func TestAgainstRealServices(t *testing.T) {
	kafkatest.Need(t)
	testbed.JVMs(t, 2)
	s, dir := &services{kdc: kdctest.Start(t)}, t.TempDir()
	small := []string{"-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}
	direct := kafkatest.StartRegistry(t, "127.0.0.1")
	var err error
	s.Broker, err = kafkatest.Start(t.Context(), kafkatest.Options{Dir: dir, Java: append(small, "-Djava.security.krb5.conf="+s.kdc.Conf), Properties: []string{
		"sasl.enabled.mechanisms=SCRAM-SHA-256,GSSAPI,OAUTHBEARER", "sasl.kerberos.service.name=kafka",
		fmt.Sprintf("listener.name.sasl_ssl.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true "+
			`keyTab=%q principal="kafka/127.0.0.1";`, s.kdc.Keytab(t, "kafka/127.0.0.1")),
		"listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required " +
			`unsecuredLoginStringClaim_sub="broker" unsecuredValidatorRequiredScope="kafka";`,
	}})
	testbed.Must(t, err)
	t.Cleanup(s.Close)
	s.client, err = sr.NewClient(sr.URLs(direct.String()))
	testbed.Must(t, err)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); s.down.Load() || password != kafkatest.Password {
			s.refused.Add(1)
			http.NotFound(w, r)
		} else {
			httputil.NewSingleHostReverseProxy(direct).ServeHTTP(w, r)
		}
	}))
	t.Cleanup(proxy.Close)
	s.registry = kafka.Registry{URL: proxy.URL, User: "ann", Password: func() (string, error) { return kafkatest.Password, nil }}
	t.Run("logins", s.testLogins)
	t.Run("patterns", s.testPatterns)
	t.Run("Avro like Java", s.testAvroLikeJava)
	t.Run("other schemas", s.testOtherSchemas)
	t.Run("Protobuf", s.testProtobuf)
}

func (s *services) topic(t *testing.T, name string, values ...string) {
	t.Helper()
	testbed.Must(t, s.CreateTopic(t.Context(), name, 1))
	if values != nil {
		testbed.Must(t, s.Produce(t.Context(), name, 0, values...))
	}
}

// reading returns a job that collects the records of a source, and the reasons for which it rejects the others.
func reading[T any](source dataflow.Source[T]) (*dataflow.Dataflow, *jobtest.Collected[T], *jobtest.Collected[dataflow.BadRecord]) {
	df := jobtest.New("test")
	records := dataflow.From(df, "in", source, dataflow.Tasks(1))
	return df, jobtest.Collect(records, "out"), jobtest.Collect(dataflow.Rejected(records), "rejected")
}

func writeAll[T any](t *testing.T, sink dataflow.Sink[T], records ...T) error {
	t.Helper()
	df := jobtest.New("test")
	dataflow.To(dataflow.From(df, "in", dataflow.Slice(records), dataflow.Tasks(1)), "out", sink, dataflow.Tasks(1))
	return jobtest.Start(t, df, nil, false).Wait()
}

func (s *services) testLogins(t *testing.T) {
	var tokens atomic.Int64
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, secret, _ := r.BasicAuth(); secret != kafkatest.Password {
			http.Error(w, "invalid_client", http.StatusUnauthorized)
			return
		}
		tokens.Add(1)
		part := func(text string) string { return base64.RawURLEncoding.EncodeToString([]byte(text)) + "." }
		claims := fmt.Sprintf(`{"sub":"ann","scope":%q,"exp":%d}`, r.FormValue("scope"), time.Now().Add(time.Hour).Unix())
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":%q,"expires_in":3600}`, part(`{"alg":"none"}`)+part(claims))
	}))
	defer provider.Close()
	client := func(secret, scope string) kafka.Cluster {
		return kafka.Cluster{SASL: oauth.Mechanism(oauth.Client{
			TokenURL: provider.URL, ID: "ann", Secret: func() (string, error) { return secret, nil }, Scopes: []string{scope},
		})}
	}
	s.topic(t, "logins")
	for i, c := range []struct {
		cluster kafka.Cluster
		problem string
	}{
		{client(kafkatest.Password, "kafka"), ""},
		{kafka.Cluster{SASL: kerberos.Mechanism(kerberos.Client{Keytab: s.kdc.Keytab(t, "ann"), Config: s.kdc.Conf})}, ""},
		{kafka.Cluster{SASL: kerberos.Mechanism(kerberos.Client{TicketCache: s.kdc.Cache(t, "bob"), Config: s.kdc.Conf})}, ""},
		{kafka.Cluster{SASL: scram.Auth{User: kafkatest.User, Pass: kafkatest.Password}.AsSha256Mechanism()}, ""},
		{client("hunter2-wrong", "kafka"), "invalid_client"},
		{client(kafkatest.Password, "other"), "insufficient_scope"},
		{kafka.Cluster{SASL: kerberos.Mechanism(kerberos.Client{Keytab: s.kdc.Keytab(t, "ann"), Service: "none", Config: s.kdc.Conf})}, "none/127.0.0.1"},
		{kafka.Cluster{SASL: oauth.Mechanism(oauth.Client{})}, "TokenURL must"},
	} {
		c.cluster.Brokers, c.cluster.TLS, c.cluster.CAFile = s.SASL, true, s.Dir+"/trust.pem"
		sink := kafka.Sink(c.cluster, "logins", dataflow.Text())
		_, err := sink.Describe()
		if err == nil {
			err = writeAll(t, sink, "a")
		}
		if (err == nil) != (c.problem == "") || !strings.Contains(fmt.Sprint(err), c.problem) || strings.Contains(fmt.Sprint(err), "hunter2") {
			t.Errorf("login %d: got %v, want %q", i, err, c.problem)
		}
		if i == 0 && tokens.Load() != 1 {
			t.Errorf("the connections of one job took %d tokens", tokens.Load())
		}
	}
}

func (s *services) testPatterns(t *testing.T) {
	s.topic(t, "shop-1", "a")
	s.topic(t, "shop-1-old", "no")
	df, got, _ := reading(kafka.Source(kafka.Brokers(s.Plain), `/shop-\d{1,2}/`, dataflow.Text(), kafka.Discover(50*time.Millisecond)))
	job := jobtest.Start(t, df, nil, false)
	job.Await("the first topic", func() bool { return len(got.Values()) > 0 })
	s.topic(t, "shop-22", "b")
	job.Await("the new topic", func() bool { return len(got.Values()) > 1 })
	if job.Finish(); fmt.Sprint(got.Values()) != "[a b]" {
		t.Error(got.Values())
	}
	df, _, _ = reading(kafka.Source(kafka.Brokers(s.Plain), "/__.*/", dataflow.Text()))
	if err := jobtest.Start(t, df, nil, false).Wait(); !strings.Contains(fmt.Sprint(err), "no Kafka topic") {
		t.Error(err)
	}
}

type order struct {
	ID     int64           `avro:"id"`
	Name   string          `avro:"name"`
	Note   *string         `avro:"note"`
	Price  float64         `avro:"price"`
	Sizes  []int32         `avro:"sizes"`
	Labels map[string]bool `avro:"labels"`
	At     time.Time       `avro:"at"`
}

func (s *services) testAvroLikeJava(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var orders []order
	var lines []byte
	for n := range 500 {
		o := order{
			ID: random.Int64()>>random.IntN(64) - 5, Name: strings.Repeat("é😀\n", random.IntN(30)), Price: random.NormFloat64(),
			Sizes: []int32{random.Int32(), -1}[:1+n%2], Labels: map[string]bool{strconv.Itoa(n): n%2 == 0}, At: time.UnixMilli(random.Int64N(1<<42) - 1<<41).UTC(),
		}
		var note any
		if n%3 == 0 {
			o.Note, note = &o.Name, map[string]string{"string": o.Name}
		}
		line, err := json.Marshal(map[string]any{"id": o.ID, "name": o.Name, "note": note, "price": o.Price, "sizes": o.Sizes, "labels": o.Labels, "at": o.At.UnixMilli()})
		testbed.Must(t, err)
		orders, lines = append(orders, o), append(append(lines, line...), '\n')
	}
	s.topic(t, "orders")
	testbed.Must(t, writeAll(t, kafka.Sink(kafka.Brokers(s.Plain), "orders", avro.Format[order](s.registry)), orders...), os.WriteFile(s.Dir+"/orders", lines, 0o600))
	registered, err := s.client.SchemaByVersion(t.Context(), "orders-value", -1)
	testbed.Must(t, err)
	library := testbed.NeedPart(t, "build/connectors/java", "make oracles")
	out, err := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", library+"/*", "testdata/Records.java", registered.Schema.Schema, s.Dir+"/orders").Output()
	testbed.Must(t, err)
	records, err := s.ReadCommitted(t.Context(), "orders")
	testbed.Must(t, err)
	want := strings.Fields(string(out))
	if len(records) != len(orders) || len(want) != len(orders) {
		t.Fatalf("%d records, and %d from Java", len(records), len(want))
	}
	for i, r := range records {
		if got := hex.EncodeToString(r.Value); got != fmt.Sprintf("00%08x%s", registered.ID, want[i]) {
			t.Fatalf("%+v: got %s, and Java %s", orders[i], got, want[i])
		}
	}

	s.down.Store(true)
	df, got, rejected := reading(kafka.Source(kafka.Brokers(s.Plain), "orders", avro.Format[order](s.registry), kafka.Bounded()))
	job := jobtest.Start(t, df, nil, false)
	job.Await("a second request", func() bool { return s.refused.Load() >= 2 })
	s.down.Store(false)
	testbed.Must(t, job.Wait())
	if !reflect.DeepEqual(got.Values(), orders) || rejected.Values() != nil {
		t.Errorf("got %d records, and rejected %.1v", len(got.Values()), rejected.Values())
	}
	type incompatible struct{ Other int32 }
	if err := writeAll(t, kafka.Sink(kafka.Brokers(s.Plain), "orders", avro.Format[incompatible](s.registry))); !strings.Contains(fmt.Sprint(err), "refuses the schema") {
		t.Error(err)
	}
}

// record registers a schema, and returns a record with its ID.
func (s *services) record(t *testing.T, subject string, schema sr.Schema, body string) string {
	t.Helper()
	id, err := s.client.RegisterSchema(t.Context(), subject, schema, -1, -1)
	testbed.Must(t, err)
	header, _ := new(sr.ConfluentHeader).AppendEncode(nil, id, nil)
	return string(header) + body
}

func (s *services) testOtherSchemas(t *testing.T) {
	type user struct {
		Name string `avro:"name"`
		Age  *int64 `avro:"age"`
	}
	of := func(fields string) sr.Schema {
		return sr.Schema{Schema: `{"type":"record","name":"a.Person","fields":[` + fields + `]}`}
	}
	s.record(t, "mood", sr.Schema{Schema: `{"type":"enum","name":"a.Mood","symbols":["FINE"]}`}, "")
	newer := of(`{"name":"mood","type":"a.Mood"},{"name":"age","type":"int"},{"name":"name","type":"string"}`)
	newer.References = []sr.SchemaReference{{Name: "a.Mood", Subject: "mood", Version: 1}}
	older := s.record(t, "older", of(`{"name":"name","type":"string"}`), "\x06ann")
	s.topic(t, "users", older, s.record(t, "newer", newer, "\x00\x0e\x06bob"), "{}", "\x00\x00\x00\x77\x77", older+"x", older[:6],
		s.record(t, "cased", of(`{"name":"NAME","type":"string"}`), "\x00"), s.record(t, "lacking", of(`{"name":"x","type":"int"}`), "\x00"))
	df, got, rejected := reading(kafka.Source(kafka.Brokers(s.Plain), "users", avro.Format[user](s.registry), kafka.Bounded()))
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if !reflect.DeepEqual(got.Values(), []user{{"ann", nil}, {"bob", new(int64(7))}}) {
		t.Error(got.Values())
	}
	for i, want := range []string{"does not begin with", "does not know its schema 30583", "is longer", "short", "needs the tag", `no field "name"`} {
		if bad := rejected.Values(); i >= len(bad) || bad[i].Offset != int64(i+2) || !strings.Contains(bad[i].Reason, want) {
			t.Fatalf("want %q in %+v", want, bad)
		}
	}
	var u user
	resolved := avro.Format[user](s.registry, avro.Schema(of(`{"name":"name","type":"string"},{"name":"age","type":"long","default":18}`).Schema))
	if err := resolved.Decode([]byte(older), &u); err != nil || *u.Age != 18 {
		t.Error(u, err)
	}
}

func (s *services) testProtobuf(t *testing.T) {
	type message = protobuf.Message[*apipb.Mixin] // It is the third type in its file.
	text := sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; message Other { int32 n = 1; } message Mixin { string name = 1; }`}
	s.topic(t, "mixins", s.record(t, "text", text, "\x02\x02\x0a\x01a"), s.record(t, "text", text, "\x00\x08\x01"))
	testbed.Must(t, writeAll(t, kafka.Sink(kafka.Brokers(s.Plain), "mixins", protobuf.Format[*apipb.Mixin](s.registry)), message{Value: &apipb.Mixin{Name: "b"}}))
	records, err := s.ReadCommitted(t.Context(), "mixins")
	testbed.Must(t, err)
	if len(records) != 3 || !bytes.HasSuffix(records[2].Value, []byte("\x02\x04\x0a\x01b")) {
		t.Fatalf("%d records, the last of which is %q", len(records), records[len(records)-1].Value)
	}
	df, got, rejected := reading(kafka.Source(kafka.Brokers(s.Plain), "mixins", protobuf.Format[*apipb.Mixin](s.registry), kafka.Bounded()))
	testbed.Must(t, jobtest.Start(t, df, nil, false).Wait())
	if m, bad := got.Values(), rejected.Values(); len(m) != 2 || m[0].Value.GetName()+m[1].Value.GetName() != "ab" || !strings.Contains(bad[0].Reason, `"Other"`) {
		t.Errorf("got %v, and rejected %+v", m, bad)
	}
	if err := protobuf.Format[*typepb.Option](s.registry).Decode(records[2].Value, new(protobuf.Message[*typepb.Option])); err == nil {
		t.Error("a message of another type was accepted")
	}
}
