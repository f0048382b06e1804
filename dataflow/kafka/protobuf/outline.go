// SPDX-License-Identifier: Apache-2.0

package protobuf

// This file finds the names of the message types in a schema, which is a descriptor in Base64 or the text of a .proto file.

import (
	"encoding/base64"
	"regexp"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// outline has the message types of a file. It lacks those that stand for the entries of maps, as the paths in records do.
type outline []*descriptorpb.DescriptorProto

func outlineOf(schema string) outline {
	var file descriptorpb.FileDescriptorProto
	if data, err := base64.StdEncoding.DecodeString(schema); err == nil && proto.Unmarshal(data, &file) == nil {
		return file.GetMessageType()
	}
	// open has an element for each enclosing pair of braces, which is nil unless they belong to a message.
	root := new(descriptorpb.DescriptorProto)
	open := []*descriptorpb.DescriptorProto{root}
	var before [2]string
	for _, token := range regexp.MustCompile(`(?s)//[^\n]*|/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|\S`).FindAllString(schema, -1) {
		switch parent := open[len(open)-1]; {
		case strings.HasPrefix(token, "/"):
			continue
		case token == "{" && before[0] == "message" && parent != nil:
			message := &descriptorpb.DescriptorProto{Name: new(before[1])}
			parent.NestedType, open = append(parent.NestedType, message), append(open, message)
		case token == "{":
			open = append(open, nil)
		case token == "}" && len(open) > 1:
			open = open[:len(open)-1]
		}
		before = [2]string{before[1], token}
	}
	return root.GetNestedType()
}

// nameAt returns the name of the message type at a path, or "".
func (o outline) nameAt(path []int) (name string) {
	for _, index := range path {
		name = ""
		for _, message := range o {
			if message.GetOptions().GetMapEntry() {
				continue
			}
			if index--; index == -1 {
				name, o = message.GetName(), message.GetNestedType()
				break
			}
		}
		if name == "" {
			break
		}
	}
	return name
}
