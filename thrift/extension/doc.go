// SPDX-License-Identifier: Apache-2.0

// Package extension is the API that gust adds to Storm's Thrift services. calls.go lists every call with its size limit, and
// errors.go lists the error codes.
//
// On the wire, a call has the form of Storm's getTopologyConf: a string is answered by a string, and both hold JSON. A refusal is
// a NotAliveException with the reason, whatever its cause, because older clients understand nothing else. The [Code] travels
// beside it in a field that those clients skip.
//
// To add a call, list it in calls.go, define its payloads in the package that owns the subject, and [Bind] them there. This package
// cannot import the payloads, because their packages lie in higher layers. Then register the handler in Nimbus's Thrift processor.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package extension
