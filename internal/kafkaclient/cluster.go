// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file checks the settings of a cluster and creates clients from them.

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gust-stream/gust/internal/identity/connectorlogin"
	"github.com/gust-stream/gust/internal/sys/backoff"
)

// Cluster says how to reach a Kafka cluster. Its files are read by the workers, so they must exist on each worker's machine.
type Cluster struct {
	// Brokers lists some of the brokers as HOST:PORT, separated by commas.
	Brokers string
	// TLS encrypts the connections. CAFile has the certificates to trust, in PEM format; the default is the system's.
	TLS    bool
	CAFile string
	// CertFile and KeyFile have the client's certificate and key in PEM format, if the brokers require one.
	CertFile, KeyFile string
	// Mechanism is the SASL mechanism: "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", or empty for none.
	Mechanism string
	User      string
	// PasswordFile contains the user's password. Alternatively, Password returns it. Either is consulted for each new connection.
	PasswordFile string
	Password     func() (string, error)
	// SASL is any other mechanism of franz-go, in place of the four fields before it.
	SASL sasl.Mechanism
}

func (c Cluster) login() connectorlogin.Settings {
	return connectorlogin.Settings{TLS: c.TLS, CAFile: c.CAFile, CertFile: c.CertFile, KeyFile: c.KeyFile, PasswordFile: c.PasswordFile, Password: c.Password}
}

// Check reports mistakes in the settings. It reads no file and contacts nothing.
func Check(c Cluster) error {
	brokers := List(c.Brokers)
	if len(brokers) == 0 {
		return errors.New("no Kafka broker is given")
	}
	for i, broker := range brokers {
		_, port, err := net.SplitHostPort(broker)
		if _, portErr := strconv.ParseUint(port, 10, 16); err != nil || portErr != nil || strings.ContainsAny(broker, "@/") {
			return fmt.Errorf("entry %d of Brokers is not HOST:PORT", i+1) // a URL could contain a password
		}
	}
	if own, ok := c.SASL.(interface{ Check() error }); ok && own.Check() != nil {
		return own.Check()
	}
	switch {
	case c.SASL != nil && (c.Mechanism != "" || c.User != "" || c.login().HasPassword()):
		return errors.New("the field SASL replaces Mechanism, User and the password, so they must be empty")
	case c.Mechanism == "" && (c.User != "" || c.login().HasPassword()):
		return errors.New("a user and a password need a Mechanism: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512")
	case c.Mechanism != "" && c.mechanism() == nil:
		return fmt.Errorf("the SASL mechanism %q is not supported; use PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512, or the field SASL for others", c.Mechanism)
	case c.Mechanism != "" && (c.User == "" || !c.login().HasPassword()):
		return errors.New("a SASL mechanism needs User, and PasswordFile or Password")
	}
	return c.login().Check()
}

// List returns the distinct entries of a list that is separated by commas or spaces, sorted.
func List(text string) []string {
	entries := strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
	slices.Sort(entries)
	return slices.Compact(entries)
}

// CheckTopics reports an empty list, or a name that Kafka does not allow.
func CheckTopics(topics []string) error {
	const allowed, maxName = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-", 249
	if len(topics) == 0 {
		return errors.New("no Kafka topic is given")
	}
	for _, topic := range topics {
		if len(topic) > maxName || strings.Trim(topic, allowed) != "" {
			return fmt.Errorf("%.300q is not the name of a topic, which has at most %d letters, digits, dots, hyphens and underscores", topic, maxName)
		}
	}
	return nil
}

// mechanism returns nil if there is no mechanism, or if it is unknown.
func (c Cluster) mechanism() sasl.Mechanism {
	scramAuth := func(context.Context) (scram.Auth, error) {
		password, err := c.login().ReadPassword()
		return scram.Auth{User: c.User, Pass: password}, err
	}
	switch strings.ToUpper(c.Mechanism) {
	case "PLAIN":
		return plain.Plain(func(context.Context) (plain.Auth, error) {
			password, err := c.login().ReadPassword()
			return plain.Auth{User: c.User, Pass: password}, err
		})
	case "SCRAM-SHA-256":
		return scram.Sha256(scramAuth)
	case "SCRAM-SHA-512":
		return scram.Sha512(scramAuth)
	}
	return c.SASL
}

// New creates a client, which connects when it is first used.
func New(c Cluster, more ...kgo.Opt) (*kgo.Client, error) {
	// Later versions of these two requests name topics by their IDs.
	versions := kversion.Stable()
	versions.SetMaxKeyVersion(int16(kmsg.OffsetCommit), 9)
	versions.SetMaxKeyVersion(int16(kmsg.OffsetFetch), 9)
	options := []kgo.Opt{
		kgo.SeedBrokers(List(c.Brokers)...), kgo.ClientID("gust"), kgo.MaxVersions(versions), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(250 * time.Millisecond), // this is how long it takes to follow a partition to its new leader
	}
	config, err := c.login().TLSConfig()
	if err != nil {
		return nil, err
	}
	if config != nil {
		options = append(options, kgo.DialTLSConfig(config))
	}
	if mechanism := c.mechanism(); mechanism != nil {
		options = append(options, kgo.SASL(mechanism))
	}
	client, err := kgo.NewClient(append(options, more...)...)
	if err != nil {
		return nil, fmt.Errorf("create a Kafka client: %w", err)
	}
	return client, nil
}

// Refused reports whether err is a broker's answer that repeating the request would not change.
func Refused(err error) bool {
	answer, ok := errors.AsType[*kerr.Error](err)
	return ok && !answer.Retriable && answer.Code != kerr.ConcurrentTransactions.Code && answer.Code != kerr.UnknownServerError.Code
}

// Retry calls try until it succeeds or is [Refused], for up to a minute. It returns the last error.
func Retry(ctx context.Context, try func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for n := 0; ; n++ {
		err := try(ctx)
		if err == nil || Refused(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(backoff.Delay(10*time.Millisecond, time.Second, n)):
		}
	}
}
