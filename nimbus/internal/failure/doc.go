// SPDX-License-Identifier: Apache-2.0

// Package failure is the failure detector. It records the heartbeats of supervisors and workers, and decides which supervisors are
// lost and which executors are dead. Package scheduling polls it and acts on its verdict.
//
// A supervisor is lost only if three sources are silent for the detection timeout: the supervisor itself, its workers, and the
// witnesses, which are other supervisors that try to reach it. Shortly before the timeout it becomes a suspect, and [Detector.Run]
// probes its workers' ports and asks the witnesses. A dead supervisor process or a broken link to Nimbus therefore does not move
// running executors. While the cluster is overloaded, the timeout is longer (overload.go).
//
// The workers of a lost supervisor are dead at once, except for those that would lose results and may only be frozen. They get Storm's
// time, unless their machine refuses their ports meanwhile (patience.go).
//
// Nothing here is stored. A new leader starts with no heartbeats and gives every supervisor time to report. Silence during a pause
// of Nimbus's own process does not count. nimbus/DESIGN.md has all the rules.
package failure
