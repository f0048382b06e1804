// SPDX-License-Identifier: Apache-2.0

package kafkaspout

// This file defines the spout's settings, and declares it in a topology.

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/kafkaclient"
	"github.com/gust-stream/gust/multilang/component"
)

// Cluster says how to reach a Kafka cluster. It is the same type as in package dataflow/kafka, and has these fields:
//
//	Brokers           string // some of the brokers as HOST:PORT, separated by commas
//	TLS               bool
//	CAFile            string // the certificates to trust, in PEM format; the default is the system's
//	CertFile, KeyFile string // the client's certificate and key, in PEM format
//	Mechanism         string // for SASL: "PLAIN", "SCRAM-SHA-256" or "SCRAM-SHA-512"
//	User              string
//	PasswordFile      string
//	Password          func() (string, error) // in place of PasswordFile
//	SASL              sasl.Mechanism // any other mechanism of franz-go, such as those of dataflow/kafka/oauth and dataflow/kafka/kerberos
//
// The files must exist on each worker's machine.
type Cluster = kafkaclient.Cluster

// Registry is the same type as in package dataflow/kafka. With it, the function Values can call the method Decode of a format from
// dataflow/kafka/avro or dataflow/kafka/protobuf.
type Registry = kafkaclient.Registry

// Config configures a spout. Cluster, Topics and Group are required.
type Config struct {
	Cluster Cluster
	// Topics lists the topics, separated by commas. They must exist. Alternatively, it is a regular expression between slashes,
	// such as "/orders-.*/". New partitions and topics are found within 10 seconds.
	Topics string
	// Group is the consumer group that keeps the offsets. No other spout or consumer may use it for the same topics.
	Group string
	// Latest starts a partition for which the group has no offset at its end. The default is its beginning, which always applies to
	// partitions that are added while the spout runs.
	Latest bool
	// SkipRemoved continues at the beginning of a partition that no longer has the group's offset, for example because of retention.
	// By default, the task reports an error and does not read that partition until the offset is corrected.
	// A truncated partition continues where it was cut. A topic that was created again is always read from its beginning.
	SkipRemoved bool
	// SkipTombstones leaves out the records that have no value. By default they are emitted, with a nil value.
	SkipTombstones bool
	// MaxUncommitted limits the records that a partition emits, counted from its oldest one that is not acked. The default is 100,000.
	MaxUncommitted int
	// MaxRetries is how often a failed tuple is emitted again before the spout reports it and gives it up. The default, 0, means no limit.
	MaxRetries int
	// Fields names the fields of the tuples, and Values returns them for a record. If Values returns nil, the record is skipped. If it returns
	// an error, that is reported and counts as a failure of the tuple. By default the fields are topic, partition, offset, key and value,
	// and the last two are strings or nil.
	Fields []string
	Values func(Record) ([]any, error)
}

// Record is a Kafka record. Its slices must not be changed.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Time       time.Time
	Key, Value []byte
	Headers    []Header
}

// Header is a header of a record.
type Header struct {
	Key   string
	Value []byte
}

// Add declares a Kafka spout with its output fields, or returns the mistakes in c. It also puts the brokers, topics and group into the
// spout's configuration, from which the web UI finds its lag. Passwords and keys are never put there.
func Add(t *component.Topology, id string, c Config) (*component.SpoutSpec, error) {
	c, err := c.checked()
	if err != nil {
		return nil, fmt.Errorf("spout %q: %w", id, err)
	}
	protocol := "PLAINTEXT"
	if c.Cluster.TLS {
		protocol = "SSL"
	}
	spec := t.Spout(id, func() component.Spout { return newSpout(c) }).Output(c.Fields...)
	if c.Cluster.SASL != nil {
		protocol = "SASL_" + protocol
		spec.Set("config.sasl.mechanism", c.Cluster.SASL.Name())
	} else if c.Cluster.Mechanism != "" {
		protocol = "SASL_" + protocol
		spec.Set("config.sasl.mechanism", strings.ToUpper(c.Cluster.Mechanism))
	}
	if c.Cluster.CAFile != "" {
		spec.Set("config.ssl.truststore.location", c.Cluster.CAFile)
	}
	if c.Cluster.KeyFile != "" && c.Cluster.KeyFile == c.Cluster.CertFile {
		spec.Set("config.ssl.keystore.location", c.Cluster.KeyFile)
	}
	return spec.Set("config.security.protocol", protocol).Set("config.bootstrap.servers", c.Cluster.Brokers).
		Set("config.topics", c.Topics).Set("config.groupid", c.Group).Set("config.isolation.level", "read_committed"), nil
}

// checked returns the configuration with its defaults.
func (c Config) checked() (Config, error) {
	err := errors.Join(kafkaclient.Check(c.Cluster), kafkaclient.CheckSelection(kafkaclient.Topics(c.Topics)))
	if c.Group == "" {
		err = errors.Join(err, errors.New("no consumer group is given"))
	}
	if c.MaxUncommitted < 0 || c.MaxRetries < 0 {
		err = errors.Join(err, errors.New("MaxUncommitted and MaxRetries must not be negative"))
	}
	if (c.Values == nil) != (len(c.Fields) == 0) {
		err = errors.Join(err, errors.New("the settings Fields and Values must be given together"))
	}
	if c.Values == nil {
		c.Fields, c.Values = []string{"topic", "partition", "offset", "key", "value"}, defaultValues
	}
	c.MaxUncommitted = cmp.Or(c.MaxUncommitted, 100_000)
	return c, err
}

func defaultValues(r Record) ([]any, error) {
	return []any{r.Topic, r.Partition, r.Offset, textOrNil(r.Key), textOrNil(r.Value)}, nil
}

func textOrNil(data []byte) any {
	if data == nil {
		return nil
	}
	return string(data)
}
