// SPDX-License-Identifier: Apache-2.0

// Package federation runs an unchanged JAR over three sites of real processes with Java workers, does harm to them, and counts. It has tests only.
package federation
