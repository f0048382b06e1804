// SPDX-License-Identifier: Apache-2.0

// Package cgroup limits the memory and CPU of workers with Linux control groups, version 1 or 2. It replaces Storm's CgroupManager and
// the memory checks of its BasicContainer. A [Manager] finds the parent group, and a [Group] below it holds one worker with its children.
//
// The invariant is that a worker's group is named after its id, and exists only while the worker's directory does. The steps are:
//
//  1. The caller creates the worker's directory.
//  2. [Manager.Create] creates the group and sets its limits.
//  3. [Group.Start] starts the process, stopped before its first instruction, moves it into the group, and lets it run.
//  4. The caller kills the group's processes, calls [Group.Remove], and only then removes the directory.
//
// After a crash at any step, the next supervisor therefore finds the directory, and from its name the group ([Manager.Find]). Storm
// names its groups in the same way, so they are found too. A process that is still stopped in step 3 ends with its supervisor.
//
// The installation of a topology's Python dependencies has a group too. One that a crash leaves behind is removed after the next attempt.
//
// A limit that cannot be set does not keep a worker from running. [Manager.Fault] reports it for as long as it lasts, and Nimbus raises
// a critical problem.
//
// A nil Manager or Group stands for a supervisor without limits, and all its methods do nothing.
package cgroup
