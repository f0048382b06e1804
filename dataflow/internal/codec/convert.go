// SPDX-License-Identifier: Apache-2.0

package codec

// This file decodes a value that an earlier build has encoded with another type. Package statetype has the rules.
//
// A first pass finds the pointers and maps, because a repetition may refer to one in a field that no longer exists. The second decodes.

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"reflect"
	"time"
	"unsafe"

	"github.com/gust-stream/gust/internal/format/statetype"
)

// Migration is a user's function that converts stored values.
type Migration struct {
	statetype.Migration
	from, to reflect.Type
	call     func(from, to unsafe.Pointer) error
}

// NewMigration describes a function.
func NewMigration[From, To any](f func(From) (To, error)) (Migration, error) {
	from, err := For[From]()
	if err != nil {
		return Migration{}, err
	}
	to, err := For[To]()
	return Migration{
		From: from.Signature, To: to.Signature, from: reflect.TypeFor[From](), to: reflect.TypeFor[To](),
		call: func(from, to unsafe.Pointer) (err error) {
			*(*To)(to), err = f(*(*From)(from))
			return err
		},
	}, err
}

// Converter returns a function that appends the encoding of a T to dst, for the value of the stored type with which src begins. Several
// goroutines may call it at once.
func Converter[T any](stored *statetype.Type, migrations []Migration) (func(dst, src []byte) (out, rest []byte, err error), error) {
	return converterTo(reflect.TypeFor[T](), stored, migrations)
}

func converterTo(t reflect.Type, stored *statetype.Type, migrations []Migration) (func(dst, src []byte) (out, rest []byte, err error), error) {
	c, _, err := codersOf(t)
	if err != nil {
		return nil, err
	}
	p := planner{migrations: migrations, readers: map[change]*reader{}, skippers: map[*statetype.Type]*skipper{}}
	skip := p.skipper(stored)
	read := p.reader(stored, t)
	return func(dst, src []byte) (out, rest []byte, err error) {
		value := reflect.New(t).UnsafePointer()
		var r reading
		if _, err = (*skip)(src, level{}, &r.references); err != nil {
			return nil, nil, err
		}
		if rest, err = (*read)(src, value, level{}, &r); err != nil {
			return nil, nil, err
		}
		out, err = c.append(dst, value, level{})
		return out, rest, err
	}, p.err
}

// skipper passes over a stored value. Unless references is nil, it adds the encodings of the value's pointers and maps to that.
type skipper func(src []byte, at level, references *[][]byte) ([]byte, error)

// reader decodes a stored value into the zero value at p.
type reader func(src []byte, p unsafe.Pointer, at level, r *reading) ([]byte, error)

// reading is the decoding of one whole value. shared has its pointers and maps by their types and the bytes that were left before them.
type reading struct {
	references [][]byte
	shared     map[sharedKey]unsafe.Pointer
}

type sharedKey struct {
	left int
	of   reflect.Type
}

type change struct {
	from *statetype.Type
	to   reflect.Type
}

// planner holds the functions that exist or are being made, so that a recursive type can refer to them.
type planner struct {
	migrations []Migration
	readers    map[change]*reader
	skippers   map[*statetype.Type]*skipper
	err        error
}

// leafOf returns a Go type with the encoding of a stored type that has no parts.
func leafOf(t *statetype.Type) reflect.Type {
	for _, zero := range []any{
		false, 0, int8(0), int16(0), int32(0), int64(0), uint(0), uint8(0), uint16(0), uint32(0), uint64(0), uintptr(0),
		float32(0), float64(0), complex64(0), complex128(0),
	} {
		if own := reflect.TypeOf(zero); own.Kind() == t.Kind {
			return own
		}
	}
	if t.Text == "time" {
		return reflect.TypeFor[time.Time]()
	}
	return reflect.TypeFor[string]()
}

func (p *planner) coderOf(t reflect.Type) *coder {
	c, err := deriver{}.derive(t)
	if err != nil {
		p.err = err
	}
	return c
}

