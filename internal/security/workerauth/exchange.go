// SPDX-License-Identifier: Apache-2.0

// This file carries a SASL exchange in Storm's frames.

package workerauth

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/messaging/frame"
)

const (
	// These are the codes of the frames with a payload that occur during an exchange.
	tokenCode  = -500
	statusCode = -600
	loadCode   = -1
	// tlsCode is how the first bytes of a TLS handshake read as a code.
	tlsCode = 0x1603
	// maxToken is the limit of RFC 2831 for a response. maxSkipped limits all that a client skips during one exchange.
	maxToken   = 4096
	maxSkipped = 4 << 20
)

// admit runs the server's side.
func admit(conn io.ReadWriter, server sasl.Server) error {
	if err := expect(conn, frame.SASLRequest); err != nil {
		return err
	}
	for response := []byte{}; ; {
		challenge, done, err := server.Step(response)
		if errors.Is(err, sasl.ErrRelayed) {
			return err
		}
		if err != nil {
			return fmt.Errorf("the client does not know this topology's secret: %w", err)
		}
		out := frame.Append(nil, frame.SASL, challenge)
		if done {
			out = frame.AppendControl(out, frame.SASLComplete)
		}
		if _, err := conn.Write(out); err != nil || done {
			return err
		}
		if err := expect(conn, tokenCode); err != nil {
			return err
		}
		if response, err = readToken(conn); err != nil {
			return err
		}
	}
}

// expect reads the code of a client's next frame, which must be want.
func expect(r io.Reader, want int16) error {
	switch code, err := readCode(r); {
	case err != nil:
		return err
	case code == tlsCode:
		return errTLS
	case code != want:
		return fmt.Errorf("the client sends a frame with the code %d before it has authenticated", code)
	}
	return nil
}

// login runs the client's side.
func login(conn io.ReadWriter, client sasl.Client) error {
	_, done, err := client.Step(nil) // DIGEST-MD5 has no initial response
	if err != nil {
		return err
	}
	in := &io.LimitedReader{R: conn, N: maxSkipped}
	for out := frame.AppendControl(nil, frame.SASLRequest); ; {
		if len(out) > 0 {
			if _, err := conn.Write(out); err != nil {
				return err
			}
		}
		challenge, complete, err := nextChallenge(in)
		switch {
		case err != nil:
			return fmt.Errorf("the worker did not accept this topology's secret, or does not authenticate its clients: %w", err)
		case complete && done:
			return nil
		case complete || done:
			return errors.New("the worker does not follow the order of the exchange")
		}
		var response []byte
		if response, done, err = client.Step(challenge); err != nil {
			return fmt.Errorf("the worker does not know this topology's secret: %w", err)
		}
		if out = nil; len(response) > 0 {
			out = frame.Append(nil, frame.SASL, response)
		}
	}
}

// nextChallenge reads a server's frames up to the next token or to SASLComplete.
func nextChallenge(r io.Reader) (token []byte, complete bool, err error) {
	for err == nil {
		var code int16
		if code, err = readCode(r); err != nil {
			break
		}
		switch code {
		case frame.SASLComplete:
			return nil, true, nil
		case tokenCode:
			token, err = readToken(r)
			return token, false, err
		case frame.EndOfBatch:
		case statusCode, loadCode:
			var length uint32
			if err = binary.Read(r, binary.BigEndian, &length); err == nil {
				_, err = io.CopyN(io.Discard, r, int64(length))
			}
		default:
			err = fmt.Errorf("%w: code %d from a server", frame.ErrMalformed, code)
		}
	}
	return nil, false, err
}

func readCode(r io.Reader) (code int16, err error) {
	err = binary.Read(r, binary.BigEndian, &code)
	return code, err
}

// readToken reads the length and the payload of a SASL frame.
func readToken(r io.Reader) ([]byte, error) {
	var length uint32
	if err := binary.Read(r, binary.BigEndian, &length); err != nil {
		return nil, err
	}
	if length == 0 || length > maxToken {
		return nil, fmt.Errorf("%w: a SASL token of %d bytes, but it must have 1 to %d", frame.ErrMalformed, length, maxToken)
	}
	token := make([]byte, length)
	_, err := io.ReadFull(r, token)
	return token, err
}
