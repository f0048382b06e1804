// SPDX-License-Identifier: Apache-2.0

// Package jsoncall is the former name of thrift/extension.
//
// Deprecated: Use package thrift/extension.
package jsoncall
