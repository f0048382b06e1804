// SPDX-License-Identifier: Apache-2.0

// Command patients has bolts that get the ailments after which they are named once the file "onset" exists in the directory test.out.
package main
