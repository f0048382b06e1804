// SPDX-License-Identifier: Apache-2.0

// This file checks basic authentication against a file that "htpasswd -B" writes.

package httpd

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"

	"golang.org/x/crypto/bcrypt"

	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/format/textfile"
)

var errPassword = errors.New("this server wants a user's name and the right password")

// passwords follow their file. bcrypt is slow on purpose, so a right password is remembered, and guesses take one processor at most.
type passwords struct {
	users   *filecache.Value[map[string]*entry]
	salt    []byte
	hashing chan struct{} // has a mark while bcrypt runs

	mu sync.Mutex
}

type entry struct {
	hash  []byte
	right []byte // a digest of the password, once it was shown; guarded by mu
}

func byPassword(path string) (func(*http.Request) (Caller, error), error) {
	if path == "" {
		return nil, fmt.Errorf("%s needs the parameter file", passwordFilter)
	}
	users := filecache.Parsed(path, os.ReadFile, func(text []byte) (map[string]*entry, error) { return parsePasswords(path, text) })
	if _, err := users.Get(); err != nil {
		return nil, fmt.Errorf("read passwords: %w", err)
	}
	return (&passwords{users: users, salt: []byte(rand.Text()), hashing: make(chan struct{}, 1)}).identify, nil
}

func parsePasswords(path string, text []byte) (map[string]*entry, error) {
	users := map[string]*entry{}
	for i, line := range strings.Split(string(textfile.UTF8(text)), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, hash, _ := strings.Cut(line, ":")
		if _, err := bcrypt.Cost([]byte(hash)); err != nil || name == "" {
			return nil, fmt.Errorf("%s, line %d: want a name, a colon and a bcrypt hash, as htpasswd -B writes them", path, i+1)
		}
		users[name] = &entry{hash: []byte(hash)}
	}
	return users, nil
}

func (p *passwords) identify(r *http.Request) (Caller, error) {
	name, password, ok := r.BasicAuth()
	if !ok {
		return Caller{}, errPassword
	}
	mac := hmac.New(sha256.New, p.salt)
	mac.Write([]byte(password))
	digest := mac.Sum(nil)
	user, exists, known, err := p.find(name, digest)
	if err != nil {
		return Caller{}, errors.New("the server cannot read its file of passwords; a restart says why")
	}
	if !known {
		select {
		case p.hashing <- struct{}{}:
		case <-r.Context().Done():
			return Caller{}, r.Context().Err()
		}
		err := bcrypt.CompareHashAndPassword(user.hash, []byte(password))
		<-p.hashing
		if err != nil || !exists {
			return Caller{}, errPassword
		}
		p.mu.Lock()
		user.right = digest
		p.mu.Unlock()
	}
	return Caller{Name: name, Principal: name}, nil
}

// find gives a user's entry and whether the digest is that of his password. For an unknown name it gives another's, so that the time
// of a refusal does not tell who exists.
func (p *passwords) find(name string, digest []byte) (user *entry, exists, known bool, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	users, err := p.users.Get()
	if err != nil {
		return nil, false, false, err
	}
	if user := users[name]; user != nil {
		return user, true, hmac.Equal(user.right, digest), nil
	}
	for _, other := range users {
		return other, false, false, nil
	}
	return &entry{}, false, false, nil
}
