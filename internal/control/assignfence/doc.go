// SPDX-License-Identifier: Apache-2.0

// Package assignfence fences the assignments that Nimbus pushes to supervisors.
//
// A push can be delayed for any time, by a pause of its sender or by the network, and may then arrive after those of the next leader.
// Each push therefore carries the term of its sender, in a Thrift field that Storm's supervisor skips. gust's supervisor ignores a push
// from an earlier term than the latest that it has seen, and asks the leader instead. That is always safe, so it does no harm that the
// terms start again when the cluster state is rebuilt.
package assignfence