func (p *planner) skipper(t *statetype.Type) *skipper {
	if p.skippers[t] != nil {
		return p.skippers[t]
	}
	s := new(skipper)
	p.skippers[t] = s
	var parts []*skipper
	for _, f := range t.Fields {
		parts = append(parts, p.skipper(f.Type))
	}
	for _, part := range []*statetype.Type{t.Key, t.Elem} {
		if part != nil {
			parts = append(parts, p.skipper(part))
		}
	}
	run := func(src []byte, count int, at level, references *[][]byte) (_ []byte, err error) {
		for i := 0; i < count*len(parts) && err == nil; i++ {
			src, err = (*parts[i%len(parts)])(src, at, references)
		}
		return src, err
	}
	switch t.Kind {
	case reflect.Struct:
		*s = func(src []byte, at level, references *[][]byte) ([]byte, error) { return run(src, 1, at, references) }
	case reflect.Array:
		*s = func(src []byte, at level, references *[][]byte) ([]byte, error) {
			return run(src, t.Length, at, references)
		}
	case reflect.Slice, reflect.Pointer, reflect.Map:
		*s = func(src []byte, at level, references *[][]byte) ([]byte, error) {
			if number, rest, ok := cutRepetition(src); ok && t.Kind != reflect.Slice {
				if references != nil && number >= uint64(len(*references)) {
					return nil, ErrMalformed
				}
				return rest, nil
			}
			count, rest, err := cutCount(src, at)
			if err == nil {
				rest, err = run(rest, count, at.deeper(), references)
			}
			if references != nil && count >= 0 && t.Kind != reflect.Slice {
				*references = append(*references, src)
			}
			return rest, err
		}
	default:
		leaf := leafOf(t)
		c := p.coderOf(leaf)
		*s = func(src []byte, _ level, _ *[][]byte) ([]byte, error) {
			return c.decode(src, reflect.New(leaf).UnsafePointer(), level{})
		}
	}
	return s
}

func cutRepetition(src []byte) (number uint64, rest []byte, ok bool) {
	if rest, ok = bytes.CutPrefix(src, []byte(repeatMark)); !ok {
		return 0, nil, false
	}
	number, n := binary.Uvarint(rest)
	return number, rest[max(n, 0):], n > 0
}

func (p *planner) reader(from *statetype.Type, to reflect.Type) *reader {
	if p.readers[change{from, to}] != nil {
		return p.readers[change{from, to}]
	}
	r := new(reader)
	p.readers[change{from, to}] = r
	for _, m := range p.migrations {
		if own, err := statetype.Parse(m.From); err == nil && m.to == to && statetype.Equal(own, from) {
			*r = migrating(m, p.reader(from, m.from))
			return r
		}
	}
	if isList(to) {
		to = to.Field(0).Type
	}
	switch leaf := to == reflect.TypeFor[time.Time]() || encodesItself(to); {
	case from.Kind != reflect.Struct && from.Elem == nil:
		*r = p.leafReader(from, to)
	case leaf || from.Kind != to.Kind() || from.Kind == reflect.Array && from.Length != to.Len():
		p.err = fmt.Errorf("%.100s cannot become %v", from.Text, to)
	case from.Kind == reflect.Struct:
		*r = p.structReader(from, to)
	case from.Kind == reflect.Array || from.Kind == reflect.Slice:
		*r = p.sequenceReader(from, to)
	default:
		*r = p.referenceReader(from, to)
	}
	return r
}

func migrating(m Migration, old *reader) reader {
	return func(src []byte, p unsafe.Pointer, at level, r *reading) (rest []byte, err error) {
		value := reflect.New(m.from).UnsafePointer()
		if rest, err = (*old)(src, value, at, r); err != nil {
			return nil, err
		}
		defer func() {
			if cause := recover(); cause != nil {
				err = fmt.Errorf("panic: %v", cause)
			}
			if err != nil {
				err = fmt.Errorf("the migration function has failed on %.200s: %w", fmt.Sprintf("%+v", reflect.NewAt(m.from, value).Elem()), err)
			}
		}()
		return rest, m.call(value, p)
	}
}

func (p *planner) leafReader(from *statetype.Type, to reflect.Type) reader {
	c := p.coderOf(to)
	if c.signature == from.Text {
		return func(src []byte, p unsafe.Pointer, _ level, _ *reading) ([]byte, error) {
			return c.decode(src, p, level{})
		}
	}
	if !statetype.Widens(from.Kind, to.Kind()) || encodesItself(to) {
		p.err = fmt.Errorf("%s cannot become %v", from.Text, to)
	}
	narrow := leafOf(from)
	c = p.coderOf(narrow)
	return func(src []byte, p unsafe.Pointer, _ level, _ *reading) ([]byte, error) {
		value := reflect.New(narrow)
		rest, err := c.decode(src, value.UnsafePointer(), level{})
		reflect.NewAt(to, p).Elem().Set(value.Elem().Convert(to))
		return rest, err
	}
}

