// SPDX-License-Identifier: Apache-2.0

// Package witness is the one call that gust's supervisors answer beside Storm's: whether another supervisor lives as they see it. Nimbus asks
// before it takes one that it does not hear for lost, since the way between the two may be all that is broken.
//
// On the wire it has the form of Storm's isTopologyNameAllowed, a string that is answered by a bool. It names a supervisor and no address,
// so that nobody can use it to try out ports. Who is asked when is for package nimbus to say, where a supervisor is for package supervisor.
package witness
