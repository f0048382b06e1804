// SPDX-License-Identifier: Apache-2.0

// Package javaserial has the parts of Java's object serialization that both the Go SDK and topology/engine write: Java's encoding
// of strings, and Storm's partial key grouping, which a topology can declare only as a serialized object.
//
// It uses only the standard library, so that a component's program stays small. topology/engine/javaobject reads and rewrites any object.
package javaserial