func (p *planner) structReader(from *statetype.Type, to reflect.Type) reader {
	type part struct {
		read   *reader
		skip   *skipper
		offset uintptr
	}
	next, err := statetype.Parse(p.coderOf(to).signature)
	if err != nil {
		p.err = cmp.Or(p.err, err)
		return nil
	}
	stored := from.Members(next)
	needed := next.Members(from)
	parts := make([]part, len(stored))
	for i, old := range stored {
		if m := statetype.Find(needed, old.Name); m != nil {
			field, offset := fieldAt(to, m.Path)
			parts[i] = part{read: p.reader(old.Type, field), offset: offset}
		} else {
			parts[i].skip = p.skipper(old.Type)
		}
	}
	return func(src []byte, p unsafe.Pointer, at level, r *reading) (_ []byte, err error) {
		for i := 0; i < len(parts) && err == nil; i++ {
			if f := parts[i]; f.read != nil {
				src, err = (*f.read)(src, unsafe.Add(p, f.offset), at, r)
			} else {
				src, err = (*f.skip)(src, at, nil)
			}
		}
		return src, err
	}
}

// fieldAt returns the type and the offset of a field within nested structs.
func fieldAt(t reflect.Type, path []string) (_ reflect.Type, offset uintptr) {
	for _, name := range path {
		field, _ := t.FieldByName(name)
		t = field.Type
		offset += field.Offset
	}
	return t, offset
}

func (p *planner) sequenceReader(from *statetype.Type, to reflect.Type) reader {
	element := p.reader(from.Elem, to.Elem())
	return func(src []byte, p unsafe.Pointer, at level, r *reading) (_ []byte, err error) {
		count := from.Length
		if from.Kind == reflect.Slice {
			if count, src, err = cutCount(src, at); err != nil || count < 0 {
				return src, err
			}
			slice := reflect.MakeSlice(to, count, count)
			reflect.NewAt(to, p).Elem().Set(slice)
			p, at = slice.UnsafePointer(), at.deeper()
		}
		for i := 0; i < count && err == nil; i++ {
			src, err = (*element)(src, unsafe.Add(p, uintptr(i)*to.Elem().Size()), at, r)
		}
		return src, err
	}
}

// referenceReader decodes a pointer or a map once, however often the value has it.
func (p *planner) referenceReader(from *statetype.Type, to reflect.Type) reader {
	skip, fill := p.skipper(from), p.filler(from, to)
	return func(src []byte, p unsafe.Pointer, at level, r *reading) (rest []byte, err error) {
		number, after, repeated := cutRepetition(src)
		if repeated {
			if number >= uint64(len(r.references)) {
				return nil, ErrMalformed
			}
			src = r.references[number]
		}
		key, target := sharedKey{len(src), to}, (*unsafe.Pointer)(p)
		switch *target = r.shared[key]; {
		case *target == nil:
			if rest, err = fill(src, p, at, r); r.shared == nil {
				r.shared = map[sharedKey]unsafe.Pointer{}
			}
			r.shared[key] = *target
		case !repeated:
			rest, err = (*skip)(src, at, nil)
		}
		if repeated {
			rest = after
		}
		return rest, err
	}
}

func (p *planner) filler(from *statetype.Type, to reflect.Type) reader {
	element, key := p.reader(from.Elem, to.Elem()), new(reader)
	if from.Key != nil {
		key = p.reader(from.Key, to.Key())
	}
	return func(src []byte, p unsafe.Pointer, at level, r *reading) ([]byte, error) {
		count, src, err := cutCount(src, at)
		switch {
		case err != nil || count < 0:
			return src, err
		case from.Key == nil && count != 1:
			return nil, ErrMalformed
		case from.Key == nil:
			*(*unsafe.Pointer)(p) = reflect.New(to.Elem()).UnsafePointer()
			return (*element)(src, *(*unsafe.Pointer)(p), at.deeper(), r)
		}
		m := reflect.MakeMap(to)
		reflect.NewAt(to, p).Elem().Set(m)
		for i := 0; i < count && err == nil; i++ {
			k, v := reflect.New(to.Key()), reflect.New(to.Elem())
			if src, err = (*key)(src, k.UnsafePointer(), at.deeper(), r); err == nil {
				src, err = (*element)(src, v.UnsafePointer(), at.deeper(), r)
			}
			m.SetMapIndex(k.Elem(), v.Elem())
		}
		return src, err
	}
}
