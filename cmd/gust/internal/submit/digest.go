// SPDX-License-Identifier: Apache-2.0

// This file computes the digest by which a repeated submit is recognized.

package submit

import (
	"crypto/sha256"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Digest covers the topology's name, structure, configuration and resources. Call it before AddSecret, whose secret is random.
func (d *Topology) Digest() ([]byte, error) {
	conf, err := d.Conf.JSON()
	if err != nil {
		return nil, fmt.Errorf("conf of the topology: %w", err)
	}
	sum := sha256.New()
	fmt.Fprintf(sum, "%q %q %s", d.Name, conf, canonical(reflect.ValueOf(d.Storm)))
	_, err = d.Pack(sum)
	return sum.Sum(nil), err
}

// canonical returns the same text for equal Thrift values. Their own encoding has the entries of maps in random order.
func canonical(v reflect.Value) string {
	var parts []string
	switch v.Kind() {
	case reflect.Invalid:
		return "nil"
	case reflect.Pointer:
		return canonical(v.Elem())
	case reflect.Struct:
		for _, field := range v.Fields() {
			parts = append(parts, canonical(field))
		}
	case reflect.Slice:
		for _, element := range v.Seq2() {
			parts = append(parts, canonical(element))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			parts = append(parts, canonical(key)+":"+canonical(value))
		}
		slices.Sort(parts)
	default:
		return fmt.Sprintf("%#v", v)
	}
	return "{" + strings.Join(parts, ",") + "}"
}
