// SPDX-License-Identifier: Apache-2.0

// Command program is the topology or the dataflow of package large, as its environment selects.
package main
