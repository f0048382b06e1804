// SPDX-License-Identifier: Apache-2.0

package jsonform

// This file writes and reads the values of one type.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"time"

	lenient "github.com/segmentio/encoding/json"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// Form is the JSON form of a type. Its methods may be called concurrently.
type Form struct {
	// WriteErr and ReadErr say why values of the type cannot be written or read exactly. Report them when the job is built.
	WriteErr, ReadErr error
	// Partial permits a value that would otherwise cause a LossError. Set it before the first use.
	Partial bool

	of *gotype.Type
	// written and read are nil if package encoding/json sees all of the type.
	written, read *mirror
	// opened is not nil if the type has an interface. It also mirrors the values within those, which is slow.
	opened *mirror
	// lenders is nil if the type has no interface.
	lenders *lenders
}

// Of returns the form of a type.
func Of(t *gotype.Type) *Form {
	f := &Form{of: t, lenders: lendersOf(t)}
	f.written, f.WriteErr = newMirrors(true).of(t, true)
	f.read, f.ReadErr = newMirrors(false).of(t, true)
	opener := newMirrors(true)
	opener.held = new(heldMirrors)
	if opened, err := opener.of(t, true); err == nil && opener.held.found {
		f.opened = opened
	}
	if f.WriteErr != nil {
		f.WriteErr = fmt.Errorf("%v cannot be written as JSON: %w", t.Go, f.WriteErr)
	}
	if f.ReadErr != nil {
		f.ReadErr = fmt.Errorf("%v cannot be read from JSON: %w", t.Go, f.ReadErr)
	}
	return f
}

// ReadsDirectly reports whether json.Unmarshal alone fills all of the type.
func (f *Form) ReadsDirectly() bool { return f.read == nil && f.ReadErr == nil }

// Marshal returns the text of a value. If a string is not UTF-8, the error wraps gotype.ErrNotUTF8, and the text has U+FFFD in its place.
func (f *Form) Marshal(v reflect.Value) ([]byte, error) {
	if f.WriteErr != nil {
		return nil, f.WriteErr
	}
	v = gotype.Addressable(v)
	joining, err := f.joiningFor(v)
	if err != nil {
		return nil, err
	}
	data, err := marshal(cmp.Or(joining, f.written), v)
	mayOpen := err == nil && joining == nil && f.opened != nil
	// The value has been written, so it has no cycle.
	if mayOpen && hasTrace(data) {
		data, err = marshal(f.opened, v)
	}
	if err == nil && hasOldTime(data) {
		data = repairOffsets(data, f.of, v)
	}
	if err == nil && hasReplacement(data) {
		err = checkTexts(f.of, v)
	}
	return data, err
}

// hasTrace reports whether a text may lack a part of a value in an interface. A key leaves the first trace, and a big.Int the second.
func hasTrace(data []byte) bool {
	return bytes.Contains(data, []byte(`"operator":`)) || bytes.Contains(data, []byte("{}"))
}

// joiningFor returns the mirror that a value needs for the lenders in its interfaces, or nil. Their types could not be refused when the job
// was built, so the first value that would lose a field causes an error.
func (f *Form) joiningFor(v reflect.Value) (*mirror, error) {
	if f.lenders == nil {
		return nil, nil
	}
	joining, loss := f.lenders.find(f.of, v)
	if loss != nil && !f.Partial {
		return nil, LossError{loss}
	}
	return joining, nil
}

// LossError says which fields a value in an interface would lose.
type LossError struct{ error }

func marshal(m *mirror, v reflect.Value) ([]byte, error) {
	shown := v.Addr()
	if m != nil {
		shown = reflect.New(m.of)
		if err := m.copy(shown.Elem(), v, true); err != nil {
			return nil, err
		}
	}
	data, err := json.Marshal(shown.Interface())
	if e, ok := errors.AsType[*json.MarshalerError](err); ok && (e.Type == reflect.TypeFor[time.Time]() || e.Type == reflect.TypeFor[*time.Time]()) {
		// One wrong timestamp can put a window beyond the year 9999, which must not halt the job.
		return lenient.Marshal(shown.Interface())
	}
	return data, err
}

// Append appends the text of a whole record. Its error names the record.
func (f *Form) Append(dst []byte, v reflect.Value) ([]byte, error) {
	data, err := f.Marshal(v)
	_, isUnsupported := errors.AsType[*json.UnsupportedValueError](err)
	_, isLoss := errors.AsType[LossError](err)
	switch {
	case err == nil:
		return append(dst, data...), nil
	case errors.Is(err, gotype.ErrNotUTF8) && (f.of.Is("Failure") || f.of.Is("BadRecord")): // Their purpose is to take bad input.
		return append(dst, data...), nil
	case isLoss: // It is about a type, and the record may have a cycle.
		return dst, err
	case isUnsupported && strings.Contains(err.Error(), "cycle"): // It could not be printed.
		return dst, err
	}
	return dst, fmt.Errorf("%w, in the record %.1000s", err, fmt.Sprintf("%+v", v))
}

// Unmarshal fills an addressable value that is zero. unmarshal is json.Unmarshal, or a function like it.
func (f *Form) Unmarshal(data []byte, v reflect.Value, unmarshal func(data []byte, into any) error) error {
	switch {
	case f.ReadErr != nil:
		return f.ReadErr
	case f.read == nil:
		return unmarshal(data, v.Addr().Interface())
	}
	shown := reflect.New(f.read.of)
	err := unmarshal(data, shown.Interface())
	return cmp.Or(err, f.read.copy(v, shown.Elem(), false))
}

// Members returns the names by which a struct, or a pointer to one, is filled. It returns nil for other types, and for one that reads itself
// or takes any name.
func Members(t *gotype.Type) (names []string) {
	if t.Go.Kind() == reflect.Pointer {
		t = t.Elem
	}
	if t == nil || t.Go.Kind() != reflect.Struct || t.Reads.JSON || t.Reads.Text {
		return nil
	}
	fields, _ := fieldsOf(t) // Form.ReadErr has the error.
	for _, f := range fields {
		if embeds(f) {
			return nil
		}
		names = append(names, f.Name)
	}
	return names
}
