// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file compares a message type in a registry with a generated one. The encoding has only numbers for its fields, so the library would
// take any message for any other, and would skip a field whose type has changed.

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// demand says how closely two types must agree, beyond the encodings of the numbers that both have.
type demand struct {
	// names says that these fields must have the same names. known says that the registry's type must have all fields of the generated one.
	// equal says that it must have no others, and the same types.
	names, known, equal bool
}

// limits has the fields of a message whose values may not fit the generated type, by their numbers.
type limits map[protowire.Number]limit

type limit struct {
	field protoreflect.FieldDescriptor
	// signed says that the writer's number is. inner is not nil for a message.
	signed bool
	inner  limits
	// err is not nil if no value of the field fits.
	err error
}

// matcher holds the pairs of types that have been compared.
type matcher struct {
	demand
	seen map[pair]limits
	// narrows says that any field has a limit.
	narrows bool
}

type pair struct {
	stored *outline
	own    protoreflect.FullName
}

// match returns why two types differ. The limits are nil if all values fit.
func match(stored *outline, own protoreflect.MessageDescriptor, d demand) (limits, error) {
	m := matcher{demand: d, seen: map[pair]limits{}}
	found, err := m.messages(stored, own)
	if !m.narrows {
		found = nil
	}
	return found, err
}

func (m *matcher) messages(stored *outline, own protoreflect.MessageDescriptor) (limits, error) {
	key := pair{stored, own.FullName()}
	if known := m.seen[key]; known != nil {
		return known, nil
	}
	found := limits{}
	m.seen[key] = found
	shared := 0
	for _, f := range stored.fields {
		mine := own.Fields().ByNumber(protowire.Number(f.number))
		switch {
		case mine == nil && (m.equal || m.names && own.Fields().ByName(protoreflect.Name(f.name)) != nil):
			return nil, fmt.Errorf("%s lacks the field %s = %d", own.FullName(), f.name, f.number)
		case mine == nil:
			continue
		case m.names && f.name != string(mine.Name()):
			return nil, fmt.Errorf("the field %d is %s there, and %s in %s", f.number, f.name, mine.Name(), own.FullName())
		}
		switch err := m.fields(stored, f, mine, found); {
		case err != nil && m.demand != demand{}:
			return nil, err
		case err != nil: // It is the same type, so the records that lack this field can be read.
			found[mine.Number()] = limit{field: mine, err: err}
			m.narrows = true
		}
		shared++
	}
	for i := range own.Fields().Len() {
		mine := own.Fields().Get(i)
		isStored := slices.ContainsFunc(stored.fields, func(f field) bool { return f.number == int(mine.Number()) })
		if !isStored && (m.known || m.names && shared == 0 && len(stored.fields) > 0) {
			return nil, fmt.Errorf("it lacks the field %s", mine.FullName())
		}
	}
	return found, nil
}

// encodingOf returns the same name for the scalar types that can read each other's values, and "" for any other type.
func encodingOf(name string) string {
	switch name {
	case "int32", "int64", "uint32", "uint64", "bool", "enum":
		return "varint"
	case "sint32", "sint64":
		return "zigzag"
	case "string", "bytes":
		return "bytes"
	case "fixed32", "sfixed32", "fixed64", "sfixed64":
		return name[len(name)-len("fixed32"):]
	case "float", "double":
		return name
	}
	return ""
}

func (m *matcher) fields(stored *outline, f field, mine protoreflect.FieldDescriptor, found limits) error {
	differs := fmt.Errorf("the field %s = %d has the type %s there, which %s cannot take", f.name, f.number, f.of, mine.FullName())
	if (f.repeated || m.known) && f.repeated != (mine.Cardinality() == protoreflect.Repeated) {
		return fmt.Errorf("only one of the field %s = %d and %s is repeated", f.name, f.number, mine.FullName())
	}
	of := f.of
	if encodingOf(of) == "" {
		message, isEnum := stored.resolve(of)
		switch {
		case isEnum:
			of = "enum"
		case message != nil && mine.Message() != nil:
			inner, err := m.messages(message, mine.Message())
			found[mine.Number()] = limit{field: mine, inner: inner}
			return err
		case mine.Kind() == protoreflect.BytesKind && !m.equal:
			return nil
		case message == nil && (mine.Message() != nil || mine.Enum() != nil): // Its file is not known.
			if m.names && shortName(of) != typeName(mine) {
				return differs
			}
			return nil
		default:
			return differs
		}
	}
	switch own := mine.Kind().String(); {
	case own == of, of == "bytes" && mine.Message() != nil && !m.equal:
	case m.equal || encodingOf(own) != encodingOf(of):
		return differs
	case encodingOf(of) != "bytes":
		found[mine.Number()] = limit{field: mine, signed: of[0] != 'u' && of[0] != 'f'}
		m.narrows = true
	}
	return nil
}

func typeName(f protoreflect.FieldDescriptor) string {
	if f.Message() != nil {
		return string(f.Message().Name())
	}
	return string(f.Enum().Name())
}

var errDamaged = errors.New("it is damaged")

// check returns an error if a field of a message would be skipped, or would change its value in the generated type.
func (l limits) check(data []byte, depth int) error {
	for len(data) > 0 {
		number, encoding, size := protowire.ConsumeTag(data)
		if size < 0 || depth > maxNesting {
			return errDamaged
		}
		length := protowire.ConsumeFieldValue(number, encoding, data[size:])
		if length < 0 {
			return errDamaged
		}
		value := data[size : size+length]
		data = data[size+length:]
		if encoding == protowire.BytesType { // It is a message, or packed numbers.
			value, _ = protowire.ConsumeBytes(value)
		}
		var err error
		switch own := l[number]; {
		case own.err != nil:
			err = own.err
		case own.field == nil, encoding == protowire.StartGroupType:
		case own.inner != nil:
			err = own.inner.check(value, depth+1)
		default:
			err = own.checkNumbers(value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (l limit) checkNumbers(data []byte) error {
	for len(data) > 0 {
		n, size := l.consume(data)
		if size < 0 {
			return errDamaged
		}
		data = data[size:]
		least, most := rangeOf(l.field.Kind())
		if l.signed && int64(n) < 0 && int64(n) < least || (!l.signed || int64(n) >= 0) && n > most {
			return fmt.Errorf("a value of the field %s does not fit the type %v", l.field.FullName(), l.field.Kind())
		}
	}
	return nil
}

func (l limit) consume(data []byte) (uint64, int) {
	switch encodingOf(l.field.Kind().String()) {
	case "fixed32":
		n, size := protowire.ConsumeFixed32(data)
		if l.signed {
			return uint64(int32(n)), size
		}
		return uint64(n), size
	case "fixed64":
		return protowire.ConsumeFixed64(data)
	case "zigzag":
		n, size := protowire.ConsumeVarint(data)
		return uint64(protowire.DecodeZigZag(n)), size
	}
	return protowire.ConsumeVarint(data)
}

func rangeOf(k protoreflect.Kind) (least int64, most uint64) {
	switch k {
	case protoreflect.BoolKind:
		return 0, 1
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return 0, math.MaxUint32
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return 0, math.MaxUint64
	case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
		return math.MinInt64, math.MaxInt64
	default:
		return math.MinInt32, math.MaxInt32
	}
}
