// SPDX-License-Identifier: Apache-2.0

// This file keeps a wrong keytab from locking its account. A KDC counts each refused key as a wrong password, and a locked account
// stops every machine that uses it. A refusal is therefore remembered, also in a file, because a daemon has several logins and systemd
// restarts a failing daemon every few seconds.

package kerberos

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"

	"github.com/gust-stream/gust/internal/disk/dirlock"
)

const (
	// refusalPause is longer than the 30 minutes after which Active Directory and Samba by default forget a wrong password.
	refusalPause = 35 * time.Minute
	// maxLockWait limits the wait for the result of another login, whose process may be stopped.
	maxLockWait = time.Second
)

// refusedKeys records when a KDC refused the keys with a fingerprint.
type refusedKeys struct {
	fingerprint string
	at          time.Time
}

// isWrongKey reports whether a KDC has refused a login's proof. Older KDCs use the second code.
func isWrongKey(err error) bool {
	return refusedWith(err, errorcode.KDC_ERR_PREAUTH_FAILED) || refusedWith(err, errorcode.KRB_AP_ERR_BAD_INTEGRITY)
}

// logIn obtains a ticket-granting ticket, unless a KDC has recently refused the same keys. The caller holds the turn.
func (l *Login) logIn(ctx context.Context, keys []key) (*ticket, error) {
	fingerprint, marker := l.fingerprint(keys), ""
	if dir := refusalsDir(); dir != "" {
		waiting, cancel := context.WithTimeout(ctx, maxLockWait)
		defer cancel()
		if lock, err := dirlock.Take(waiting, dir, func(*dirlock.BusyError) {}); err == nil {
			defer lock.Release() //nolint:errcheck // closing the file releases it in any case
		}
		marker = filepath.Join(dir, fingerprint)
		if info, err := os.Stat(marker); err == nil && (l.refused.fingerprint != fingerprint || info.ModTime().After(l.refused.at)) {
			l.refused = refusedKeys{fingerprint, info.ModTime()}
		}
	}
	if l.refused.fingerprint != fingerprint || l.kdc.now().Sub(l.refused.at).Abs() >= refusalPause {
		t, err := l.kdc.logIn(ctx, l.client, keys)
		if !isWrongKey(err) {
			return t, err
		}
		if l.refused = (refusedKeys{fingerprint, l.kdc.now()}); marker != "" {
			_ = os.WriteFile(marker, nil, 0o600) // without the file, this login still remembers
		}
	}
	return nil, fmt.Errorf("the KDC refuses the key, so %s; to avoid locking the account, the next attempt is at %s, or when %s is replaced or touched",
		outdatedKeytab, l.refused.at.Add(refusalPause).UTC().Format(time.RFC3339), l.keytab.path)
}

// fingerprint changes with the keys and with the keytab's modification time.
func (l *Login) fingerprint(keys []key) string {
	sum := sha256.New()
	fmt.Fprintln(sum, l.client)
	for _, k := range keys {
		fmt.Fprintln(sum, hex.EncodeToString(k.KeyValue))
	}
	if info, err := os.Stat(l.keytab.path); err == nil {
		fmt.Fprintln(sum, info.ModTime().UnixNano())
	}
	return hex.EncodeToString(sum.Sum(nil))
}

// refusalsDir returns the directory that has an empty file for each refusal, or "" if it is not private to this user.
func refusalsDir() string {
	dir := filepath.Join(os.TempDir(), "gust-kerberos-"+strconv.Itoa(os.Geteuid()))
	_ = os.Mkdir(dir, 0o700) // it usually exists
	info, err := os.Lstat(dir)
	if err != nil || !info.IsDir() || info.Mode().Perm() != 0o700 {
		return ""
	}
	if stat, ok := info.Sys().(*syscall.Stat_t); !ok || int(stat.Uid) != os.Geteuid() {
		return ""
	}
	return dir
}
