// SPDX-License-Identifier: Apache-2.0

// Command threesites is a dataflow with a source in each of the sites asia and us, and a sink in eu. The variable WITHOUT_US leaves us out.
package main
