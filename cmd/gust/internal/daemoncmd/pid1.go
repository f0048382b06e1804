// SPDX-License-Identifier: Apache-2.0

// This file does the work of an init process when gust is the first process of a container.

package daemoncmd

import (
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// orphanGrace is how long workers get to shut down after the command has ended. A Java worker takes three seconds, and Docker kills a
// container ten seconds after it was asked to stop.
const orphanGrace = 5 * time.Second

// containerVariable is set where the end of a daemon is the end of all its processes. The image sets it, and so does RunAsInit.
const containerVariable = "GUST_CONTAINER"

// RunAsInit runs the command line in a child process, forwards signals to it, reaps every process that is orphaned, and returns the
// child's exit status. The command cannot run in this process, because waiting for any child would take exit statuses away from os/exec.
// Helm charts replace an image's entry point, so this cannot be left to a separate program either.
func RunAsInit(args []string) int {
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2)
	child, err := startSelf(args)
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: start the command below process 1: %v\n", filepath.Base(args[0]), err)
		return 1
	}
	ended, allEnded := make(chan int, 1), make(chan struct{})
	go func() {
		defer close(allEnded)
		reapAll(child.Pid, ended)
	}()
	for {
		select {
		case s := <-signals:
			_ = child.Signal(s) // it fails only if the child has just ended
		case status := <-ended:
			// The kernel kills whatever is left when process 1 exits. Workers should close their spouts and bolts first.
			_ = syscall.Kill(-1, syscall.SIGTERM) // it fails if no process is left
			select {
			case <-allEnded:
			case <-signals:
			case <-time.After(orphanGrace):
			}
			return status
		}
	}
}

// startSelf starts this binary again in a process group of its own, which takes over the terminal if there is one. In a shared group the
// child would get Ctrl-C twice, from the terminal and from this process, and a second signal ends it at once.
func startSelf(args []string) (*os.Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	foreground, err := unix.IoctlGetInt(0, unix.TIOCGPGRP)
	return os.StartProcess(self, args, &os.ProcAttr{
		Env:   append(os.Environ(), containerVariable+"=true"),
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr},
		Sys:   &syscall.SysProcAttr{Setpgid: true, Foreground: err == nil && foreground == syscall.Getpgrp()},
	})
}

// reapAll waits for children until none is left. It sends the exit status of the process child, as a shell would report it.
func reapAll(child int, ended chan<- int) {
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return
		case pid == child && status.Signaled():
			ended <- 128 + int(status.Signal())
		case pid == child:
			ended <- status.ExitStatus()
		}
	}
}
