// SPDX-License-Identifier: Apache-2.0

// Package frame encodes the binary batches that a Go worker exchanges with the Python package gust.
//
// The worker offers batches by setting GUST_MULTILANG_BATCHES=1 in a child's environment, so the handshake stays as Storm has it. A
// child accepts by adding "batches":1 to its answer. Everything that it writes after that answer is a frame. The worker may still
// write JSON, because heartbeats can be sent before the answer arrives, and the child tells the two apart by their first byte.
//
// A frame is the byte 0xC6, a big-endian 32-bit length, and one value in version 2 of the format of Python's marshal module. The
// header is that of msgpack's bin 32, so a codec.Reader for msgpack splits a stream into frames. The values are:
//
//	to a bolt    (component, stream, task, [(id,), [value, ...], (id,), [value, ...], ...])
//	to a spout   [command, argument, command, argument, ...], which is answered with one sync
//	from either  [item, ...], with at most MaxItems of them
//
// The argument of "next" is the number of tuples that the spout has room for. An item is one of these:
//
//	id                              an ack
//	(stream, link, (value, ...))    an emit; the link is a tuple of anchors, or a spout's message id or None
//	bytes                           any multilang message, as JSON
//
// The values of an emit are scalars. A child sends an emit with lists or maps as JSON, so the decoder needs no recursion. In both
// directions, a value arrives exactly as it would have through JSON.
package frame
