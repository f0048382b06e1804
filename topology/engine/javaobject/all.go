// SPDX-License-Identifier: Apache-2.0

package javaobject

// This file reads a stream of several objects.

// ReadAll reads all values of a stream, which have the types of Part.Values. Its memory is in proportion to the length of data, of which it
// reads at most MaxSize bytes. With an error, it returns the values before it.
func ReadAll(data []byte) (values []any, _ error) {
	r, err := open(data[:min(len(data), MaxSize)])
	if err != nil {
		return nil, err
	}
	r.values = maxValues - 2*len(r.rest) // This allows two values for each byte.
	for len(r.rest) > 0 && err == nil {
		var value any
		if value, err = r.value(); err == nil {
			values = append(values, value)
		}
	}
	if len(data) > MaxSize {
		err = malformed("%d bytes, more than the %d allowed", len(data), MaxSize)
	}
	return values, err
}
