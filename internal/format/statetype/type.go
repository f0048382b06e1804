// SPDX-License-Identifier: Apache-2.0

package statetype

// This file parses the signature of an encoding, such as "{Count int64; Tags []string}".

import (
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"
)

// maxNesting limits the depth of a signature.
const maxNesting = 200

// Type is a parsed signature. A recursive type refers to itself.
type Type struct {
	// Kind is reflect.Invalid for a time and for a type that encodes itself.
	Kind reflect.Kind
	// Text is the part of the signature that describes the type.
	Text string
	// Elem is the element of a pointer, a slice, an array or a map, Key is the key of a map, and Length is that of an array.
	Elem, Key *Type
	Length    int
	Fields    []Field
}

// Field is a field of a struct.
type Field struct {
	Name string
	Type *Type
}

// Field returns the type of a struct's field, or nil.
func (t *Type) Field(name string) *Type {
	for _, f := range t.Fields {
		if f.Name == name {
			return f.Type
		}
	}
	return nil
}

// Parse reads a signature.
func Parse(signature string) (*Type, error) {
	p := parser{rest: signature}
	t := p.parse()
	if p.err != nil || p.rest != "" {
		return nil, fmt.Errorf("%.100q is not the description of a type", signature)
	}
	return t, nil
}

type parser struct {
	rest      string
	enclosing []*Type
	err       error
}

func (p *parser) accept(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *parser) require(ok bool) bool {
	if !ok {
		p.err = errors.ErrUnsupported
	}
	return p.err == nil
}

func (p *parser) word() string {
	end := strings.IndexAny(p.rest, " ;]}")
	if end < 0 {
		end = len(p.rest)
	}
	word := p.rest[:end]
	p.rest = p.rest[end:]
	return word
}

func (p *parser) number() int {
	n, err := strconv.ParseUint(p.word(), 10, 31)
	p.require(err == nil)
	return int(n)
}

func (p *parser) parse() *Type {
	t, start := new(Type), p.rest
	if !p.require(len(p.enclosing) < maxNesting) {
		return t
	}
	if p.accept("^") {
		if level := p.number(); p.require(level < len(p.enclosing)) {
			return p.enclosing[level]
		}
		return t
	}
	p.enclosing = append(p.enclosing, t)
	switch {
	case p.accept("*"):
		t.Kind, t.Elem = reflect.Pointer, p.parse()
	case p.accept("[]"):
		t.Kind, t.Elem = reflect.Slice, p.parse()
	case p.accept("["):
		t.Kind, t.Length = reflect.Array, p.number()
		p.require(p.accept("]"))
		t.Elem = p.parse()
	case p.accept("map["):
		t.Kind, t.Key = reflect.Map, p.parse()
		p.require(p.accept("]"))
		t.Elem = p.parse()
	case p.accept("{"):
		for t.Kind = reflect.Struct; !p.accept("}") && p.require(t.Fields == nil || p.accept("; ")); {
			name := p.word()
			p.require(p.accept(" "))
			t.Fields = append(t.Fields, Field{name, p.parse()})
		}
	default:
		t.Kind = p.scalar(p.word())
	}
	p.enclosing, t.Text = p.enclosing[:len(p.enclosing)-1], start[:len(start)-len(p.rest)]
	return t
}

func (p *parser) scalar(name string) reflect.Kind {
	for kind := reflect.Bool; kind <= reflect.String; kind++ {
		if kind.String() == name && (kind <= reflect.Complex128 || kind == reflect.String) {
			return kind
		}
	}
	p.require(name == "time" || name == "binary")
	return reflect.Invalid
}

type pair [2]*Type

// Equal reports whether two types have the same encoding and the same names of fields.
func Equal(a, b *Type) bool { return equal(a, b, map[pair]bool{}) }

func equal(a, b *Type, assumed map[pair]bool) bool {
	if a == nil || b == nil || assumed[pair{a, b}] {
		return (a == nil) == (b == nil)
	}
	assumed[pair{a, b}] = true
	if a.Kind != b.Kind || a.Kind == reflect.Invalid && a.Text != b.Text || a.Length != b.Length || len(a.Fields) != len(b.Fields) {
		return false
	}
	for i, f := range a.Fields {
		if f.Name != b.Fields[i].Name || !equal(f.Type, b.Fields[i].Type, assumed) {
			return false
		}
	}
	return equal(a.Key, b.Key, assumed) && equal(a.Elem, b.Elem, assumed)
}
