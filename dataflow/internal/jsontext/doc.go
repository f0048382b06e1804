// SPDX-License-Identifier: Apache-2.0

// Package jsontext finds the end of the ordinary characters in a JSON string, which is most of the work of reading a record.
package jsontext
