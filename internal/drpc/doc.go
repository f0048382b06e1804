// SPDX-License-Identifier: Apache-2.0

// Package drpc is Storm's distributed RPC server, and a client for it.
//
// A request passes through three steps. A caller submits it, over Thrift or HTTP, and waits. A topology's DRPCSpout polls for it on
// the invocations port. The topology then sends a result or a failure to that port, on any connection, and the caller gets it.
//
// The broker holds the requests. Its invariant is that every admitted request ends exactly once, with a result, a failure, a
// timeout, the caller's departure or the server's shutdown, and that at most one spout fetches it. A request is never repeated,
// because a function may have side effects. Nothing is stored: if the server dies, its callers lose their connections, and the
// next server ignores late results, because its request ids start above the old ones.
//
// Servers share nothing, and need ZooKeeper only to verify worker tokens. A spout tells the topology which server a request came from.
//
// The server has no periodic task. The goroutine of each waiting caller watches that request's time limits.
package drpc
