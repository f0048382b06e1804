// SPDX-License-Identifier: Apache-2.0

// Package jsoncall carries the calls that gust's Nimbus answers beside Storm's. What they mean is for their own packages to say.
//
// On the wire each has the form of Storm's getTopologyConf: a string that is answered by a string, both JSON, or by a NotAliveException with
// the reason for a refusal.
package jsoncall
