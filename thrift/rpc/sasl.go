// SPDX-License-Identifier: Apache-2.0

// This file implements both sides of Thrift's SASL exchange.
//
// A message is a status byte, a length of four bytes and a payload. The client sends "start" with the name of a mechanism, and then
// its initial response. The sides take turns until the server sends "complete", or either sends "bad" with a text and closes the
// connection. Ordinary frames follow. The server reads no call before "complete", and the client sends none before its own mechanism
// is done too, so an exchange that stops at any point leaves only a connection, which its deadline ends.

package rpc

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/identity/sasl"
)

// The statuses of a SASL message.
const (
	saslStart byte = iota + 1
	saslOK
	saslBad
	saslError
	saslComplete
)

const (
	saslHeaderLen = 5
	// maxSASLMessage leaves room for the largest tickets of Active Directory, which have 48,000 bytes.
	maxSASLMessage = 64 << 10
	// maxMechanismName is the limit of RFC 4422.
	maxMechanismName = 20
	// maxSASLSteps exceeds the number of messages that one side sends in any supported mechanism.
	maxSASLSteps = 8
)

// ErrLogin is in the error of Dial, or with TLS of the first call, if the client has no usable credentials, or the server does not accept them.
var ErrLogin = errors.New("login failed")

var (
	errNotSASL     = errors.New("not a SASL message")
	errUnaskedSASL = errors.New("this port does not use SASL; give the client the same Thrift transport as the server (storm.thrift.transport)")
	errCannotCheck = errors.New("the server cannot check logins now; its log says why")
	errManySteps   = errors.New("the SASL exchange has too many steps")
)

// Login authenticates the connections of a client. It must be safe for concurrent use.
type Login interface {
	// Start begins the exchange for one connection to host. It is called before the connection is opened. If it returns nil, the
	// connection does without SASL.
	Start(ctx context.Context, host string) (sasl.Client, error)
}

// refusedError is the text of the peer's "bad" or "error" message.
type refusedError string

func (e refusedError) Error() string { return fmt.Sprintf("the peer answered %.500q", string(e)) }

func appendSASL(b []byte, status byte, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(append(b, status), uint32(len(payload))), payload...)
}

// unbuffered reads through a frameReader, so that bytes which follow the exchange stay in its buffer.
type unbuffered struct{ *frameReader }

func (r unbuffered) Read(p []byte) (int, error) { return r.readSome(p) }

// readSASL reads a message with a payload of at most limit bytes. Its memory grows with the bytes received.
func readSASL(r io.Reader, limit uint32) (status byte, payload []byte, err error) {
	var head [saslHeaderLen]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, nil, fmt.Errorf("read SASL message: %w", noEOF(err))
	}
	status, size := head[0], binary.BigEndian.Uint32(head[1:])
	if status < saslStart || status > saslComplete {
		return 0, nil, errNotSASL
	}
	if size > limit {
		return 0, nil, fmt.Errorf("SASL message of %d bytes is above the limit of %d", size, limit)
	}
	if payload, err = io.ReadAll(io.LimitReader(r, int64(size))); err == nil && len(payload) < int(size) {
		err = io.ErrUnexpectedEOF
	}
	switch {
	case err != nil:
		return 0, nil, fmt.Errorf("read SASL message: %w", err)
	case status == saslBad || status == saslError:
		return 0, nil, refusedError(payload)
	}
	return status, payload, nil
}

// acceptSASL runs the server's side. After an error, the caller sends the refusal.
func acceptSASL(r io.Reader, w io.Writer, mechanisms map[string]func() (sasl.Server, error)) (mechanism string, who sasl.Identity, err error) {
	status, name, err := readSASL(r, maxMechanismName)
	if err != nil {
		return "", who, err
	}
	if status != saslStart {
		return "", who, errNotSASL
	}
	if len(mechanisms) == 0 {
		return "", who, errUnaskedSASL
	}
	begin := mechanisms[string(name)]
	if begin == nil {
		return "", who, fmt.Errorf("this port offers the SASL mechanism %s, not %q", offered(mechanisms), name)
	}
	mechanism = string(name)
	server, err := begin()
	if err != nil {
		return mechanism, who, fmt.Errorf("%w: %w", errCannotCheck, err)
	}
	for range maxSASLSteps {
		status, response, err := readSASL(r, maxSASLMessage)
		if err != nil {
			return mechanism, who, err
		}
		if status == saslStart {
			return mechanism, who, errNotSASL
		}
		challenge, done, err := server.Step(response)
		if err != nil {
			return mechanism, who, err
		}
		if status = saslOK; done {
			status = saslComplete
		}
		if _, err := w.Write(appendSASL(nil, status, challenge)); err != nil {
			return mechanism, who, fmt.Errorf("send SASL message: %w", err)
		}
		if done {
			return mechanism, server.Identity(), nil
		}
	}
	return mechanism, who, errManySteps
}

func offered(mechanisms map[string]func() (sasl.Server, error)) string {
	return strings.Join(slices.Sorted(maps.Keys(mechanisms)), " or ")
}

// publicText returns what a client may learn about its failed exchange.
func publicText(err error) string {
	for _, summary := range []error{sasl.ErrDenied, errCannotCheck} {
		if errors.Is(err, summary) {
			return summary.Error()
		}
	}
	return err.Error()
}

// initiateSASL runs the client's side.
func initiateSASL(r io.Reader, w io.Writer, client sasl.Client) error {
	out := appendSASL(nil, saslStart, []byte(client.Mechanism()))
	response, done, err := client.Step(nil)
	if err != nil {
		return err
	}
	for range maxSASLSteps {
		status := saslOK
		if done {
			status = saslComplete
		}
		if _, err := w.Write(appendSASL(out, status, response)); err != nil {
			return fmt.Errorf("send SASL message: %w", err)
		}
		out = nil
		status, challenge, err := readSASL(r, maxSASLMessage)
		switch {
		case err != nil:
			return err
		case done && status == saslComplete:
			return nil
		case done || status == saslStart:
			return errors.New("the server does not end the SASL exchange")
		}
		if response, done, err = client.Step(challenge); err != nil {
			return err
		}
		if status == saslComplete && !done {
			return errors.New("the server ended the SASL exchange early")
		}
		if status == saslComplete {
			return nil
		}
	}
	return errManySteps
}
