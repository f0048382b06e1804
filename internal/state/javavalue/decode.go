// SPDX-License-Identifier: Apache-2.0

// This file decodes a value.

package javavalue

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"unicode/utf16"

	"github.com/gust-stream/gust/tuple"
)

const (
	maxDepth  = 10_000
	maxValues = 8 << 20
)

var (
	// ErrUnknownClass means that the table of classes lacks the class of an object.
	ErrUnknownClass = errors.New("an object's class is not in the table of classes")

	errShort = errors.New("the value ends too early")
)

// Decode decodes one value, which may refer to data. With an error, it returns a Partial node with what came before the error, or nil.
func Decode(data []byte, classes Classes) (any, error) {
	d := decoder{rest: data, classes: classes}
	if len(data) > 0 && data[0] == tagStreams {
		d.readStreams()
	}
	value := d.value()
	if d.err == nil && len(d.rest) > 0 {
		return nil, fmt.Errorf("%d bytes follow the value", len(d.rest))
	}
	return value, d.err
}

// BeginningOfString returns the UTF-8 in the first bytes of a long string.
func BeginningOfString(data []byte) (text []byte, ok bool) {
	d := decoder{rest: data}
	tag, _ := d.fixed(1), d.unsigned()
	return d.rest, tag == tagUTF8 && d.err == nil
}

// decoder keeps its first error, after which it reads only zeros.
type decoder struct {
	rest          []byte
	classes       Classes
	numbered      []any
	serial        serialStreams
	depth, values int
	err           error
}

func (d *decoder) fail(err error) {
	if d.err == nil {
		d.err, d.rest = err, nil
	}
}

func (d *decoder) take(n uint64) (taken []byte) {
	if n > uint64(len(d.rest)) {
		d.fail(errShort)
		return nil
	}
	taken, d.rest = d.rest[:n:n], d.rest[n:]
	return taken
}

func (d *decoder) fixed(size uint64) uint64 {
	var bits [8]byte
	copy(bits[:], d.take(size))
	return binary.LittleEndian.Uint64(bits[:])
}

func (d *decoder) unsigned() uint64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 {
		d.fail(errShort)
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) signed() int64 {
	n := d.unsigned()
	return int64(n>>1) ^ -int64(n&1)
}

func (d *decoder) name() string {
	name, ok := d.scalar(d.fixed(1)).(string)
	if !ok {
		d.fail(errors.New("a name is not a string"))
	}
	return name
}

func (d *decoder) value() any { return d.nested(d.tagged) }

// nested reads a value one level deeper, within the limits. After an error it returns only what Decode promises.
func (d *decoder) nested(read func() any) any {
	if d.values++; d.values > maxValues || d.depth == maxDepth {
		d.fail(fmt.Errorf("the value has more than %d parts or %d levels", maxValues, maxDepth))
	}
	if d.err != nil {
		return nil
	}
	d.depth++
	value := read()
	if d.depth--; d.err == nil {
		return value
	}
	if n, ok := value.(*Node); ok && n.Kind != Simple && len(n.Items) > 0 {
		n.Partial = true
		return n
	}
	return nil
}

func (d *decoder) tagged() any {
	switch tag := d.fixed(1); tag {
	case tagEnum, tagConstant:
		class := d.name()
		name := d.name()
		constant := simple(class, class+"."+name)
		if tag == tagEnum {
			constant.enum = name
		}
		return constant
	case tagMark:
		return marked(d.fixed(8))
	case tagSkipped:
		return simple("transient field", "(not stored)")
	case tagOriginal:
		d.take(8)
		return d.value()
	case tagReference:
		return choose(d, d.numbered, d.unsigned(), "object")
	case tagUTF16: // A Go string cannot hold a lone surrogate, so this one would have another hash code than in Java.
		var units []uint16
		for left := d.unsigned(); left > 0 && d.err == nil; left-- {
			units = append(units, uint16(d.unsigned()))
		}
		return simple("String with a lone surrogate", string(utf16.Decode(units)))
	case tagPrimitives:
		array := d.primitives()
		d.numbered = append(d.numbered, array)
		return array
	case tagJDK, tagArray, tagContainer, tagObject, tagSerialized:
		n := &Node{}
		d.numbered = append(d.numbered, n)
		d.fill(n, tag)
		return n
	default:
		return d.scalar(tag)
	}
}

