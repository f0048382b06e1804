// SPDX-License-Identifier: Apache-2.0

// This file has a connection to one broker: its frames, its versions and the login.

package kafka

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
)

// mostAnswer is the size of an answer: some 5,000 partitions of three replicas. It is so small because kmsg believes that a list
// has as many items as bytes are left, which makes a few hundred bytes of each.
const mostAnswer = 256 << 10

var errNotKafka = errors.New("its answer is not Kafka's, or is larger than 256 KiB; is config.security.protocol right?")

type broker struct {
	conn   net.Conn
	speaks []kmsg.ApiVersionsResponseApiKey
	calls  int32
}

// visit connects, logs in, does something and hangs up.
func (s *spout) visit(ctx context.Context, address string, do func(*broker) error) error {
	err := s.talk(ctx, address, do)
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		err = errors.New("no answer in time")
	case errors.Is(err, io.EOF):
		err = errors.New("it closed the connection; is config.security.protocol right?")
	}
	return fmt.Errorf("broker %s: %w", address, err)
}

func (s *spout) talk(ctx context.Context, address string, do func(*broker) error) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return err
	}
	hangUp := func() { _ = conn.Close() } // nothing was changed there, so nothing is lost
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()
	b := &broker{conn: conn}
	if s.tls != nil {
		cfg := s.tls.Clone()
		cfg.ServerName, _, _ = net.SplitHostPort(address)
		secured := tls.Client(conn, cfg)
		if err := secured.HandshakeContext(ctx); err != nil {
			return tlsFault(err)
		}
		b.conn = secured
	}
	// The first call has no text of the author's: a server that is not Kafka's is never sent any.
	var versions kmsg.ApiVersionsResponse
	if err := b.exchange(kmsg.NewPtrApiVersionsRequest(), &versions); err != nil {
		return err
	}
	if b.speaks = versions.ApiKeys; s.login != nil {
		if err := b.logIn(ctx, s.login); err != nil {
			return fmt.Errorf("log in by %s: %w", s.login.Name(), err)
		}
	}
	return do(b)
}

// tlsFault keeps an alert or a broken connection, and leaves out what could quote a certificate.
func tlsFault(err error) error {
	if _, ok := errors.AsType[*net.OpError](err); ok || errors.Is(err, io.EOF) {
		return err
	}
	if _, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return errors.New("it does not speak TLS; is config.security.protocol right?")
	}
	return errors.New("its certificate is not trusted, has expired or is for another name; see config.ssl.truststore.*")
}

// call asks in the newest version up to most that the broker speaks. None of them is "flexible", so heads have no tags.
func (b *broker) call(request kmsg.Request, answer kmsg.Response, least, most int16) error {
	for _, api := range b.speaks {
		if version := min(most, api.MaxVersion); api.ApiKey == request.Key() && version >= max(least, api.MinVersion) {
			request.SetVersion(version)
			return b.exchange(request, answer)
		}
	}
	return fmt.Errorf("it supports none of the versions %d to %d of %s; gust needs Kafka 1.0 or newer", least, most, kmsg.NameForKey(request.Key()))
}

func (b *broker) exchange(request kmsg.Request, answer kmsg.Response) error {
	b.calls++
	if _, err := b.conn.Write(kmsg.NewRequestFormatter(kmsg.FormatterClientID("gust-lag")).AppendRequest(nil, request, b.calls)); err != nil {
		return err
	}
	var head struct{ Size, Call int32 }
	if err := binary.Read(b.conn, binary.BigEndian, &head); errors.Is(err, io.ErrUnexpectedEOF) {
		return errNotKafka
	} else if err != nil {
		return err
	}
	if head.Size < 4 || head.Size > mostAnswer || head.Call != b.calls {
		return errNotKafka
	}
	body, err := io.ReadAll(io.LimitReader(b.conn, int64(head.Size-4)))
	if err != nil {
		return err
	}
	if answer.SetVersion(request.GetVersion()); len(body) < int(head.Size-4) || answer.ReadFrom(body) != nil {
		return errNotKafka
	}
	return nil
}

func (b *broker) logIn(ctx context.Context, login sasl.Mechanism) error {
	var offer kmsg.SASLHandshakeResponse
	if err := b.call(&kmsg.SASLHandshakeRequest{Mechanism: login.Name()}, &offer, 1, 1); err != nil {
		return err
	}
	if err := kerr.ErrorForCode(offer.ErrorCode); err != nil {
		return err
	}
	session, says, err := login.Authenticate(ctx, "")
	for done := false; err == nil && !done; {
		var answer kmsg.SASLAuthenticateResponse
		if err := b.call(&kmsg.SASLAuthenticateRequest{SASLAuthBytes: says}, &answer, 0, 1); err != nil {
			return err
		}
		if err := kerr.ErrorForCode(answer.ErrorCode); err != nil {
			return err
		}
		done, says, err = session.Challenge(answer.SASLAuthBytes)
	}
	if err != nil { // it would quote the broker
		return errors.New("the broker does not prove that it knows the password")
	}
	return nil
}
