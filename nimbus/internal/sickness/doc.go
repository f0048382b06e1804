// SPDX-License-Identifier: Apache-2.0

// Package sickness decides which supervisors are sick: alive, but with a disk or a link that keeps commits waiting. It does no I/O.
//
// Supervisors report what they observe (monitor.Symptoms). [Triage.Assess] then works in two steps:
//
//  1. It compares the reports to find where each fault is (diagnose.go). A primary that waits for one host blames that host or the link to
//     it. A primary that reaches almost no host is itself at fault. A disk or link counts as slow only in comparison with the others.
//  2. It chooses the hosts and links to set aside, which means that they get no new replicas (triage.go). Their number is limited. Each
//     stays set aside for a probation after its fault has ended, and the probation grows when it is set aside again.
//
// Package replication carries the result out. A host that is set aside keeps its replicas until their successors are complete, even if
// commits go on without it. A wrong diagnosis therefore costs work, but never a replica.
//
// [Separator] decides in the same way which worker moves if two workers cannot reach each other.
//
// The comments use these terms:
//
//   - A host is a supervisor, and a link is the connection from one primary to one replica host. A subject is a host or a link.
//   - A case is a subject's fault while it lasts or the subject is on probation. A relapse is a new fault within an hour of the last.
//   - A fault blocks if commits that need the subject are held up. Only a slow disk and a slow link do not block.
//   - A separation records that a topology's workers on two supervisors cannot reach each other, and which of the two they leave.
//   - An assessment is one call of an Assess method.
//
// Nothing is stored. A new leader learns of the faults from the next reports.
package sickness
