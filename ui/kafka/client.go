// SPDX-License-Identifier: Apache-2.0

// This file creates a client with tight limits, and describes its errors without quoting a broker.

package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/gust-stream/gust/internal/kafkaclient"
)

const (
	// maxAnswer is the size of an answer: some 5,000 partitions of three replicas. It is so small because kmsg believes that a list
	// has as many items as bytes are left, which makes a few hundred bytes of each.
	maxAnswer = 256 << 10
	// maxConnections is enough for 256 leaders, the seed and the coordinator.
	maxConnections = 260
)

// publicError is an error whose text may be shown to users.
type publicError string

func (e publicError) Error() string { return string(e) }

const errNotKafka = publicError("its answer is not Kafka's, or is larger than 256 KiB; is config.security.protocol right?")

// client repeats no request, since a wrong password could lock an account.
func (s *spout) client(ctx context.Context, seed string) (*kgo.Client, error) {
	oldest := new(kversion.Versions)
	oldest.SetMaxKeyVersion(int16(kmsg.Metadata), 4) // Earlier versions would create the topics.
	var connections atomic.Int32
	options := []kgo.Opt{
		kgo.WithContext(ctx), kgo.ClientID("gust-lag"), kgo.RequestRetries(0), kgo.MinVersions(oldest), kgo.MaxVersions(kversion.V2_3_0()),
		kgo.BrokerMaxReadBytes(maxAnswer), kgo.FetchMaxBytes(maxAnswer),
		kgo.Dialer(func(ctx context.Context, _, address string) (net.Conn, error) {
			if connections.Add(1) > maxConnections {
				return nil, publicError("the partitions have too many leaders")
			}
			return s.dial(ctx, address)
		}),
	}
	if s.login != nil {
		options = append(options, kgo.SASL(quietLogin{s.login}))
	}
	return kafkaclient.New(kafkaclient.Cluster{Brokers: seed}, options...)
}

func (s *spout) dial(ctx context.Context, address string) (net.Conn, error) {
	if !isAddress(address) {
		return nil, errNotKafka
	}
	if s.tls == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	conn, err := (&tls.Dialer{Config: s.tls}).DialContext(ctx, "tcp", address)
	if _, ok := errors.AsType[*net.OpError](err); ok || err == nil || errors.Is(err, io.EOF) {
		return conn, err
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return nil, publicError("it does not speak TLS; is config.security.protocol right?")
	}
	return nil, publicError("its certificate is not trusted, has expired or is for another name; see config.ssl.truststore.*")
}

// quietLogin replaces the errors of a mechanism, which quote the broker.
type quietLogin struct{ sasl.Mechanism }

type quietSession struct{ sasl.Session }

func (l quietLogin) Authenticate(ctx context.Context, host string) (sasl.Session, []byte, error) {
	session, first, err := l.Mechanism.Authenticate(ctx, host)
	return quietSession{session}, first, err
}

func (s quietSession) Challenge(answer []byte) (done bool, next []byte, err error) {
	if done, next, err = s.Session.Challenge(answer); err != nil {
		err = publicError("the broker does not prove that it knows the password")
	}
	return done, next, err
}

// describe keeps only those parts of an error whose text no broker has chosen.
func describe(ctx context.Context, seed string, err error) error {
	public, isPublic := errors.AsType[publicError](err)
	code, isCode := errors.AsType[*kerr.Error](err)
	network, isNetwork := errors.AsType[*net.OpError](err)
	switch {
	case ctx.Err() != nil:
		err = errors.New("no answer in time")
	case isPublic:
		err = public
	case isCode:
		err = code
	case isNetwork:
		err = network
	case errors.Is(err, io.EOF):
		err = errors.New("it closed the connection; is config.security.protocol right?")
	case strings.Contains(err.Error(), "too old") || strings.Contains(err.Error(), "no ApiKeys"): // franz-go exports neither error.
		err = errors.New("it is too old; gust needs Kafka 1.0 or newer")
	default:
		err = errNotKafka
	}
	return fmt.Errorf("broker %s: %w", seed, err)
}
