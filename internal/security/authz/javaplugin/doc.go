// SPDX-License-Identifier: Apache-2.0

// Package javaplugin runs a daemon's Java classes for access control in the plug-in host: authorizers, a mapping from principals to users,
// and a mapping from users to groups. Without such a class, it starts nothing.
//
// The invariant is that only a plug-in's own answer allows anything. An exception, a timeout and a host that is down all deny. For that
// reason, a daemon does not serve until the classes are loaded, and Nimbus runs them in another JVM than its scheduler and its
// credential renewers, whose failures would otherwise lock everybody out.
//
// Decisions are never cached, because an authorizer may depend on anything. Users and groups are, but failures to find them are not.
package javaplugin
