// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file finds the message types and their fields in a schema, which is a descriptor in Base64 or the text of a .proto file.

import (
	"encoding/base64"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// outline is a message type, or the file that has them.
type outline struct {
	// name is the full name, or the package of a file.
	name   string
	parent *outline
	nested []*outline
	enums  []string
	fields []field
	// entry says that the type stands for the entries of a map. implied says that the text has only the map, and not this type.
	entry, implied bool
	// files has a file itself and those that it imports.
	files []*outline
}

type field struct {
	name   string
	number int
	// of is the name of a scalar type, or that of a message or an enum as the schema has it.
	of       string
	repeated bool
	// jsonName says that the schema states the field's name in JSON.
	jsonName bool
}

func (o *outline) add(name string) *outline {
	message := &outline{name: strings.TrimPrefix(o.name+"."+name, "."), parent: o}
	o.nested = append(o.nested, message)
	return message
}

func shortName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// outlineOf returns that of a schema, whose fields may refer to the types of the imported ones.
func outlineOf(schema string, imported ...string) *outline {
	files := []*outline{fileOf(schema)}
	for _, other := range imported {
		files = append(files, fileOf(other))
	}
	for _, file := range files {
		file.files = files
	}
	return files[0]
}

func fileOf(schema string) *outline {
	var file descriptorpb.FileDescriptorProto
	if data, err := base64.StdEncoding.DecodeString(schema); err == nil && proto.Unmarshal(data, &file) == nil {
		root := &outline{name: file.GetPackage()}
		root.addDescriptors(file.GetMessageType(), file.GetEnumType())
		return root
	}
	tokens := regexp.MustCompile(`(?s)//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[\w.]+|\S`).FindAllString(schema, -1)
	tokens = slices.DeleteFunc(tokens, func(token string) bool { return strings.HasPrefix(token, "/") })
	root := new(outline)
	if at := slices.Index(tokens, "package"); at >= 0 && at+2 < len(tokens) && tokens[at+2] == ";" {
		root.name = tokens[at+1]
	}
	root.parse(tokens)
	return root
}

func (o *outline) addDescriptors(messages []*descriptorpb.DescriptorProto, enums []*descriptorpb.EnumDescriptorProto) {
	for _, enum := range enums {
		o.enums = append(o.enums, enum.GetName())
	}
	for _, descriptor := range messages {
		message := o.add(descriptor.GetName())
		message.entry = descriptor.GetOptions().GetMapEntry()
		for _, f := range descriptor.GetField() {
			of := f.GetTypeName()
			if of == "" {
				of = strings.ToLower(strings.TrimPrefix(f.GetType().String(), "TYPE_"))
			}
			repeated := f.GetLabel() == descriptorpb.FieldDescriptorProto_LABEL_REPEATED
			message.fields = append(message.fields, field{f.GetName(), int(f.GetNumber()), of, repeated, f.JsonName != nil})
		}
		message.addDescriptors(descriptor.GetNestedType(), descriptor.GetEnumType())
	}
}

// parse reads the statements of a file.
func (o *outline) parse(tokens []string) {
	// open has an element for each enclosing pair of braces. It is the message that their statements belong to, or nil.
	open := []*outline{o}
	start := 0
	brackets := 0
	for i, token := range tokens {
		within := open[len(open)-1]
		switch {
		case token == "[":
			brackets++
		case token == "]":
			brackets--
		case brackets > 0:
		case token == "{":
			open = append(open, within.open(tokens[start:i], len(open)))
			start = i + 1
		case token == "}" && len(open) > 1:
			open = open[:len(open)-1]
			start = i + 1
		case token == ";":
			within.addField(tokens[start:i])
			start = i + 1
		}
	}
}

// open returns the message for the statements in the braces that follow a heading.
func (o *outline) open(heading []string, depth int) *outline {
	switch {
	case o == nil || len(heading) < 2 || depth > maxNesting:
	case heading[0] == "message":
		return o.add(heading[1])
	case heading[0] == "oneof":
		return o
	case heading[0] == "enum":
		o.enums = append(o.enums, heading[1])
	case heading[1] == "group" && len(heading) >= 5:
		o.addField(slices.Concat(heading[:1], []string{heading[2], strings.ToLower(heading[2])}, heading[3:]))
		return o.add(heading[2])
	}
	return nil
}

// addField ignores a statement that is no field.
func (o *outline) addField(words []string) {
	equals := slices.Index(words, "=")
	if o == nil || equals < 2 || equals+1 == len(words) {
		return
	}
	if words[0] == "option" {
		o.entry = o.entry || words[1] == "map_entry" && words[equals+1] == "true"
		return
	}
	number, err := strconv.ParseInt(words[equals+1], 0, 32)
	if err != nil {
		return
	}
	f := field{words[equals-1], int(number), words[equals-2], words[0] == "repeated", slices.Contains(words[equals:], "json_name")}
	if words[0] == "map" && equals == len([]string{"map", "<", "key", ",", "value", ">", "name"}) {
		entry := o.add(f.name + "#entry")
		entry.entry = true
		entry.implied = true
		entry.fields = []field{{name: "key", number: 1, of: words[2]}, {name: "value", number: 2, of: words[4]}}
		f.of = "." + entry.name
		f.repeated = true
	}
	o.fields = append(o.fields, f)
}

// The ways of counting the types within a message. Confluent's clients count those that the schema has. Release f870b8cf left out the entries
// of maps. A client that has the descriptor counts them all, even if the registry has a text that implies them.
func countsStated(o *outline) bool { return !o.implied }
func countsOwn(o *outline) bool    { return !o.entry }
func countsAll(*outline) bool      { return true }

// at returns the message type at a path, or nil.
func (o *outline) at(path []int, counts func(*outline) bool) *outline {
	for _, index := range path {
		counted := 0
		at := slices.IndexFunc(o.nested, func(message *outline) bool {
			if counts(message) {
				counted++
			}
			return counted == index+1 && index >= 0
		})
		if at < 0 {
			return nil
		}
		o = o.nested[at]
	}
	return o
}

// path returns the path to a message type, as Confluent's clients count it.
func (o *outline) path() (path []int) {
	for ; o.parent != nil; o = o.parent {
		before := o.parent.nested[:slices.Index(o.parent.nested, o)]
		path = slices.Insert(path, 0, len(slices.DeleteFunc(slices.Clone(before), func(other *outline) bool { return other.implied })))
	}
	return path
}

// all yields the message types within o, at any depth.
func (o *outline) all(yield func(*outline) bool) {
	pending := slices.Clone(o.nested)
	for len(pending) > 0 && yield(pending[0]) {
		pending = append(pending[1:], pending[0].nested...)
	}
}

// find returns the message type within o that has a full name, or nil.
func (o *outline) find(name string) *outline {
	for message := range o.all {
		if message.name == name {
			return message
		}
	}
	return nil
}

// resolve returns the message type that a field of o refers to. It is nil for an enum, and for a type whose file is not known.
func (o *outline) resolve(reference string) (message *outline, isEnum bool) {
	root := o
	for root.parent != nil {
		root = root.parent
	}
	name, isFull := strings.CutPrefix(reference, ".")
	scope := o.name
	if isFull {
		scope = ""
	}
	for {
		full := strings.TrimPrefix(scope+"."+name, ".")
		for _, file := range root.files {
			if message := file.find(full); message != nil {
				return message, false
			}
			isEnum = isEnum || file.hasEnum(full)
		}
		if isEnum || scope == "" {
			return nil, isEnum
		}
		scope = enclosing(scope)
	}
}

// hasEnum reports whether a file has an enum with a full name.
func (o *outline) hasEnum(name string) bool {
	if around := enclosing(name); around != o.name {
		o = o.find(around)
	}
	return o != nil && slices.Contains(o.enums, shortName(name))
}

func enclosing(name string) string { return name[:max(strings.LastIndexByte(name, '.'), 0)] }

// statesJSONNames reports whether each field of a file has its name in JSON, as in the schemas that release f870b8cf registered.
func (o *outline) statesJSONNames() bool {
	for message := range o.all {
		if !message.implied && slices.ContainsFunc(message.fields, func(f field) bool { return !f.jsonName }) {
			return false
		}
	}
	return true
}
