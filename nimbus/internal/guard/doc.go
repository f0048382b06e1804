// SPDX-License-Identifier: Apache-2.0

// Package guard says who may make each of Nimbus's calls, and what a caller sees in an answer that covers several topologies.
//
// rules.go has one rule for every Thrift method, and internal/security/authz applies it before the handler runs. The calls about blobs are decided
// in their handlers, because their rights are stored with the blob (blobs.go). The part has no state of its own and no background work.
package guard
