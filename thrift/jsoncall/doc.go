// SPDX-License-Identifier: Apache-2.0

// Package jsoncall is the former name of thrift/extension.
//
// Deprecated: Use package thrift/extension.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package jsoncall
