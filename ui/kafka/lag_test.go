// SPDX-License-Identifier: Apache-2.0

// This file tests confs that cannot be used, and brokers that lie, hang or are none. compat-tests/e2e/kafkalag asks a real one.

package kafka

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"encoding/pem"
	"io"
	"maps"
	"math/big"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/goleak"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

const secret = "hunter2"

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// listen runs talk for each connection, and gives the address.
func listen(t *testing.T, talk func(net.Conn)) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	t.Cleanup(func() {
		_ = l.Close()
		all.Wait()
	})
	all.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			all.Go(func() {
				talk(conn)
				_ = conn.Close()
			})
		}
	})
	return l.Addr().String()
}

func silent(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

// says answers the first call with these bytes, and no other.
func says(text string) func(net.Conn) {
	return func(conn net.Conn) {
		_, _ = conn.Read(make([]byte, 4096))
		_, _ = io.WriteString(conn, text)
		if tcp, ok := conn.(*net.TCPConn); ok {
			_ = tcp.CloseWrite()
		}
		silent(conn)
	}
}

// brokerWith is a broker of the topic t, which has committed 3 of 10. spoil changes its answers.
func brokerWith[T kmsg.Response](spoil func(T)) func(net.Conn) {
	return func(conn net.Conn) {
		at, _ := conn.LocalAddr().(*net.TCPAddr)
		for {
			var head struct {
				Size         int32
				Key, Version int16
				Call         uint32
			}
			if binary.Read(conn, binary.BigEndian, &head) != nil {
				return
			}
			_, _ = io.CopyN(io.Discard, conn, int64(head.Size-8))
			answer := answers(int32(at.Port))[kmsg.Key(head.Key)]
			if own, ok := answer.(T); ok {
				spoil(own)
			}
			answer.SetVersion(head.Version)
			body := binary.BigEndian.AppendUint32(nil, head.Call)
			if answer.IsFlexible() && head.Key != kmsg.ApiVersions.Int16() {
				body = append(body, 0) // no tags
			}
			body = answer.AppendTo(body)
			_, _ = conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...))
		}
	}
}

func answers(port int32) map[kmsg.Key]kmsg.Response {
	versions := &kmsg.ApiVersionsResponse{}
	all := map[kmsg.Key]kmsg.Response{
		kmsg.ApiVersions: versions, kmsg.SASLHandshake: &kmsg.SASLHandshakeResponse{}, kmsg.SASLAuthenticate: &kmsg.SASLAuthenticateResponse{},
		kmsg.FindCoordinator: &kmsg.FindCoordinatorResponse{Host: "127.0.0.1", Port: port},
		kmsg.Metadata: &kmsg.MetadataResponse{
			Brokers: []kmsg.MetadataResponseBroker{{Host: "127.0.0.1", Port: port}},
			Topics:  []kmsg.MetadataResponseTopic{{Topic: new("t"), Partitions: make([]kmsg.MetadataResponseTopicPartition, 1)}},
		},
		kmsg.OffsetFetch: &kmsg.OffsetFetchResponse{
			Topics: []kmsg.OffsetFetchResponseTopic{{Topic: "t", Partitions: []kmsg.OffsetFetchResponseTopicPartition{{Offset: 3}}}},
		},
		kmsg.ListOffsets: &kmsg.ListOffsetsResponse{
			Topics: []kmsg.ListOffsetsResponseTopic{{Topic: "t", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: 10}}}},
		},
	}
	for key := range all {
		versions.ApiKeys = append(versions.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: key.Request().MaxVersion()})
	}
	return all
}

func honest(conn net.Conn) { brokerWith(func(kmsg.Response) {})(conn) }

// topologyOf has n Kafka spouts "0", "1" ..., and two others.
func topologyOf(n int, seeds string, more properties) *storm.StormTopology {
	all, conf := properties{"topics": "t", "groupid": "g", "bootstrap.servers": seeds}, map[string]string{}
	maps.Copy(all, more)
	for key, value := range all {
		conf["config."+key] = value
	}
	text, _ := json.Marshal(conf)
	spouts := map[string]*storm.SpoutSpec{"bare": {}, "other": {Common: &storm.ComponentCommon{JSONConf: new(`{"config.topics": "t"}`)}}}
	for i := range n {
		spouts[strconv.Itoa(i)] = &storm.SpoutSpec{Common: &storm.ComponentCommon{JSONConf: new(string(text))}}
	}
	return &storm.StormTopology{Spouts: spouts}
}

