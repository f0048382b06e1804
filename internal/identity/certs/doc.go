// SPDX-License-Identifier: Apache-2.0

// Package certs creates X.509 certificates and writes them as PEM, for "gust site init" and "gust secure", and builds pools of them.
package certs
