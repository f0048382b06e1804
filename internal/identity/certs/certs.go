// SPDX-License-Identifier: Apache-2.0

// This file signs certificates and encodes them.

package certs

import (
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"
)

// Pair is a certificate with its private key.
type Pair struct {
	Certificate *x509.Certificate
	Key         crypto.Signer
}

// Sign makes a certificate for key, with a random serial number. It is self-signed if issuer is nil. It is valid from yesterday,
// for the sake of clocks that are behind, and never for longer than its issuer.
func Sign(template x509.Certificate, key crypto.Signer, issuer *Pair) (Pair, error) {
	template.NotBefore = time.Now().AddDate(0, 0, -1)
	template.KeyUsage |= x509.KeyUsageDigitalSignature
	if issuer == nil {
		issuer = &Pair{&template, key}
	}
	if issuer.Certificate.NotAfter.Before(template.NotAfter) {
		template.NotAfter = issuer.Certificate.NotAfter
	}
	der, err := x509.CreateCertificate(rand.Reader, &template, issuer.Certificate, key.Public(), issuer.Key)
	if err != nil {
		return Pair{}, fmt.Errorf("make a certificate: %w", err)
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return Pair{}, fmt.Errorf("make a certificate: %w", err)
	}
	return Pair{certificate, key}, nil
}

// CertificatePEM encodes the certificate.
func (p Pair) CertificatePEM() []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: p.Certificate.Raw})
}

// KeyPEM encodes the private key, without a password.
func (p Pair) KeyPEM() ([]byte, error) {
	der, err := x509.MarshalPKCS8PrivateKey(p.Key)
	if err != nil {
		return nil, fmt.Errorf("encode the key: %w", err)
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), nil
}

// WriteNew writes and syncs a file. It never overwrites one, and returns an error that matches fs.ErrExist instead.
func WriteNew(path string, content []byte, mode fs.FileMode) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
