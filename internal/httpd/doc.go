// SPDX-License-Identifier: Apache-2.0

// Package httpd is what the UI, the logviewer and the DRPC server share: listeners with bounds, TLS, who is calling, and what he may do.
// The port for metrics has only the listener ([OnPort]).
//
// [ForUI], [ForLogviewer] and [ForDRPC] read a [Config]; [Config.Listen] opens its ports and [Config.Serve] answers on them. A handler behind
// [Login.Guard] finds the [Caller] in its request's context, and asks an [Authorizer], or [Caller.Among] for rules of its own.
//
// It stands for Jetty as Storm sets it up, and for the servlet filters of ui.filter. The rules themselves are in internal/security/authz. It knows no route.
// A [Negotiator] is the client's side of its Kerberos login.
package httpd
