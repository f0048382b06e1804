// SPDX-License-Identifier: Apache-2.0

// A Conf as JSON, exact in both directions: what Storm's clients send with a topology and what Nimbus stores.

package config

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/internal/format/javacompat"
)

// maxJSONDepth is how deep lists and maps may be nested: Storm's parser, in Nimbus and in workers, takes no more.
const maxJSONDepth = 400

// ParseJSON reads a JSON object. Integers become int64 (or json.Number beyond it), numbers written with a point or an exponent
// become float64. Of a key given twice the last value counts. An error names the byte offset; it never quotes the text, which may
// hold secrets.
func ParseJSON(data []byte) (Conf, error) {
	v, err := parseJSONValue(data)
	if err != nil {
		return nil, fmt.Errorf("parse conf as json: %w", err)
	}
	m, ok := v.(map[string]any)
	if !ok {
		return nil, fmt.Errorf("parse conf as json: want an object, have %s", kind(v))
	}
	return m, nil
}

// parseJSONValue reads exactly one JSON value of any type.
func parseJSONValue(data []byte) (any, error) {
	dec := json.NewDecoder(bytes.NewReader(data))
	dec.UseNumber()
	var v any
	if err := dec.Decode(&v); err != nil {
		if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
			return nil, fmt.Errorf("syntax error at byte %d", syntax.Offset)
		}
		return nil, err
	}
	end := dec.InputOffset()
	if _, err := dec.Token(); !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("text after the value at byte %d", end)
	}
	return fixNumbers(v, 0)
}

// fixNumbers replaces every json.Number in v, in place where it can, by the value that Conf holds for it. depth is how many lists and
// maps v lies in.
func fixNumbers(v any, depth int) (any, error) {
	switch v := v.(type) {
	case json.Number:
		return number(string(v))
	case []any:
		if depth == maxJSONDepth {
			return nil, errTooDeep
		}
		for i, e := range v {
			n, err := fixNumbers(e, depth+1)
			if err != nil {
				return nil, err
			}
			v[i] = n
		}
	case map[string]any:
		if depth == maxJSONDepth {
			return nil, errTooDeep
		}
		for k, e := range v {
			n, err := fixNumbers(e, depth+1)
			if err != nil {
				return nil, err
			}
			v[k] = n
		}
	}
	return v, nil
}

var errTooDeep = fmt.Errorf("lists and maps are nested deeper than %d", maxJSONDepth)

// number turns the text of a JSON number into int64, json.Number or float64.
func number(text string) (any, error) {
	if !strings.ContainsAny(text, ".eE") {
		n, err := strconv.ParseInt(text, 10, 64)
		if err == nil {
			return n, nil
		}
		return json.Number(text), nil
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return nil, fmt.Errorf("number %.40s does not fit a double", text)
	}
	return f, nil
}

// JSON writes the conf as one JSON object with sorted keys at every level. A float keeps a point or an exponent, so that it is a
// float again when read; one that JSON cannot express (infinite, not a number) becomes null, as in Storm. A value of a type that
// [Conf] does not list is an error that names its key.
func (c Conf) JSON() ([]byte, error) {
	b, err := marshal(c)
	if err != nil {
		return nil, fmt.Errorf("conf as json: %w", err)
	}
	return b, nil
}

// Decode fills a struct, or a list or map of structs, with a value of a conf, by their JSON tags. A field that they lack is an error:
// a misspelt bound must not be no bound. What the value does not name keeps its content.
func Decode(value, into any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// valueJSON writes the value of one key.
func valueJSON(key string, v any) ([]byte, error) {
	b, err := marshal(v)
	if err != nil {
		return nil, fmt.Errorf("conf as json: %w", under(err, key))
	}
	return b, nil
}

// valueError is a value that JSON has no form for. Where it lies is found out on the way back, since a path that is made on the way
// there costs its length at each level of a conf.
type valueError struct {
	value string
	keys  []string // innermost first
}

func (e *valueError) Error() string {
	keys := slices.Clone(e.keys)
	slices.Reverse(keys)
	return strings.Join(keys, "/") + " holds " + e.value
}

// under adds the key that leads to a fault.
func under(err error, key string) error {
	if fault, ok := errors.AsType[*valueError](err); ok {
		fault.keys = append(fault.keys, key)
	}
	return err
}

func marshal(v any) ([]byte, error) {
	v, err := inDialect(v)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	err = encoder.Encode(v)
	return bytes.TrimSuffix(out.Bytes(), []byte("\n")), err
}

// inDialect returns a copy of a value for encoding/json, with its floats as Java writes them.
func inDialect(v any) (_ any, err error) {
	switch v := v.(type) {
	case nil, bool, int64, int, string:
		return v, nil
	case json.Number:
		if !json.Valid([]byte(v)) {
			return nil, &valueError{value: "an invalid number"}
		}
		return v, nil
	case float64:
		if math.IsInf(v, 0) || math.IsNaN(v) {
			return nil, nil
		}
		return json.Number(javacompat.Double(v)), nil
	case []any:
		list := make([]any, len(v))
		for i, e := range v {
			if list[i], err = inDialect(e); err != nil {
				return nil, under(err, strconv.Itoa(i))
			}
		}
		return list, nil
	case map[string]any:
		m := make(map[string]any, len(v))
		for k, e := range v {
			if m[k], err = inDialect(e); err != nil {
				return nil, under(err, k)
			}
		}
		return m, nil
	case Conf:
		return inDialect(map[string]any(v))
	default:
		return nil, &valueError{value: fmt.Sprintf("a %T", v)}
	}
}

// kind names the type of a Conf value for an error text.
func kind(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case bool:
		return "a boolean"
	case int64, json.Number:
		return "an integer"
	case float64:
		return "a float"
	case string:
		return "a string"
	case []any:
		return "a list"
	case map[string]any, Conf:
		return "a map"
	default:
		return fmt.Sprintf("a %T", v)
	}
}
