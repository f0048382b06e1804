// SPDX-License-Identifier: Apache-2.0

// The format of a token, and its place among a topology's credentials.

package workertoken

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// keyBytes is the length of a signing key.
	keyBytes = 32
	// maxBytes limits a token and its info, both as Base64 and decompressed. A server parses the info before it knows the client.
	maxBytes = 4096
)

// Service is a kind of daemon that accepts tokens. Each has its own keys, so a token for one is worthless at another.
type Service = storm.WorkerTokenServiceType

// The services.
const (
	Nimbus     = storm.WorkerTokenServiceType_NIMBUS
	Supervisor = storm.WorkerTokenServiceType_SUPERVISOR
	DRPC       = storm.WorkerTokenServiceType_DRPC
)

// Services returns all services.
func Services() []Service { return []Service{Nimbus, DRPC, Supervisor} }

// CredentialKey returns the key under which a topology's credentials hold its token for a service.
func CredentialKey(service Service) string { return "STORM_WORKER_TOKEN_" + service.String() }

// Without returns a copy of credentials that lacks the tokens. It is nil only if credentials is.
func Without(credentials map[string]string) map[string]string {
	rest := maps.Clone(credentials)
	for _, service := range Services() {
		delete(rest, CredentialKey(service))
	}
	return rest
}

// Token is a parsed token.
type Token struct {
	Info storm.WorkerTokenInfo
	// User and Password are the login for DIGEST-MD5. Password is a secret.
	User, Password string
}

// Issue draws a key and signs info with it. It returns the token as the value of a credential.
func Issue(ctx context.Context, format cluster.Format, service Service, info *storm.WorkerTokenInfo) (string, *storm.PrivateWorkerKey, error) {
	key := &storm.PrivateWorkerKey{Key: make([]byte, keyBytes), UserName: info.UserName, ExpirationTimeMillis: info.ExpirationTimeMillis}
	_, _ = rand.Read(key.Key) // It never fails.
	signed, err := format.Encode(ctx, info)
	if err != nil {
		return "", nil, err
	}
	token, err := format.Encode(ctx, &storm.WorkerToken{ServiceType: service, Info: signed, Signature: sign(key.Key, signed)})
	if err != nil {
		return "", nil, err
	}
	credential := base64.StdEncoding.EncodeToString(token)
	if _, err := Parse(ctx, credential); err != nil { // The names may be too long for any server to accept them.
		return "", nil, err
	}
	return credential, key, nil
}

// Parse reads the value of a credential. It does not check the signature, which takes the key.
func Parse(ctx context.Context, credential string) (Token, error) {
	var stored storm.WorkerToken
	if _, err := decode(ctx, credential, &stored); err != nil {
		return Token{}, fmt.Errorf("read a worker token: %w", err)
	}
	token := Token{User: base64.StdEncoding.EncodeToString(stored.Info), Password: base64.StdEncoding.EncodeToString(stored.Signature)}
	if _, err := decode(ctx, token.User, &token.Info); err != nil {
		return Token{}, fmt.Errorf("read the info of a worker token: %w", err)
	}
	return token, nil
}

// decode fills a struct from the Base64 of its encoding, and returns that encoding.
func decode(ctx context.Context, text string, value thrift.TStruct) ([]byte, error) {
	if len(text) > maxBytes {
		return nil, fmt.Errorf("it has %d characters, and the limit is %d", len(text), maxBytes)
	}
	encoded, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, err
	}
	plain, err := znode.UnpackStruct(encoded, maxBytes)
	if err != nil {
		return nil, err
	}
	buffer := &thrift.TMemoryBuffer{Buffer: bytes.NewBuffer(plain)}
	return encoded, value.Read(ctx, thrift.NewTBinaryProtocolConf(buffer, &thrift.TConfiguration{MaxMessageSize: maxBytes}))
}

func sign(key, info []byte) []byte {
	mac := hmac.New(sha256.New, key)
	mac.Write(info)
	return mac.Sum(nil)
}
