// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file creates a supervisor's id, which lasts as long as its local directory or its keyed state.

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
)

// stateIDDir is the LocalState directory, in the directory of keyed state, that names the supervisor to which that state belongs.
const stateIDDir = "supervisor-id"

// loadID returns the supervisor's id. stateDir is the directory of keyed state, or "" if that is disabled.
//
// Replica-set records name the holders of a state by their ids, and a supervisor deletes the data that a record places elsewhere. Under
// another id it would therefore delete all of its keyed state, so that directory has a copy of the id.
func loadID(layout localstate.Layout, stateDir string, log *zap.Logger) (string, error) {
	own := localstate.NewWithBackup(layout.ID(), time.Now, log)
	id, err := readID(own)
	if err != nil {
		return "", err
	}
	if stateDir == "" {
		return ensureID(own, id)
	}
	beside := localstate.NewWithBackup(filepath.Join(stateDir, stateIDDir), time.Now, log)
	holder, unreadable := readID(beside)
	switch {
	case id == "" && unreadable != nil:
		return "", fmt.Errorf("find the supervisor to which the keyed state in %s belongs: %w", stateDir, unreadable)
	case id == "" && holder != "":
		log.Warn("the supervisor's id was missing, and is restored from the directory of keyed state", zap.String("node", holder))
		return holder, keepID(own, holder)
	case holder != "" && holder != id:
		return "", fmt.Errorf("the keyed state in %s belongs to supervisor %s, and would be deleted by this one, %s; "+
			"move %s away to continue as that supervisor, or move the state's directory away if it is not needed", stateDir, holder, id, own.Dir())
	case holder != "":
		return id, nil
	}
	if id, err = ensureID(own, id); err != nil {
		return "", err
	}
	if err := copyID(beside, id); err != nil { // A full disk must not keep the supervisor from adopting its workers.
		log.Warn("cannot copy the supervisor's id to the directory of keyed state", zap.Error(err))
	}
	return id, nil
}

// readID returns "" if the store has no id.
func readID(store *localstate.Store) (string, error) {
	id, err := store.SupervisorID()
	if err != nil {
		return "", fmt.Errorf("read supervisor id: %w", err)
	}
	if id == "" {
		return "", nil
	}
	if err := localstate.CheckName("supervisor id", id); err != nil {
		return "", fmt.Errorf("read supervisor id in %s: %w", store.Dir(), err)
	}
	return id, nil
}

// ensureID returns id, or makes one and keeps it if id is empty. A new id ends with the machine's address, as Storm's do.
func ensureID(store *localstate.Store, id string) (string, error) {
	if id != "" {
		return id, nil
	}
	random, err := uuid.NewRandom()
	if err != nil {
		return "", fmt.Errorf("make supervisor id: %w", err)
	}
	id = random.String() + "-" + ownAddress()
	return id, keepID(store, id)
}

func keepID(store *localstate.Store, id string) error {
	if err := store.SetSupervisorID(id); err != nil {
		return fmt.Errorf("keep supervisor id: %w", err)
	}
	return nil
}

// copyID replaces a missing or unreadable copy of the id.
func copyID(store *localstate.Store, id string) error {
	if _, err := store.SetAside(); err != nil {
		return err
	}
	if err := os.MkdirAll(store.Dir(), 0o750); err != nil { // The store would open the directory of keyed state to all accounts.
		return err
	}
	return keepID(store, id)
}

// ownAddress is what the machine's own name resolves to, or the loopback address when it does not.
func ownAddress() string {
	const loopback = "127.0.0.1"
	name, err := os.Hostname()
	if err != nil {
		return loopback
	}
	addrs, err := net.LookupHost(name) //nolint:noctx // once in the life of a disk
	if err != nil {
		return loopback
	}
	for _, addr := range addrs {
		if ip := net.ParseIP(addr); ip != nil && ip.To4() != nil {
			return addr
		}
	}
	return loopback
}
