// SPDX-License-Identifier: Apache-2.0

package connectorlogin

// This file reads certificates and passwords.

import (
	"crypto/tls"
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/identity/certs"
)

// maxFile limits the size of a file with certificates or a password.
const maxFile = 4 << 20

// Settings says how to log in. Its fields have the meanings of the connectors' fields of the same names.
type Settings struct {
	TLS                       bool
	CAFile, CertFile, KeyFile string
	PasswordFile              string
	Password                  func() (string, error)
}

// HasPassword reports whether a password is configured.
func (s Settings) HasPassword() bool { return s.PasswordFile != "" || s.Password != nil }

// Check reports settings that contradict each other. It reads no file.
func (s Settings) Check() error {
	switch {
	case !s.TLS && s.CAFile+s.CertFile+s.KeyFile != "":
		return errors.New("CAFile, CertFile and KeyFile need TLS to be set")
	case (s.CertFile == "") != (s.KeyFile == ""):
		return errors.New("CertFile and KeyFile must be given together")
	case s.PasswordFile != "" && s.Password != nil:
		return errors.New("only one of PasswordFile and Password may be given")
	}
	return nil
}

// TLSConfig reads the certificates. It returns nil if TLS is not set.
func (s Settings) TLSConfig() (*tls.Config, error) {
	if !s.TLS {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		text, err := regularfile.ReadAtMost(s.CAFile, maxFile)
		if err != nil {
			return nil, fmt.Errorf("read CAFile: %w", err)
		}
		if config.RootCAs = certs.PEMPool(text); config.RootCAs == nil {
			return nil, fmt.Errorf("CAFile %s has no certificate in PEM format", s.CAFile)
		}
	}
	if s.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(s.CertFile, s.KeyFile)
		if err != nil {
			return nil, fmt.Errorf("read CertFile %s and KeyFile %s: %w", s.CertFile, s.KeyFile, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// ReadPassword returns the current password. A file's byte order mark and final line break are not part of it.
func (s Settings) ReadPassword() (string, error) {
	if s.Password != nil {
		password, err := s.Password()
		if err != nil {
			return "", fmt.Errorf("get the password: %w", err)
		}
		return password, nil
	}
	text, err := regularfile.ReadAtMost(s.PasswordFile, maxFile)
	if err != nil {
		return "", fmt.Errorf("read PasswordFile: %w", err)
	}
	password := strings.TrimRight(strings.TrimPrefix(string(text), "\uFEFF"), "\r\n")
	if password == "" {
		return "", fmt.Errorf("PasswordFile %s is empty", s.PasswordFile)
	}
	return password, nil
}
