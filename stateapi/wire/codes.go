// SPDX-License-Identifier: Apache-2.0

// This file turns errors into codes and back.

package wire

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/stateapi"
)

// The codes of errors.
const (
	CodeFenced uint16 = 1 + iota
	CodeUnknownPrepare
	CodeEncoder
	CodeTasks
	CodeNoRoom
	CodeNotReady
	CodeDenied
	CodeTooLarge
	CodeMalformed
	CodeVersion
	CodeInternal
	CodeLost
)

// maxMessage limits the length of an error's text, in bytes.
const maxMessage = 2048

// ErrVersion reports that the other end uses a different protocol version.
var ErrVersion = errors.New("other version of the state protocol")

// kind returns the sentinel error for a code, or nil for CodeInternal and unknown codes.
func kind(code uint16) error {
	switch code {
	case CodeFenced:
		return stateapi.ErrFenced
	case CodeUnknownPrepare:
		return stateapi.ErrUnknownPrepare
	case CodeEncoder:
		return stateapi.ErrEncoder
	case CodeTasks:
		return stateapi.ErrTasks
	case CodeNoRoom:
		return stateapi.ErrNoRoom
	case CodeNotReady:
		return stateapi.ErrNotReady
	case CodeDenied:
		return stateapi.ErrDenied
	case CodeTooLarge:
		return stateapi.ErrTooLarge
	case CodeLost:
		return stateapi.ErrLost
	case CodeMalformed:
		return ErrMalformed
	case CodeVersion:
		return ErrVersion
	}
	return nil
}

// Code is the code of an error.
func Code(err error) uint16 {
	for code := CodeFenced; code <= CodeLost; code++ {
		if code != CodeInternal && errors.Is(err, kind(code)) {
			return code
		}
	}
	return CodeInternal
}

// AppendError appends the body of an Error frame.
func AppendError(b *Builder, err error) {
	text := strings.ToValidUTF8(err.Error(), "?")
	if len(text) > maxMessage {
		text = strings.ToValidUTF8(text[:maxMessage], "") + "..."
	}
	b.U16(Code(err))
	b.String(text)
}

// ReadError decodes the body of an Error frame into an error that wraps the sentinel for its code.
func ReadError(f *Fields) error {
	code, text := f.U16(), f.String()
	if f.Err() != nil {
		return f.Err()
	}
	known := kind(code)
	switch {
	case known == nil:
		return fmt.Errorf("state server: %s", text)
	case strings.Contains(text, known.Error()):
		return &refusal{text, known}
	}
	return fmt.Errorf("%s: %w", text, known)
}

// refusal is an error whose text already includes that of its sentinel.
type refusal struct {
	text string
	kind error
}

func (r *refusal) Error() string { return r.text }
func (r *refusal) Unwrap() error { return r.kind }
