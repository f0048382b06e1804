// SPDX-License-Identifier: Apache-2.0

package kafkatest

// This file configures, starts and ends a broker.

import (
	"cmp"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/internal/testbed"
)

// User can log in with Password by PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512. Password also protects the file key.p12.
const (
	User     = "ann"
	Password = "hunter2-hunter2"
)

// Options configures a broker. Only Dir is required.
type Options struct {
	// Dir receives the broker's data and log, and these files: trust.pem has the certificate of the broker, which is also the only one that
	// it accepts from clients; key.pem and key.p12 have that certificate with its key.
	Dir string
	// Host is the IP address to listen on. The default is 127.0.0.1.
	Host string
	// Java has the options of the JVM. The default is a small heap and a quick start.
	Java []string
	// Properties has further lines for the broker's configuration.
	Properties []string
	// Jars is the result of [Jars], which is the default, or of [OlderJars].
	Jars string
}

// Broker is a cluster of one broker, or the result of [StartCluster].
type Broker struct {
	// Process is replaced by Restart.
	*testbed.Process

	// Plain, SASL and TLS are the addresses of the listeners PLAINTEXT, SASL_SSL and SSL. The last requires a client's certificate.
	Plain, SASL, TLS string
	// Dir is Options.Dir, and Jars is the directory that "make kafka" fills.
	Dir, Jars string
	// Client is connected to Plain. It produces to the partition that a record names.
	Client *kgo.Client

	// Nodes has the brokers of a cluster, whose IDs count from 1.
	Nodes []*Broker

	command testbed.Command
	// link is set for a cluster, and unlink closes it.
	link   *kafkaclient.Link
	unlink func()
}

// Start starts a broker that ends with this process at the latest, and waits until it answers.
func Start(ctx context.Context, o Options) (*Broker, error) {
	ports, err := testbed.Ports(portsPerBroker)
	if err != nil {
		return nil, err
	}
	return start(ctx, o, ports)
}

// portsPerBroker counts a broker's listeners, of which the controller's is the last.
const portsPerBroker = 4

func start(ctx context.Context, o Options, ports []int) (_ *Broker, err error) {
	jars := o.Jars
	if jars == "" {
		if jars, err = Jars(); err != nil {
			return nil, err
		}
	}
	host := cmp.Or(o.Host, "127.0.0.1")
	at := func(i int) string { return fmt.Sprint(host, ":", ports[i]) }
	b := &Broker{Plain: at(0), SASL: at(1), TLS: at(2), Dir: o.Dir, Jars: jars}
	conf := filepath.Join(o.Dir, "kafka.properties")
	properties := strings.Join(append(b.properties(at(3)), o.Properties...), "\n")
	if err := errors.Join(os.MkdirAll(o.Dir, 0o700), writeKeys(o.Dir, host), os.WriteFile(conf, []byte(properties), 0o600)); err != nil {
		return nil, fmt.Errorf("configure Kafka: %w", err)
	}
	if o.Java == nil {
		o.Java = []string{"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"}
	}
	java := func(args ...string) []string {
		return append(append(append([]string{"java"}, o.Java...), "-cp", jars+"/broker/*"), args...)
	}
	const scram = "SCRAM-SHA-%d=[name=" + User + ",password=" + Password + "]"
	format := java("kafka.tools.StorageTool", "format", "-t", "Z3VzdC1sYWctdGVzdC0wMQ", "-c", conf,
		"--add-scram", fmt.Sprintf(scram, 256), "--add-scram", fmt.Sprintf(scram, 512))
	if text, err := exec.CommandContext(ctx, format[0], format[1:]...).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("format Kafka's storage: %w\n%s", err, text)
	}
	b.command = testbed.Command{Name: "Kafka", Log: filepath.Join(o.Dir, "kafka.log"), Argv: java("kafka.Kafka", conf)}
	if b.Client, err = b.newClient(); err != nil {
		return nil, err
	}
	if err := b.Restart(ctx); err != nil {
		b.Close()
		return nil, err
	}
	return b, nil
}

func (b *Broker) newClient() (*kgo.Client, error) {
	if b.link != nil {
		return b.link.NewClient(kgo.RecordPartitioner(kgo.ManualPartitioner()))
	}
	return kgo.NewClient(kgo.SeedBrokers(b.Plain), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(100*time.Millisecond))
}

// Restart kills the broker if it is running, starts it on the same data and ports, and waits until it answers.
func (b *Broker) Restart(ctx context.Context) error {
	if b.Process != nil {
		b.Kill()
	}
	process, err := testbed.Start(b.command)
	if err != nil {
		return err
	}
	b.Process = process
	return testbed.Await(ctx, "Kafka", 100*time.Millisecond, func() (bool, error) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, b.Client)
		return err == nil && len(response.Brokers) > 0, b.Ended()
	})
}

// Close kills the broker.
func (b *Broker) Close() {
	if b.Client.Close(); b.link != nil {
		b.unlink()
	}
	closeAll(b.Nodes)
	if b.Process != nil {
		b.Kill()
	}
}

func (b *Broker) properties(controller string) []string {
	const module = "listener.name.sasl_ssl.%s.sasl.jaas.config=org.apache.kafka.common.security.%s;"
	return []string{
		"process.roles=broker,controller", "node.id=1", "log.dirs=" + b.Dir + "/log",
		"controller.listener.names=CONTROLLER", "controller.quorum.voters=1@" + controller,
		fmt.Sprintf("listeners=PLAINTEXT://%s,SASL_SSL://%s,SSL://%s,CONTROLLER://%s", b.Plain, b.SASL, b.TLS, controller),
		"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL,CONTROLLER:PLAINTEXT",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1", "log.cleaner.dedupe.buffer.size=2097152",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms=500",
		"ssl.keystore.location=" + b.Dir + "/key.p12", "ssl.keystore.password=" + Password, "ssl.keystore.type=PKCS12",
		"ssl.truststore.location=" + b.Dir + "/trust.pem", "ssl.truststore.type=PEM", "listener.name.ssl.ssl.client.auth=required",
		"sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
		fmt.Sprintf(module, "plain", `plain.PlainLoginModule required user_`+User+`="`+Password+`"`),
		fmt.Sprintf(module, "scram-sha-256", "scram.ScramLoginModule required"),
		fmt.Sprintf(module, "scram-sha-512", "scram.ScramLoginModule required"),
	}
}

// writeKeys writes a key with a self-signed certificate for host.
func writeKeys(dir, host string) error {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return err
	}
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "own"}, IPAddresses: []net.IP{net.ParseIP(host)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 1, 0),
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return err
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	store, err := pkcs12.Modern2023.Encode(key, certificate, nil, Password)
	if err != nil {
		return err
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	trust := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	both := append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), trust...)
	return errors.Join(os.WriteFile(dir+"/trust.pem", trust, 0o600), os.WriteFile(dir+"/key.pem", both, 0o600), os.WriteFile(dir+"/key.p12", store, 0o600))
}

// Jars returns the directory in which Kafka is laid out.
func Jars() (string, error) {
	return testbed.Find("GUST_KAFKA", "build/kafka", "broker", "make kafka")
}

// OlderJars returns the directory in which Kafka 3.9 is laid out.
func OlderJars() (string, error) {
	return testbed.Find("", "build/kafka-3", "broker", "make kafka-older")
}

// Need states that the test needs Kafka.
func Need(tb testing.TB) {
	tb.Helper()
	testbed.NeedJava(tb)
	testbed.Need(tb, Jars)
}
