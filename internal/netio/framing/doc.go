// SPDX-License-Identifier: Apache-2.0

// Package framing reads and writes frames that consist of a JSON head and a raw body. Supervisors and gateways exchange them.
// Storm has no equivalent.
//
// A frame begins with the lengths of its head and of its body, each a little-endian u32.
package framing
