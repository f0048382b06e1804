// SPDX-License-Identifier: Apache-2.0

package avro

// This file parses schemas. Like Confluent's clients, it checks neither names nor defaults: registries hold schemas in which they break the
// specification, and a reader needs only the structure.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// kind is a type of Avro's specification.
type kind string

const (
	kindNull    kind = "null"
	kindBoolean kind = "boolean"
	kindInt     kind = "int"
	kindLong    kind = "long"
	kindFloat   kind = "float"
	kindDouble  kind = "double"
	kindBytes   kind = "bytes"
	kindString  kind = "string"
	kindFixed   kind = "fixed"
	kindEnum    kind = "enum"
	kindArray   kind = "array"
	kindMap     kind = "map"
	kindRecord  kind = "record"
	kindUnion   kind = "union"
)

func (k kind) in(kinds ...kind) bool { return slices.Contains(kinds, k) }

// node is a schema. That of a recursive record refers to itself.
type node struct {
	kind kind
	logical
	// name is the full name of a record, an enum or a fixed type.
	name    string
	aliases []string
	size    int
	// fallback is the default of an enum, or "".
	symbols  []string
	fallback string
	// items has the elements of an array or the values of a map.
	items    *node
	branches []*node
	fields   []field
}

type field struct {
	name    string
	aliases []string
	of      *node
	// initial is the default as package encoding/json decodes it, with numbers as text.
	initial    any
	hasInitial bool
}

func (n *node) String() string {
	if n.name != "" {
		return fmt.Sprintf("%s %s", n.kind, n.name)
	}
	if n.label != "" {
		return fmt.Sprintf("%s (%s)", n.kind, n.label)
	}
	return string(n.kind)
}

func shortName(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// nullBranch returns the index of null in a union, or -1.
func (n *node) nullBranch() int {
	return slices.IndexFunc(n.branches, func(b *node) bool { return b.kind == kindNull })
}

// names has the named types so far.
type names map[string]*node

// parseSchema parses a schema after those that it refers to.
func parseSchema(text string, referenced ...string) (n *node, err error) {
	known := names{}
	for _, text := range append(slices.Clone(referenced), text) {
		tree, err := parseJSON(text)
		if err != nil {
			return nil, err
		}
		if n, err = known.parse(tree, ""); err != nil {
			return nil, err
		}
	}
	return n, nil
}

func parseJSON(text string) (tree any, err error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if err = decoder.Decode(&tree); err == nil && strings.TrimSpace(text[decoder.InputOffset():]) != "" {
		err = errors.New("there is more after the end of the JSON value")
	}
	return tree, err
}

func (known names) parse(tree any, namespace string) (*node, error) {
	switch tree := tree.(type) {
	case string:
		if kind(tree).in(kindNull, kindBoolean, kindInt, kindLong, kindFloat, kindDouble, kindBytes, kindString) {
			return &node{kind: kind(tree)}, nil
		}
		if n := cmp.Or(known[fullName(tree, namespace)], known[tree]); n != nil {
			return n, nil
		}
		return nil, fmt.Errorf("the type %.100q is not defined", tree)
	case []any:
		n := &node{kind: kindUnion}
		for _, element := range tree {
			branch, err := known.parse(element, namespace)
			if err != nil {
				return nil, err
			}
			if branch.kind == kindUnion {
				return nil, errors.New("a union has another as a branch")
			}
			n.branches = append(n.branches, branch)
		}
		return n, nil
	case map[string]any:
		return known.parseObject(tree, namespace)
	}
	return nil, fmt.Errorf("%.100s is not a type", fmt.Sprint(tree))
}

func fullName(name, namespace string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}

func (known names) parseObject(object map[string]any, namespace string) (n *node, err error) {
	k := kind(textOf(object["type"]))
	if k == "error" {
		k = kindRecord
	}
	n = &node{kind: k}
	switch k {
	case kindArray:
		n.items, err = known.parse(object["items"], namespace)
	case kindMap:
		n.items, err = known.parse(object["values"], namespace)
	case kindRecord, kindEnum, kindFixed:
		err = known.parseNamed(n, object, namespace)
	default:
		if n, err = known.parse(object["type"], namespace); err != nil || n.name != "" || k == "" {
			return n, err
		}
	}
	n.logical = logicalOf(n, object)
	return n, err
}

func (known names) parseNamed(n *node, object map[string]any, namespace string) error {
	if own, found := object["namespace"].(string); found {
		namespace = own
	}
	if textOf(object["name"]) == "" {
		return fmt.Errorf("a type %s has no name", n.kind)
	}
	n.name = fullName(textOf(object["name"]), namespace)
	n.aliases = textsOf(object["aliases"])
	known[n.name] = n
	var valid bool
	switch n.kind {
	case kindFixed:
		n.size, valid = numberOf(object["size"])
		valid = valid && n.size >= 0
	case kindEnum:
		symbols, isList := object["symbols"].([]any)
		n.symbols = textsOf(symbols)
		n.fallback = textOf(object["default"])
		valid = isList && len(n.symbols) == len(symbols)
	default:
		if fields, isList := object["fields"].([]any); isList {
			return known.parseFields(n, fields)
		}
	}
	if !valid {
		return fmt.Errorf("the %v lacks its fields, its symbols or its size", n)
	}
	return nil
}

func (known names) parseFields(record *node, list []any) error {
	namespace := strings.TrimSuffix(strings.TrimSuffix(record.name, shortName(record.name)), ".")
	seen := map[string]bool{}
	for _, element := range list {
		object, _ := element.(map[string]any)
		f := field{name: textOf(object["name"]), aliases: textsOf(object["aliases"])}
		if f.name == "" || seen[f.name] {
			return fmt.Errorf("the %v has a field without a name, or two with the name %q", record, f.name)
		}
		seen[f.name] = true
		f.initial, f.hasInitial = object["default"]
		tree := object["type"]
		if kind(textOf(tree)).in(kindArray, kindMap, kindEnum, kindFixed, kindRecord) && known[fullName(textOf(tree), namespace)] == nil {
			tree = object // Some writers put the attributes of the type into its field.
		}
		var err error
		if f.of, err = known.parse(tree, namespace); err != nil {
			return fmt.Errorf("field %s: %w", f.name, err)
		}
		liftLogical(f.of, object)
		record.fields = append(record.fields, f)
	}
	return nil
}

// liftLogical applies a logical type that a writer has put beside the type of a field, instead of into it.
func liftLogical(n *node, field map[string]any) {
	if at := slices.IndexFunc(n.branches, func(b *node) bool { return b.kind != kindNull }); at >= 0 {
		n = n.branches[at]
	}
	if n.name == "" && n.meaning == plain && field["logicalType"] != nil {
		n.logical = logicalOf(n, field)
	}
}

func textOf(value any) string {
	text, _ := value.(string)
	return text
}

func textsOf(value any) (texts []string) {
	list, _ := value.([]any)
	for _, element := range list {
		if text, ok := element.(string); ok {
			texts = append(texts, text)
		}
	}
	return texts
}

// numberOf also accepts a number in a string.
func numberOf(value any) (int, bool) {
	n, err := json.Number(fmt.Sprint(value)).Int64()
	return int(n), err == nil && n == int64(int32(n))
}
