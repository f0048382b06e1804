// SPDX-License-Identifier: Apache-2.0

package codec

import (
	"errors"
	"reflect"

	"github.com/gust-stream/gust/internal/format/statetype"
)

// Upgrader returns the function that stores a value of one type, converts its encoding as an upgrade does, and decodes it as the other type.
func Upgrader(from, to reflect.Type) (func(reflect.Value) (reflect.Value, error), error) {
	old, _, err := codersOf(from)
	next, _, nextErr := codersOf(to)
	if err := errors.Join(err, nextErr); err != nil {
		return nil, err
	}
	stored, err := statetype.Compare("process/1; state "+old.signature, "process/1; state "+next.signature, nil)
	if err != nil {
		return nil, err
	}
	convert, err := converterTo(to, stored[0], nil)
	return func(v reflect.Value) (reflect.Value, error) {
		result := reflect.New(to)
		data, err := old.append(nil, v.Addr().UnsafePointer(), level{})
		if err == nil {
			data, _, err = convert(nil, data)
		}
		if err == nil {
			_, err = next.decode(data, result.UnsafePointer(), level{})
		}
		return result.Elem(), err
	}, err
}
