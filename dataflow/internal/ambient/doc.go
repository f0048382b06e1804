// SPDX-License-Identifier: Apache-2.0

// Package ambient passes what a worker knows about its topology to the connectors that run Storm's components. It travels in the context
// with which a source or a sink is opened, so neither the engine nor the public interfaces know of it.
package ambient
