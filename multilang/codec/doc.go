// SPDX-License-Identifier: Apache-2.0

// Package codec reads and writes the messages of the multilang protocol, either as JSON with "end" lines, as in Storm, or as
// msgpack, framed as in pystorm. Both the parent and the child process use it. It corresponds to Storm's JsonSerializer, but
// preserves values that Storm loses: integers of any size, NaN, the infinities, and lone surrogates, which a string holds as
// their three WTF-8 bytes.
//
// The package encodes values and frames messages, but does not interpret them.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package codec