// marked describes an object of which only a name is stored.
func marked(name uint64) *Node {
	const fixturePrefix = 0xF1C7
	switch {
	case name == 0:
		return simple("bolt", "(the bolt)")
	case name>>48 == fixturePrefix:
		return simple("constant or object from prepare", "(a constant or an object from prepare)")
	}
	return simple("lambda or logger", "(a lambda or a logger)")
}

func simple(class string, item any) *Node {
	return &Node{Kind: Simple, Class: class, Items: []any{item}}
}

func choose[T any](d *decoder, all []T, number uint64, what string) (chosen T) {
	if number >= uint64(len(all)) {
		d.fail(fmt.Errorf("no %s has the number %d", what, number))
		return chosen
	}
	return all[number]
}

func (d *decoder) scalar(tag uint64) any {
	switch tag {
	case tagNull:
		return nil
	case tagFalse, tagTrue:
		return tag == tagTrue
	case tagByte:
		return int8(d.signed())
	case tagShort:
		return int16(d.signed())
	case tagChar:
		return tuple.Char(d.signed())
	case tagInt:
		return int32(d.signed())
	case tagLong:
		return d.signed()
	case tagFloat:
		return math.Float32frombits(uint32(d.fixed(4)))
	case tagDouble:
		return math.Float64frombits(d.fixed(8))
	case tagUTF8:
		return string(d.take(d.unsigned()))
	}
	if tag < tagASCII || tag > tagASCII+maxASCII {
		d.fail(fmt.Errorf("unexpected tag %d", tag))
		return nil
	}
	return string(d.take(tag - tagASCII))
}

func (d *decoder) primitives() any {
	letter, length := rune(d.fixed(1)), d.unsigned()
	tag, known := map[rune]uint64{'S': tagShort, 'C': tagChar, 'I': tagInt, 'J': tagLong, 'F': tagFloat, 'D': tagDouble}[letter]
	element := func() any { return d.scalar(tag) }
	switch {
	case letter == 'B':
		return d.take(length)
	case letter == 'Z':
		element = func() any { return d.fixed(1) != 0 }
	case !known:
		d.fail(fmt.Errorf("%q is not a primitive type", letter))
	}
	n := &Node{Kind: Collection, Class: "[" + string(letter)}
	for ; length > 0 && d.err == nil; length-- {
		d.add(n, nil, d.nested(element))
	}
	return n
}

func (d *decoder) fill(n *Node, tag uint64) {
	switch tag {
	case tagJDK:
		n.Kind, n.Class = Simple, choose(d, jdkClasses(), d.fixed(1), "JDK class")
		n.Items = []any{readable(n.Class, d.value())}
	case tagArray:
		n.Kind, n.Class = Collection, d.name()
		d.elements(n)
	case tagContainer:
		c := choose(d, containers(), d.fixed(1), "container")
		if n.Kind, n.Class = c.kind, c.class; c.ordered {
			d.value()
		}
		d.elements(n)
	case tagObject:
		names := d.classes[d.fixed(8)]
		if len(names) == 0 {
			d.fail(ErrUnknownClass)
			return
		}
		n.Kind, n.Class = Object, names[0]
		for i := 1; i < len(names) && d.err == nil; i++ {
			d.add(n, names[i], d.value())
		}
	default:
		d.serialized(n)
	}
}

func (d *decoder) elements(n *Node) {
	for left := d.unsigned(); left > 0 && d.err == nil; left-- {
		var key any
		if n.Kind == Map {
			key = d.value()
		}
		d.add(n, key, d.value())
	}
}

// add appends an item, unless nothing of it could be read.
func (d *decoder) add(n *Node, key, item any) {
	if d.err != nil && item == nil {
		return
	}
	if n.Items = append(n.Items, item); n.Kind == Map || n.Kind == Object {
		n.Keys = append(n.Keys, key)
	}
}
