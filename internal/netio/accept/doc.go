// SPDX-License-Identifier: Apache-2.0

// Package accept has the accept loop of gust's TCP servers, other than those for HTTP.
//
// Loop survives a shortage of file descriptors. Serve builds on it, and keeps idle unauthenticated connections from locking out
// other clients. Neither reads from or writes to a connection.
package accept
