// SPDX-License-Identifier: Apache-2.0

// This file reads Storm's Thrift structures and turns them into values that can be printed as JSON.

package admin

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
)

// Supervisors returns the entries of the named supervisors, or of all, by id. That of an unknown supervisor is nil.
func Supervisors(ctx context.Context, state *cluster.State, ids []string) (map[string]any, error) {
	all, err := state.Supervisors(ctx)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 {
		ids = slices.Collect(maps.Keys(all))
	}
	found := map[string]any{}
	for _, id := range ids {
		found[id] = Plain(all[id])
	}
	return found, nil
}

// Assignments returns the assignments of the named topologies, or of all, by id. That of an unknown topology is nil.
func Assignments(ctx context.Context, state *cluster.State, ids []string) (found map[string]any, err error) {
	if len(ids) == 0 {
		if ids, err = state.Assignments(ctx); err != nil {
			return nil, err
		}
	}
	found = map[string]any{}
	for _, id := range ids {
		assignment, err := state.Assignment(ctx, id)
		if err != nil {
			return nil, err
		}
		found[id] = Plain(assignment)
	}
	return found, nil
}

// CredentialKeys returns the sorted keys of a topology's credentials, without their values.
func CredentialKeys(ctx context.Context, state *cluster.State, id string) ([]string, error) {
	credentials, err := state.Credentials(ctx, id)
	if err != nil || credentials == nil {
		return nil, err
	}
	return slices.Sorted(maps.Keys(credentials.Creds)), nil
}

// Plain converts a Thrift structure for encoding/json, which cannot encode the structures and lists that Storm uses as keys of maps.
// Such a key becomes its values, joined by colons. Fields that are not set are left out, and binary fields show only their size.
func Plain(value any) any { return plain(reflect.ValueOf(value)) }

func plain(v reflect.Value) any {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return nil
		}
		return plain(v.Elem())
	case reflect.Struct:
		return plainStruct(v)
	case reflect.Map:
		entries := map[string]any{}
		for key, value := range v.Seq2() {
			entries[keyText(key)] = plain(value)
		}
		return entries
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			return fmt.Sprintf("<%d bytes>", v.Len())
		}
		list := make([]any, v.Len())
		for i := range list {
			list[i] = plain(v.Index(i))
		}
		return list
	default:
		return v.Interface()
	}
}

func plainStruct(v reflect.Value) map[string]any {
	fields := map[string]any{}
	for i := range v.NumField() {
		field, value := v.Type().Field(i), v.Field(i)
		if kind := value.Kind(); (kind == reflect.Pointer || kind == reflect.Map || kind == reflect.Slice) && value.IsNil() {
			continue
		}
		name, _, _ := strings.Cut(field.Tag.Get("thrift"), ",")
		name = cmp.Or(name, snakeCase(field.Name))
		fields[name] = plain(value)
		if text, ok := fields[name].(string); ok && name == "json_conf" && json.Valid([]byte(text)) {
			fields[name] = json.RawMessage(text)
		}
	}
	return fields
}

// snakeCase gives the Thrift name of a field of a structure that is not generated, and so has no tags.
func snakeCase(name string) string {
	var words strings.Builder
	for i, r := range name {
		if i > 0 && r >= 'A' && r <= 'Z' {
			words.WriteByte('_')
		}
		words.WriteRune(r)
	}
	return strings.ToLower(words.String())
}

func keyText(v reflect.Value) string {
	var parts []string
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Struct:
		for _, field := range v.Fields() {
			parts = append(parts, keyText(field))
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			parts = append(parts, keyText(v.Index(i)))
		}
	default:
		return fmt.Sprint(v)
	}
	return strings.Join(parts, ":")
}
