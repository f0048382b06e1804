// SPDX-License-Identifier: Apache-2.0

// Package recovery decides from which checkpoint a dataflow continues after a failure, a move or an upgrade. Every worker calls [Decide]
// with the same reports, and so reaches the same answer without a coordinator. The package also defines the engine's stored records.
package recovery