func ask(t *testing.T, seeds string, more properties) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	text, err := json.Marshal(New(config.Conf{config.GustUiLagStores: []any{"/no/store"}}).Lags(ctx, topologyOf(1, seeds, more)))
	if err != nil || strings.Contains(string(text), secret) {
		t.Errorf("%s, %v", text, err)
	}
	return string(text)
}

func TestAnswerIsStormsWhenOneSeedOfThreeWorks(t *testing.T) {
	t.Parallel()
	got := ask(t, "127.0.0.1:1,"+listen(t, says("no"))+", PLAINTEXT://"+listen(t, honest), nil)
	want := `{"0":{"spoutId":"0","spoutType":"KAFKA","spoutLagResult":{"t":{"0":{"consumerCommittedOffset":3,"logHeadOffset":10,"lag":7}}}}}`
	if got != want {
		t.Errorf("got %s", got)
	}
}

func TestConfsThatCannotBeUsed(t *testing.T) {
	t.Parallel()
	seed := listen(t, func(net.Conn) { t.Error("a broker was asked") })
	huge := &rsa.PublicKey{N: new(big.Int).SetBit(big.NewInt(1), maxKeyBits, 1), E: 3}
	root, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, huge, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}
	for want, conf := range map[string]properties{
		"by a pattern":             {"topics": ""},
		"topic names":              {"topics": "a/" + secret},
		"group.id":                 {"groupid": strings.Repeat(secret, 99)},
		"HOST:PORT":                {"bootstrap.servers": "ann:" + secret + "@k:9092"},
		"servers is empty":         {"bootstrap.servers": " "},
		"none of PLAINTEXT":        {"security.protocol": secret},
		"Kerberos":                 {"security.protocol": "SASL_SSL"},
		"no username":              {"security.protocol": "sasl_plaintext", "sasl.mechanism": "PLAIN", "sasl.jaas.config": "M required password=" + secret},
		"truststore.location is n": {"security.protocol": "SSL", "ssl.truststore.location": "/etc/passwd"},
		"keystore.location is not": {"security.protocol": "SSL", "ssl.keystore.location": "/no/../no/store"},
		"no such file":             {"security.protocol": "SSL", "ssl.keystore.location": "/no/store", "ssl.keystore.password": secret},
		"no certificate in PEM":    {"security.protocol": "SSL", "ssl.truststore.certificates": secret},
		"more than 8192 bits":      {"security.protocol": "SSL", "ssl.truststore.certificates": string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: root}))},
		"not a matching, unencrypted PEM key pair": {"security.protocol": "SSL", "ssl.keystore.key": "-----BEGIN " + secret + "-----\n-----END " + secret + "-----\n"},
	} {
		if got := ask(t, seed, conf); !strings.Contains(got, `"errorInfo":"`+unable) || !strings.Contains(got, want) {
			t.Errorf("want %q, got %s", want, got)
		}
	}
}

