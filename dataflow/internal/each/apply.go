// SPDX-License-Identifier: Apache-2.0

package each

// This file has the loop.

// Apply sets each result to what f returns for the value with the same index. If f panics, *at is that index.
//
// The compiler would copy values[i] to a temporary and at once from there to the argument. For a large record that read waits for the
// write, which costs more than a simple function does. So each record is copied one call ahead, to two variables in turn.
func Apply[T, U any](f func(T) U, values []T, results []U, at *int) {
	if len(values) == 0 {
		return
	}
	results = results[:len(values)]
	i, even := 0, values[0]
	for ; i+2 < len(values); i += 2 {
		odd := values[i+1]
		*at = i
		results[i] = f(even)
		even = values[i+2]
		*at = i + 1
		results[i+1] = f(odd)
	}
	for ; i < len(values); i++ {
		*at = i
		results[i] = f(values[i])
	}
}
