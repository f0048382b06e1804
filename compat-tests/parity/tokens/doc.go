// SPDX-License-Identifier: Apache-2.0

// Package tokens tests worker tokens, credentials and the Java plug-ins for access control with Storm's own classes and with real
// workers.
package tokens
