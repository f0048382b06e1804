// SPDX-License-Identifier: Apache-2.0

// This file reads key stores.

package keystore

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/identity/certs"
)

// File is a key store and its password. PEM files have none.
type File struct {
	Path, Password string
	// Certificates is the PEM file of the certificates where Path has the private key alone.
	Certificates string
}

// ErrNoKey and ErrNoCertificates are in the error when a store lacks what it is there for.
var (
	ErrNoKey          = errors.New("no private key in it")
	ErrNoCertificates = errors.New("no trusted certificates in it")
)

// What the formats are known by.
const (
	jksMagic = "\xfe\xed\xfe\xed"
	pemMagic = "-----BEGIN "
)

// Key returns the private key in the store and its certificates.
func (f File) Key() (tls.Certificate, error) {
	if f.Certificates != "" {
		pair, err := tls.LoadX509KeyPair(f.Certificates, f.Path)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("read key %s: %w", f.Path, err)
		}
		return pair, nil
	}
	data, err := regularfile.ReadFile(f.Path)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read key store: %w", err)
	}
	var pair tls.Certificate
	switch {
	case bytes.HasPrefix(data, []byte(jksMagic)):
		pair, err = jksKey(data, f.Password)
	case bytes.Contains(data, []byte(pemMagic)):
		pair, err = tls.X509KeyPair(data, data)
	default:
		pair, err = pkcs12Key(data, f.Password)
	}
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("read key store %s: %w", f.Path, err)
	}
	return pair, nil
}

// Trusted returns the certificates in the store that are there to be trusted. Those that belong to a private key are not.
func (f File) Trusted() (*x509.CertPool, error) {
	certificates, err := f.TrustedCertificates()
	if err != nil {
		return nil, err
	}
	return certs.Pool(certificates), nil
}

// TrustedCertificates is like Trusted, but returns a list.
func (f File) TrustedCertificates() (certificates []*x509.Certificate, err error) {
	data, err := regularfile.ReadFile(f.Path)
	if err != nil {
		return nil, fmt.Errorf("read trust store: %w", err)
	}
	switch {
	case bytes.HasPrefix(data, []byte(jksMagic)):
		certificates, err = jksTrusted(data, f.Password)
	case bytes.Contains(data, []byte(pemMagic)):
		certificates = pemTrusted(data)
	default:
		certificates, err = pkcs12.DecodeTrustStore(data, f.Password)
	}
	if err == nil && len(certificates) == 0 {
		err = ErrNoCertificates
	}
	if err != nil {
		return nil, fmt.Errorf("read trust store %s: %w", f.Path, err)
	}
	return certificates, nil
}

// pemTrusted skips what it cannot parse, as x509.CertPool does, because a system's bundle may hold such certificates.
func pemTrusted(data []byte) (certificates []*x509.Certificate) {
	for block, rest := pem.Decode(data); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" && len(block.Headers) == 0 {
			certificates = append(certificates, c)
		}
	}
	return certificates
}

func pkcs12Key(data []byte, password string) (tls.Certificate, error) {
	key, leaf, others, err := pkcs12.DecodeChain(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	pair := tls.Certificate{PrivateKey: key, Leaf: leaf, Certificate: [][]byte{leaf.Raw}}
	for _, c := range others {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	return pair, nil
}

func openJKS(data []byte, password string) (jks.KeyStore, error) {
	store := jks.New(jks.WithOrderedAliases())
	return store, store.Load(bytes.NewReader(data), []byte(password))
}

func jksKey(data []byte, password string) (tls.Certificate, error) {
	store, err := openJKS(data, password)
	if err != nil {
		return tls.Certificate{}, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsPrivateKeyEntry(alias) {
			continue
		}
		entry, err := store.GetPrivateKeyEntry(alias, []byte(password))
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("key %s: %w", alias, err)
		}
		key, err := x509.ParsePKCS8PrivateKey(entry.PrivateKey)
		if err != nil {
			return tls.Certificate{}, fmt.Errorf("key %s: %w", alias, err)
		}
		pair := tls.Certificate{PrivateKey: key}
		for _, c := range entry.CertificateChain {
			pair.Certificate = append(pair.Certificate, c.Content)
		}
		return pair, nil
	}
	return tls.Certificate{}, ErrNoKey
}

func jksTrusted(data []byte, password string) (certificates []*x509.Certificate, err error) {
	store, err := openJKS(data, password)
	if err != nil {
		return nil, err
	}
	for _, alias := range store.Aliases() {
		if !store.IsTrustedCertificateEntry(alias) {
			continue
		}
		entry, err := store.GetTrustedCertificateEntry(alias)
		if err != nil {
			return nil, fmt.Errorf("certificate %s: %w", alias, err)
		}
		c, err := x509.ParseCertificate(entry.Certificate.Content)
		if err != nil {
			return nil, fmt.Errorf("certificate %s: %w", alias, err)
		}
		certificates = append(certificates, c)
	}
	return certificates, nil
}
