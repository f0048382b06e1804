// SPDX-License-Identifier: Apache-2.0

// Package certs creates X.509 certificates and writes them as PEM, for "gust site init" and "gust secure".
package certs
