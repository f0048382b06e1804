// SPDX-License-Identifier: Apache-2.0

// Package javaobject parses Java's object serialization format without Java. It returns class descriptors, fields and custom data
// blocks as plain values, and does not need the classes. It is meant for objects of a few known classes in untrusted input, so it
// limits the size, the nesting depth and the memory that an announced length can allocate.
//
// It returns an error for objects with a custom format without blocks (Externalizable before Java 1.2), for exceptions within a
// stream, and for resets.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package javaobject
