// SPDX-License-Identifier: Apache-2.0

package oauth

// This file obtains tokens by OAuth's grant for client credentials.

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/gust-stream/gust/internal/identity/connectorlogin"
)

// Client says how to obtain tokens. TokenURL, ID and one form of the secret are required. The files must exist on each worker's machine.
type Client struct {
	// TokenURL is the provider's token endpoint. CAFile has the certificates to trust for it, in PEM format; the default is the system's.
	TokenURL, CAFile string
	ID               string
	// SecretFile contains the client's secret. Alternatively, Secret returns it. Either is consulted for each new token.
	SecretFile string
	Secret     func() (string, error)
	Scopes     []string
	// Parameters has further parameters for the provider, such as audience.
	Parameters url.Values
	// Extensions are sent to the brokers, such as Confluent Cloud's logicalCluster and identityPoolId.
	Extensions map[string]string
}

// Mechanism returns the value for the field SASL of a cluster. It replaces a token after half of its lifetime. If that fails, the token stays
// in use until it expires.
func Mechanism(c Client) sasl.Mechanism {
	m := &mechanism{client: c, login: connectorlogin.Settings{TLS: true, CAFile: c.CAFile, PasswordFile: c.SecretFile, Password: c.Secret}}
	m.Mechanism = oauth.Oauth(m.auth)
	return m
}

type mechanism struct {
	sasl.Mechanism
	client Client
	login  connectorlogin.Settings

	mu      sync.Mutex
	token   *oauth2.Token
	renewAt time.Time
}

// Check reports mistakes in the settings when the job is built.
func (m *mechanism) Check() error {
	switch u, err := url.Parse(m.client.TokenURL); {
	case err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || u.User != nil:
		return errors.New("OAuth's TokenURL must begin with http:// or https://, and must not contain a user or a password")
	case m.client.ID == "" || (m.client.SecretFile == "") == (m.client.Secret == nil):
		return errors.New("OAuth needs an ID, and either SecretFile or Secret")
	}
	return nil
}

func (m *mechanism) auth(ctx context.Context) (oauth.Auth, error) {
	const retryAfter = 5 * time.Second
	m.mu.Lock()
	defer m.mu.Unlock()
	if now := time.Now(); !now.Before(m.renewAt) || !m.token.Valid() {
		switch token, err := m.fetch(ctx); {
		case err == nil:
			m.token, m.renewAt = token, now.Add(token.Expiry.Sub(now)/2) // A token without an expiry is used once.
		case m.token.Valid():
			m.renewAt = time.Now().Add(retryAfter)
		default:
			return oauth.Auth{}, fmt.Errorf("get an OAuth token from %s: %w", m.client.TokenURL, err)
		}
	}
	return oauth.Auth{Token: m.token.AccessToken, Extensions: m.client.Extensions}, nil
}

func (m *mechanism) fetch(ctx context.Context) (*oauth2.Token, error) {
	secret, err := m.login.ReadPassword()
	if err != nil {
		return nil, fmt.Errorf("the client's secret: %w", err)
	}
	config, err := m.login.TLSConfig()
	if err != nil {
		return nil, err
	}
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true}}
	c := clientcredentials.Config{ClientID: m.client.ID, ClientSecret: secret, TokenURL: m.client.TokenURL, Scopes: m.client.Scopes, EndpointParams: m.client.Parameters}
	return c.Token(context.WithValue(ctx, oauth2.HTTPClient, client))
}
