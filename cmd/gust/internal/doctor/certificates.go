// SPDX-License-Identifier: Apache-2.0

// This file checks when the certificates in the conf's stores expire, and who can read the files that hold secrets.

package doctor

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/identity/keystore"
)

// expiresSoon is how long before its end a certificate is reported.
const expiresSoon = 30 * 24 * time.Hour

const renewAction = `Renew it; for a cluster of "gust secure", run "gust secure renew" and install the result.`

// store is a file of certificates that the conf names.
type store struct {
	keystore.File
	key     string // the first conf key that names it
	private bool   // it holds a private key
	workers bool   // workers read it
}

// stores returns each store once.
func stores(conf config.Conf) (all []store) {
	for _, key := range conf.Keys() {
		s := store{key: key, File: keystore.File{Path: conf.String(key, "")}}
		switch prefix := strings.TrimSuffix(key, ".path"); {
		case s.Path == "" || strings.HasPrefix(key, "topology."):
			continue
		case strings.HasSuffix(key, ".keystore.path"), strings.HasSuffix(key, ".truststore.path"):
			s.Password, s.private = conf.String(prefix+".password", ""), strings.HasSuffix(prefix, ".keystore")
		case strings.HasSuffix(key, ".tls.client.key.path"):
			s.Certificates, s.private = conf.String(strings.TrimSuffix(prefix, "key")+"cert.path", ""), true
		case key == config.GustSiteKey:
			s.Certificates, s.private = conf.String(config.GustSiteCertificate, ""), true
		default:
			continue
		}
		s.workers = strings.HasPrefix(key, "storm.messaging.") || strings.HasPrefix(key, "storm.zookeeper.ssl.")
		if i := slices.IndexFunc(all, func(other store) bool { return other.Path == s.Path && other.private == s.private }); i >= 0 {
			all[i].workers = all[i].workers || s.workers
		} else {
			all = append(all, s)
		}
	}
	return all
}

func checkCertificates(in Input, now time.Time) (findings []Finding) {
	for _, s := range stores(in.Conf) {
		f := Finding{Area: Security, Subject: fmt.Sprintf("%s (%s)", s.Path, s.key), Verdict: Works}
		certificates, err := s.read()
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission): // judgeKeys says so if a daemon of this machine needs it
			f.note(Unchecked, err.Error(), "If this machine needs the file, put it there, and run gust doctor as the daemons' user.")
		case err != nil:
			f.note(Differs, err.Error(), "Correct the file or its password.")
		default:
			f.noteDates(certificates, s.private, now)
		}
		findings = append(findings, f)
	}
	return findings
}

func (s store) read() ([]*x509.Certificate, error) {
	if !s.private {
		return s.TrustedCertificates()
	}
	pair, err := s.Key()
	if err != nil {
		return nil, err
	}
	return x509.ParseCertificates(slices.Concat(pair.Certificate...))
}

// noteDates judges a key's chain by the certificate that ends first. A trust store works until its last one ends.
func (f *Finding) noteDates(certificates []*x509.Certificate, chain bool, now time.Time) {
	if len(certificates) == 0 {
		f.note(Blocks, "it has no certificate", "Correct the file.")
		return
	}
	byEnd := func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) }
	c := slices.MaxFunc(certificates, byEnd)
	if chain {
		c = slices.MinFunc(certificates, byEnd)
	}
	name, end, left := "the certificate of "+c.Subject.String(), c.NotAfter.Format(time.DateOnly), c.NotAfter.Sub(now)
	switch {
	case left < 0:
		f.note(Blocks, fmt.Sprintf("%s expired on %s", name, end), renewAction)
	case now.Before(c.NotBefore):
		f.note(Blocks, fmt.Sprintf("%s is not valid before %s", name, c.NotBefore.Format(time.DateTime)), "Check this machine's clock.")
	case left < expiresSoon:
		f.note(Differs, fmt.Sprintf("%s expires in %s, on %s", name, termtext.Plural(int(left.Round(time.Hour).Hours()/24), "day"), end), renewAction)
	default:
		f.Detail = fmt.Sprintf("%s is valid until %s", name, end)
	}
}

// checkSecretFiles reports the files with secrets that every account on this machine can read. more are those of the logins.
func checkSecretFiles(in Input, more []string) (findings []Finding) {
	paths := slices.Concat(more, []string{in.Conf.String(config.GustMetricsBearerFile, "")})
	for _, s := range stores(in.Conf) {
		if s.private && (!s.workers || !in.Conf.Bool(config.SupervisorRunWorkerAsUser, false)) {
			paths = append(paths, s.Path)
		}
	}
	for _, path := range in.Sources.Files {
		text, _ := regularfile.ReadFile(path) // Load has read and parsed it
		conf, _ := config.ParseYAML(text)
		if slices.ContainsFunc(conf.Keys(), func(key string) bool { return config.IsSecret(key) && conf.String(key, "") != "" }) {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if path != "" && othersCanRead(path) {
			findings = append(findings, Finding{
				Security, path, Warning, "it holds a secret, and every account on this machine can read it",
				"Give it to the account that needs it, and run chmod 600 on it.",
			})
		}
	}
	return findings
}

// othersCanRead reports whether the modes of a file and of its directories let any account read it.
func othersCanRead(path string) bool {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for need := fs.FileMode(0o004); err == nil; path, need = filepath.Dir(path), 0o001 {
		if info, err := os.Stat(path); err != nil || info.Mode()&need == 0 {
			return false
		}
		if path == filepath.Dir(path) {
			return true
		}
	}
	return false
}
