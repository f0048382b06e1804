// SPDX-License-Identifier: Apache-2.0

// Package osuser lets a process that runs as root work for other users of the machine: start their processes, give them directories, and
// look into those directories with no more rights than they have.
//
// A nil *Account is this process's own user, so that callers have one path for both cases. The package stands for Storm's setuid program
// worker-launcher; the supervisor, its launcher and its localizer call it. It does not decide who owns a topology.
package osuser
