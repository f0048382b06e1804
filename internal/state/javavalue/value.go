// SPDX-License-Identifier: Apache-2.0

// This file declares the decoded values, and the numbers that stand for their types.

package javavalue

import (
	"hash/fnv"
	"strings"
)

const (
	tagNull = iota
	tagFalse
	tagTrue
	tagByte
	tagShort
	tagChar
	tagInt
	tagLong
	tagFloat
	tagDouble
	tagUTF8
	tagUTF16
	tagEnum
	tagJDK
	tagPrimitives
	tagArray
	tagContainer
	tagObject
	tagReference
	tagSerialized
	tagStreams
	tagMark
	tagOriginal
	tagConstant
	tagSkipped

	tagASCII = 0x80
	maxASCII = 126
)

// Kind says what the items of a Node are.
type Kind uint8

// The kinds of nodes.
const (
	// List is a java.util.List, and Collection is an array or any other collection.
	List Kind = iota
	Collection
	// Map has a key for each item, and Object the name of a field.
	Map
	Object
	// Simple has one item, which stands for it. Enum constants and JDK values such as UUID are of this kind.
	Simple
)

// Node is a value that is not nil, a bool, a sized integer or float, a tuple.Char, a string or a []byte. Nodes may form cycles.
type Node struct {
	Kind Kind
	// Class lacks the package if the format has a number for it.
	Class       string
	Keys, Items []any
	// Partial is set if decoding has ended within this node.
	Partial bool
	// enum is the name of an enum's constant, or is empty.
	enum string
}

// Classes is a state's table of classes. It has the name and then the fields of each class, by its id.
type Classes map[uint64][]string

// ParseClasses reads a table of classes.
func ParseClasses(table []byte) Classes {
	classes := Classes{}
	for line := range strings.Lines(string(table)) {
		line = strings.TrimSuffix(line, "\n")
		id := fnv.New64a()
		id.Write([]byte(line))
		names := strings.Split(line, "\t")
		for i := range names {
			names[i], _, _ = strings.Cut(names[i], ":")
		}
		classes[id.Sum64()] = names
	}
	return classes
}

// container describes a constant of Java's ContainerType. An ordered one stores its comparator or access order.
type container struct {
	class   string
	kind    Kind
	ordered bool
}

func containers() []container {
	return []container{
		{"ArrayList", List, false},
		{"Values", List, false},
		{"LinkedList", List, false},
		{"ArrayDeque", Collection, false},
		{"ConcurrentLinkedQueue", Collection, false},
		{"HashSet", Collection, false},
		{"LinkedHashSet", Collection, false},
		{"TreeSet", Collection, true},
		{"PriorityQueue", Collection, true},
		{"HashMap", Map, false},
		{"LinkedHashMap", Map, true},
		{"TreeMap", Map, true},
		{"ConcurrentHashMap", Map, false},
	}
}

// jdkClasses lists the classes of Java's ValueType.
func jdkClasses() []string {
	return []string{
		"BigInteger", "BigDecimal", "UUID", "Instant", "Duration", "LocalDate", "LocalDateTime", "OptionalInt", "OptionalLong", "OptionalDouble",
		"Charset", "Optional", "Date", "AtomicInteger", "AtomicLong", "AtomicBoolean", "StringBuilder", "BitSet", "ByteBuffer",
		"IntSummaryStatistics", "LongSummaryStatistics", "DoubleSummaryStatistics",
	}
}
