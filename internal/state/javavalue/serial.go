// SPDX-License-Identifier: Apache-2.0

// This file decodes the objects that a value has in Java serialization.

package javavalue

import (
	"cmp"
	"errors"
	"slices"

	"github.com/gust-stream/gust/topology/engine/javaobject"
	"github.com/gust-stream/gust/tuple"
)

// placeholder is the class that stands in a stream for the next value outside it.
const placeholder = "io.github.guststream.internal.codec.SerialStreams$Nested"

// serialStreams has the unread objects of each depth's stream.
type serialStreams struct {
	objects   [][]any
	depth     int
	converted map[any]any
	// err says why a stream has ended early. It matters only when a missing object is needed.
	err error
}

func (d *decoder) readStreams() {
	d.take(1)
	s := &d.serial
	s.converted = map[any]any{}
	for left := d.unsigned(); left > 0 && d.err == nil; left-- {
		if stream := d.take(d.unsigned()); s.err == nil {
			var objects []any
			objects, s.err = javaobject.ReadAll(stream)
			s.objects = append(s.objects, objects)
		}
	}
}

func (d *decoder) serialized(n *Node) {
	s := &d.serial
	if s.depth >= len(s.objects) || len(s.objects[s.depth]) == 0 {
		d.fail(cmp.Or(s.err, errors.New("a serialized object is missing")))
		return
	}
	root := s.objects[s.depth][0]
	s.objects[s.depth] = s.objects[s.depth][1:]
	s.depth++
	value := d.convert(root)
	s.depth--
	if converted, ok := value.(*Node); ok {
		*n = *converted
	} else {
		*n = *simple("serialized object", value)
	}
}

// convert visits objects in the order of their stream, because the values for the placeholders follow in that order.
func (d *decoder) convert(value any) any {
	return d.nested(func() any {
		switch v := value.(type) {
		case uint16:
			return tuple.Char(v)
		case *javaobject.Class:
			if v == nil {
				return nil
			}
			return simple("Class", v.Name)
		case *javaobject.Enum:
			return simple(v.Class.Name, v.Name)
		case *javaobject.Array:
			if _, seen := d.serial.converted[v]; !seen {
				n := &Node{Kind: Collection, Class: v.Class.Name}
				d.serial.converted[v] = n
				d.convertAll(n, v.Values)
			}
			return d.serial.converted[v]
		case *javaobject.Object:
			if _, seen := d.serial.converted[v]; !seen {
				d.serial.converted[v] = d.convertObject(v)
			}
			return d.serial.converted[v]
		}
		return value
	})
}

func (d *decoder) convertAll(n *Node, values []any) {
	for _, value := range values {
		d.add(n, nil, d.convert(value))
	}
}

func (d *decoder) convertObject(o *javaobject.Object) any {
	n := &Node{Kind: Object, Class: o.Class.Name}
	d.serial.converted[o] = n
	if n.Class == placeholder {
		return d.value()
	}
	var entries []any
	for _, part := range o.Parts {
		for _, field := range part.Class.Fields {
			value, stored := part.Values[field.Name]
			if !stored {
				break
			}
			d.add(n, field.Name, d.convert(value))
		}
		written := &Node{Kind: Collection}
		if d.convertAll(written, part.Written); len(written.Items) > 0 {
			d.add(n, "@data", written)
			if slices.Contains([]string{"java.util.HashMap", "java.util.TreeMap", "java.util.Hashtable", "java.util.EnumMap"}, part.Class.Name) {
				entries = written.Items[1:] // A block with the size precedes the keys and values.
			}
		}
	}
	if entries != nil {
		*n = Node{Kind: Map, Class: n.Class}
		for ; len(entries) >= 2; entries = entries[2:] {
			d.add(n, entries[0], entries[1])
		}
	}
	return unwrap(n)
}

// unwrap returns the content of a boxed primitive or of a wrapper from java.util.Collections, and otherwise the node.
func unwrap(n *Node) any {
	if n.Kind != Object || len(n.Items) == 0 {
		return n
	}
	switch n.Class {
	case "java.lang.Boolean", "java.lang.Byte", "java.lang.Short", "java.lang.Character", "java.lang.Integer", "java.lang.Long",
		"java.lang.Float", "java.lang.Double", "java.util.Collections$SynchronizedMap", "java.util.Collections$UnmodifiableMap",
		"java.util.Collections$SynchronizedList", "java.util.Collections$UnmodifiableList", "java.util.Collections$SynchronizedSet",
		"java.util.Collections$UnmodifiableSet":
		return n.Items[0]
	case "java.util.Arrays$ArrayList":
		if array, ok := n.Items[0].(*Node); ok {
			return &Node{Kind: List, Class: n.Class, Items: array.Items}
		}
	}
	return n
}
