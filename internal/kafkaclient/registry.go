// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file has the settings of a schema registry.

import (
	"errors"
	"net/url"
	"strings"

	"github.com/gust-stream/gust/internal/identity/connectorlogin"
)

// Registry says how to reach a schema registry with Confluent's REST API.
type Registry struct {
	// URL lists the addresses of its servers, separated by commas.
	URL string
	// CAFile has the certificates to trust, and CertFile and KeyFile have the client's, all in PEM format.
	CAFile, CertFile, KeyFile string
	// User logs in with HTTP's basic scheme. Without a user, the password is sent as a bearer token. It is consulted for each request.
	User         string
	PasswordFile string
	Password     func() (string, error)
	// Headers are sent with each request.
	Headers map[string]string
}

// RegistryLogin returns the TLS settings and the password of a registry.
func RegistryLogin(r Registry) connectorlogin.Settings {
	return connectorlogin.Settings{TLS: true, CAFile: r.CAFile, CertFile: r.CertFile, KeyFile: r.KeyFile, PasswordFile: r.PasswordFile, Password: r.Password}
}

// CheckRegistry reports mistakes in the settings. It reads no file and contacts nothing.
func CheckRegistry(r Registry) error {
	addresses := List(r.URL)
	if len(addresses) == 0 {
		return errors.New("the schema registry has no URL")
	}
	for _, address := range addresses {
		switch u, err := url.Parse(address); {
		case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.User != nil:
			return errors.New("the URL of the schema registry must begin with http:// or https://, and must not contain a user or a password")
		case u.Scheme == "http" && r.CAFile+r.CertFile != "":
			return errors.New("CAFile and CertFile of the schema registry need a URL that begins with https://")
		}
	}
	for name, value := range r.Headers {
		if name == "" || strings.ContainsAny(name, " \t\r\n:") || strings.ContainsAny(value, "\r\n\x00") {
			return errors.New("a header for the schema registry has a line break, or an empty name, or a name with a space or a colon")
		}
	}
	if r.User != "" && !RegistryLogin(r).HasPassword() {
		return errors.New("the user of the schema registry needs PasswordFile or Password")
	}
	return RegistryLogin(r).Check()
}
