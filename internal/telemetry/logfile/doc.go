// SPDX-License-Identifier: Apache-2.0

// Package logfile is a log of bounded size: when it is full it becomes NAME.1.gz, and older parts move one number up.
//
// It stands for log4j's RollingFile. Go workers and the daemons write through it; it knows nothing of what a line looks like.
// The supervisor rotates the output files of workers with the same parts.
package logfile
