// SPDX-License-Identifier: Apache-2.0

// Package pluginhost runs Storm's Java plug-ins for a daemon, in a JVM of its own that is called the host. The host's source is in
// internal/runtimes/jars/plugins. This package knows nothing of the kinds of plug-ins, so any daemon can use it.
//
// # Protocol
//
// The host inherits two pipes, as descriptor 3 for calls and descriptor 4 for replies. No other process can connect to them, and what
// plug-ins print cannot corrupt them. A frame is a 4-byte big-endian length and at most 64 MiB of JSON:
//
//	call:  {"id": 7, "service": "validator", "method": "validate", "body": {...}}
//	reply: {"id": 7, "body": {...}}  or  {"id": 7, "error": "text"}
//
// The first call goes to the service "host", with the daemon's conf and the list of plug-ins. The host loads and prepares all of them
// before it replies, so a missing class is found at the start. The binary carries the host's JAR, so both ends always have the same
// version.
//
// A service is one kind of plug-in. It has its own thread in the host and at most one call in flight, so a slow scheduler does not
// delay a validator, and the timeout of a call measures that call alone.
//
// # Failures
//
// The invariant is that the host holds nothing that the daemon cannot send again. An exception of a plug-in fails only its call. If a
// call times out, or the host writes anything but a reply to a pending call, the host is killed, because a Java thread cannot be
// stopped in any other way. All calls in flight then fail, and a new host starts after a delay. Calls are never repeated here, since
// the plug-in may have acted already. Only an error that wraps [ErrUnavailable] means that the call was not sent.
//
// If the daemon dies, the host reads the end of its pipe, lets the plug-ins clean up for a moment, and exits.
//
// # Adding a kind of plug-in
//
// Implement the Java interface Service, add it to Host.create, and list a [Plugin] with that service in [Config]. A plug-in that changes
// its arguments returns them in the reply, as the validator and the credential renewers do. One that reads Storm's ReqContext,
// such as an authorizer, needs the caller in the body, and its service sets the context on its own thread. A caller that protects
// something must treat every error as a denial.
package pluginhost
