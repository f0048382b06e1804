// SPDX-License-Identifier: Apache-2.0

// Package rollout replaces a running topology by another version of it, for an update or a rollback, and keeps its earlier versions.
//
// Each version is a topology of its own, with its own id and blobs, and the same name and owner. It therefore finds the keyed states of
// its predecessor, and workers and supervisors need to know nothing of versions. The invariants are that the cluster state has exactly one
// of them at any moment, and that no worker of the new one starts before those of the old one have ended. The steps are:
//
//  1. Accept. The new version passes the checks of a submit and a trial placement. Its blobs are stored, and then the history names it as
//     the next version. A crash in between leaves only blobs, which the cleaner removes. From here on, the client is not needed.
//  2. Prepare. The supervisors fetch its files, install its dependencies and start standby JVMs beside the running workers.
//  3. Drain. The old version's spouts are deactivated until its tuples are done (drain.go). A dataflow skips this, because its workers take
//     a last checkpoint as they stop.
//  4. Switch. One transaction removes the old topology, creates the new one with its assignment, and updates the history. Up to here, any
//     failure reactivates the old version and abandons the new one.
//  5. Stop. The new assignment is held back (model.Topology.Held) until each supervisor of the old version has confirmed that its workers
//     are gone, or is unreachable. Workers on an unreachable machine get no input, and lose their keyed states as after any failure.
//     The keyed states are then rescaled and renamed (convert.go), after a copy of those that would no longer suit the old version (prior.go).
//     If that fails, they are unchanged, and the version is rolled back unstarted.
//  6. Judge. The new version runs, and is watched until it has been healthy for a while (verdict.go). If it fails instead, the same steps
//     begin for a copy of the previous version. Such a rollback is never rolled back itself. That copy is kept ready meanwhile (fallback.go).
//
// Where the kinds of job differ, the driver calls the interface in steps.go. topology.go and dataflow.go implement it for one site, and
// sites_topology.go and sites_dataflow.go for several. sites.go describes what several sites add to the steps.
//
// The history stores which of steps 2, 5 and 6 is due, and a new leader repeats that step from its beginning. The StormBase marks step 3.
package rollout
