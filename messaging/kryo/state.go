// SPDX-License-Identifier: Apache-2.0

// This file reads what Storm's DefaultStateSerializer writes. It numbers strings and primitive types as tuples do, but writes the name of
// every other class, unless the topology has registered it.

package kryo

import (
	"strconv"
)

// maxStateDepth limits the nesting of a state's value.
const maxStateDepth = 32

// StateValue decodes a key or a value that Storm's DefaultStateSerializer has written with Kryo 5. It reads strings, primitive types,
// BigInteger, arrays and the usual collections and maps of these. A collection or an array becomes a []any, except that byte[] becomes
// a []byte. A map becomes a map[string]any if all its keys are strings, and otherwise a list of pairs. Any other class gives an
// *UnknownClassError. Time and memory are proportional to the length of data.
func StateValue(data []byte) (any, error) {
	d := stateDecoder{}
	d.Reset(data)
	d.depth, d.budget = maxStateDepth, len(data)+maxStateNulls
	value, err := d.classAndValue()
	if err == nil && d.Rest() > 0 {
		return nil, d.errorf("bytes follow the value")
	}
	return value, err
}

// maxStateNulls is the allowance for lists of nulls, whose elements take no bytes.
const maxStateNulls = 256

type stateDecoder struct {
	Decoder
	classes []string // the names that have occurred, which are later written as their indexes
}

// stateClass is a class with a number, or one with a name if id is byName.
type stateClass struct {
	id   class
	name string
}

func (d *stateDecoder) classAndValue() (any, error) {
	c, err := d.stateClass()
	if err != nil {
		return nil, err
	}
	return d.value(c)
}

func (d *stateDecoder) stateClass() (stateClass, error) {
	id, err := d.class()
	if err != nil || id != byName {
		return stateClass{id: id}, err
	}
	index, err := d.uvarint()
	if err == nil && int(index) == len(d.classes) {
		var name string
		name, _, err = d.text()
		d.classes = append(d.classes, name)
	}
	if err == nil && int(index) >= len(d.classes) {
		err = d.errorf("class name %d has not occurred", index)
	}
	if err != nil {
		return stateClass{}, err
	}
	return stateClass{byName, d.classes[index]}, nil
}

func (d *stateDecoder) value(c stateClass) (any, error) {
	switch {
	case c.id == null:
		return nil, nil //nolint:nilnil // Java's null
	case c.id > double:
		return nil, &UnknownClassError{ID: uint32(c.id), Name: "registered class " + strconv.Itoa(int(c.id)-2)}
	case c.id != byName:
		return d.body(c.id)
	}
	if d.depth--; d.depth < 0 {
		return nil, d.errorf("values are nested more than %d deep", maxStateDepth)
	}
	defer func() { d.depth++ }()
	switch c.name {
	case "[B":
		return d.octets()
	case "java.math.BigInteger":
		return d.bigInteger()
	case "[I":
		return d.array(integer)
	case "[J":
		return d.array(long)
	case "[D":
		return d.array(double)
	case "[Ljava.lang.String;":
		return d.array(text)
	case "java.util.ArrayList", "java.util.LinkedList", "java.util.ArrayDeque", "java.util.Arrays$ArrayList", "java.util.HashSet",
		"java.util.LinkedHashSet", "org.apache.storm.tuple.Values":
		return d.collection(false, true)
	case "java.util.ImmutableCollections$List12", "java.util.ImmutableCollections$ListN":
		return d.collection(false, false)
	case "java.util.TreeSet":
		return d.collection(true, true)
	case "java.util.HashMap", "java.util.LinkedHashMap", "java.util.concurrent.ConcurrentHashMap":
		return d.entries(false)
	case "java.util.TreeMap":
		return d.entries(true)
	}
	return nil, &UnknownClassError{ID: uint32(byName), Name: c.name}
}

// elements reads n values, and takes them off the budget first.
func (d *stateDecoder) elements(n int, read func() (any, error)) ([]any, error) {
	if d.budget -= n; d.budget < 0 {
		return nil, d.errorf("%d elements are more than the value can hold", n)
	}
	all := make([]any, n)
	for i := range all {
		var err error
		if all[i], err = read(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func (d *stateDecoder) array(of class) (any, error) {
	n, err := d.count("an array", 1)
	if err != nil || n < 0 {
		return nil, err
	}
	return boxed(d.elements(n, func() (any, error) { return d.body(of) }))
}

// skipComparator reads the comparator that follows the length of a sorted collection or map.
func (d *stateDecoder) skipComparator(sorted bool) (err error) {
	if sorted {
		_, err = d.classAndValue()
	}
	return err
}

func (d *stateDecoder) collection(sorted, nullable bool) (any, error) {
	same, n, err := d.flagged()
	if err != nil || n == 0 {
		return nil, err
	}
	if err := d.skipComparator(sorted); err != nil {
		return nil, err
	}
	if !same {
		return boxed(d.elements(n-1, d.classAndValue))
	}
	c, err := d.stateClass()
	nulls := false
	if err == nil && c.id != null && nullable {
		nulls, err = d.bool()
	}
	if err != nil {
		return nil, err
	}
	return boxed(d.elements(n-1, func() (any, error) {
		if nulls && c.id != byName && c.id != text { // The serializers of the other classes write null themselves.
			if there, err := d.bool(); err != nil || !there {
				return nil, err
			}
		}
		return d.value(c)
	}))
}

func (d *stateDecoder) entries(sorted bool) (any, error) {
	n, err := d.count("a map", 2)
	if err != nil || n < 0 {
		return nil, err
	}
	if err := d.skipComparator(sorted); err != nil {
		return nil, err
	}
	flat, err := d.elements(2*n, d.classAndValue)
	if err != nil {
		return nil, err
	}
	named, pairs := map[string]any{}, make([]any, n)
	for i := range pairs {
		pairs[i] = flat[2*i : 2*i+2]
		if name, ok := flat[2*i].(string); ok {
			named[name] = flat[2*i+1]
		}
	}
	if len(named) < n {
		return pairs, nil
	}
	return named, nil
}