func TestJAASOptions(t *testing.T) {
	t.Parallel()
	got := jaasOptions(`a.Module required` + "\n" + ` username = ann password="x=\"y\" ;\\" empty='' tokenauth=true;`)
	if diff := cmp.Diff(map[string]string{"username": "ann", "password": `x="y" ;\`, "empty": "", "tokenauth": "true"}, got); diff != "" {
		t.Error(diff)
	}
}

func TestHostileBrokers(t *testing.T) {
	t.Parallel()
	login := properties{"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "SCRAM-SHA-256", "sasl.jaas.config": "M required username=a password=" + secret}
	for name, c := range map[string]struct {
		talk func(net.Conn)
		conf properties
		want string
	}{
		"HangsUp":        {says(""), nil, "it closed the connection"},
		"WebServer":      {says("HTTP/1.1 400 " + secret), nil, "not Kafka's"},
		"TwoGiB":         {says("\x7f\xff\xff\xff\x00\x00\x00\x00"), nil, "not Kafka's"},
		"NegativeSize":   {says("\xff\xff\xff\xff\x00\x00\x00\x00"), nil, "not Kafka's"},
		"HalfAFrame":     {says("\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"), nil, "not Kafka's"},
		"EndlessList":    {says("\x00\x00\x00\x0a\x00\x00\x00\x00\x00\x00\x7f\xff\xff\xff"), nil, "not Kafka's"},
		"NoTLS":          {says("HTTP/1.1 400 " + secret), properties{"security.protocol": "SSL"}, "does not speak TLS"},
		"TooOld":         {brokerWith(func(r *kmsg.ApiVersionsResponse) { r.ApiKeys = nil }), nil, "Kafka 1.0 or newer"},
		"OddHost":        {brokerWith(func(r *kmsg.MetadataResponse) { r.Brokers[0].Host = "\x1b" + secret }), nil, "partition 0 of t has no leader"},
		"OtherTopic":     {brokerWith(func(r *kmsg.MetadataResponse) { r.Topics[0].Topic = new(secret) }), nil, `"spoutLagResult":{}`},
		"OddCoordinator": {brokerWith(func(r *kmsg.FindCoordinatorResponse) { r.NodeID, r.Host = 1, "/"+secret }), nil, "not Kafka's"},
		"Forbidden":      {brokerWith(func(r *kmsg.OffsetFetchResponse) { r.ErrorCode = kerr.GroupAuthorizationFailed.Code }), nil, "GROUP_AUTHORIZATION_FAILED"},
		"LeavesOut":      {brokerWith(func(r *kmsg.ListOffsetsResponse) { r.Topics[0].Topic = secret }), nil, "left out partition 0 of t"},
		"FalseProof":     {brokerWith(func(r *kmsg.SASLAuthenticateResponse) { r.SASLAuthBytes = []byte(secret + ",,") }), login, "does not prove"},
		"QuotesPassword": {brokerWith(func(r *kmsg.SASLAuthenticateResponse) {
			r.ErrorCode, r.ErrorMessage = kerr.SaslAuthenticationFailed.Code, new(secret)
		}), login, "SASL_AUTHENTICATION_FAILED"},
	} {
		if got := ask(t, listen(t, c.talk), c.conf); !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q, got %s", name, c.want, got)
		}
	}
}

func TestBrokersThatHangTakeOnlyTheirTurns(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	full := make(chan struct{})
	hangs := listen(t, func(conn net.Conn) {
		if calls.Add(1) == spoutsAtOnce {
			close(full)
		}
		silent(conn)
	})
	m, done := New(nil), make(chan map[string]*Lag)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	go func() { done <- m.Lags(ctx, topologyOf(maxSpouts+1, hangs, nil)) }()
	<-full
	if lag := m.Lags(ctx, topologyOf(1, listen(t, honest), nil))["0"]; lag.Error != "" {
		t.Errorf("another topology: %s", lag.Error)
	}
	cancel()
	text, _ := json.Marshal(<-done)
	for want, n := range map[string]int{"no answer in time": spoutsAtOnce, "timed out while querying the brokers of other spouts": maxSpouts - spoutsAtOnce, "only 64 spouts": 1} {
		if got := strings.Count(string(text), want); got != n {
			t.Errorf("%d spouts say %q, want %d", got, want, n)
		}
	}
}

// FuzzAnswers gives the bytes to each decoder of a broker's answers, and to that of a JAAS line.
func FuzzAnswers(f *testing.F) {
	for _, answer := range answers(1) {
		answer.SetVersion(4)
		f.Add(answer.AppendTo(nil))
	}
	f.Add([]byte(`M required a="\`))
	f.Fuzz(func(_ *testing.T, body []byte) {
		jaasOptions(string(body))
		for _, answer := range answers(1) {
			answer.SetVersion(4)
			if metadata, ok := answer.(*kmsg.MetadataResponse); answer.ReadFrom(body) == nil && ok {
				_, _ = partitionsOf(metadata, []string{"t"})
			}
		}
	})
}
