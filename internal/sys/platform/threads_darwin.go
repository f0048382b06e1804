// SPDX-License-Identifier: Apache-2.0

// This file has what concerns the kernel's scheduler on macOS.

package platform

// Yield does nothing on macOS.
func Yield() {}
