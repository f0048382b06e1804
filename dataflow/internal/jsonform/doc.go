// SPDX-License-Identifier: Apache-2.0

// Package jsonform converts values to and from JSON with package encoding/json, and makes up for what that package would lose in silence.
// The format JSON uses it, and so do the connectors that store a field as JSON.
package jsonform
