// SPDX-License-Identifier: Apache-2.0

// Package query defines a named stream (Definition), the access that other sites have to it (Grant), and what a subscriber
// asks for (Query). A Run evaluates a query row by row, and sheds rows under overload. The package performs no I/O, and
// receives rows and the time as arguments. Package stream stores and transports the rows. Storm has no equivalent.
package query
