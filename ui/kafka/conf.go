// SPDX-License-Identifier: Apache-2.0

// This file translates the properties of a spout's Java consumer. An error names a property, never its value.

package kafka

import (
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	maxSeeds  = 16
	maxTopics = 1000
	// maxName is the length of a host's, a topic's or a group's name.
	maxName = 255
	// maxLogin is the length of a JAAS line or of a private key; a key of any size would take any time to sign with.
	maxLogin = 8 << 10
	// maxKeyBits is what crypto/tls allows a broker's own RSA keys.
	maxKeyBits = 8192
)

// properties are the keys "config.*" of a component's conf, without that beginning.
type properties map[string]string

// propertiesOf is nil for a spout that is not Kafka's.
func propertiesOf(spec *storm.SpoutSpec) properties {
	if spec == nil || spec.Common == nil {
		return nil
	}
	conf, _ := config.ParseJSON([]byte(spec.Common.GetJSONConf())) // a spout without a conf is not Kafka's
	for _, key := range []string{"config.topics", "config.groupid", "config.bootstrap.servers"} {
		if _, ok := conf[key]; !ok {
			return nil
		}
	}
	p := properties{}
	for key, value := range conf {
		if name, ok := strings.CutPrefix(key, "config."); ok && value != nil {
			p[name] = fmt.Sprint(value)
		}
	}
	return p
}

// spout is what to ask for, whom, and how.
type spout struct {
	topics, seeds []string
	group         string
	isolation     int8           // 1 where the spout reads only committed transactions
	tls           *tls.Config    // nil for none
	login         sasl.Mechanism // nil for none
}

func (p properties) list(key string) []string {
	return strings.FieldsFunc(p[key], func(r rune) bool { return r == ',' || unicode.IsSpace(r) })
}

// isName is true for a short text of letters, digits, ".", "-", "_" and those in more.
func isName(name, more string) bool {
	return name != "" && len(name) <= maxName && !strings.ContainsFunc(name, func(r rune) bool {
		return r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".-_"+more, r)
	})
}

func isAddress(address string) bool {
	host, port, err := net.SplitHostPort(address)
	_, portErr := strconv.ParseUint(port, 10, 16)
	return err == nil && portErr == nil && len(port) <= 5 && isName(host, ":%")
}

// spout reads no other files than stores.
func (p properties) spout(stores []string) (s spout, err error) {
	s.group, s.topics = p["groupid"], slices.Compact(slices.Sorted(slices.Values(p.list("topics"))))
	switch {
	case s.group == "" || len(s.group) > maxName:
		return s, fmt.Errorf("config.groupid needs 1 to %d bytes; set the consumer's group.id", maxName)
	case len(s.topics) == 0:
		return s, errors.New("config.topics is empty; a spout that finds its topics by a pattern does not report them")
	case len(s.topics) > maxTopics || slices.ContainsFunc(s.topics, func(topic string) bool { return !isName(topic, "") }):
		return s, fmt.Errorf("config.topics is not a list of at most %d topic names", maxTopics)
	}
	for _, seed := range p.list("bootstrap.servers") {
		if _, rest, ok := strings.Cut(seed, "://"); ok { // Java's client skips a listener's name too
			seed = rest
		}
		if !isAddress(seed) {
			return s, errors.New("config.bootstrap.servers is not a list of HOST:PORT")
		}
		s.seeds = append(s.seeds, seed)
	}
	s.seeds = s.seeds[:min(len(s.seeds), maxSeeds)]
	if len(s.seeds) == 0 {
		return s, errors.New("config.bootstrap.servers is empty")
	}
	if strings.EqualFold(p["isolation.level"], "read_committed") {
		s.isolation = 1
	}
	protocol := strings.ToUpper(strings.TrimSpace(p["security.protocol"]))
	if !slices.Contains([]string{"", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
		return s, errors.New("config.security.protocol is none of PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL")
	}
	if strings.HasPrefix(protocol, "SASL") {
		if s.login, err = p.login(); err != nil {
			return s, err
		}
	}
	if strings.HasSuffix(protocol, "SSL") {
		s.tls, err = p.tls(stores)
	}
	return s, err
}

func (p properties) login() (sasl.Mechanism, error) {
	options := jaasOptions(p["sasl.jaas.config"])
	user, password := options["username"], options["password"]
	secret := scram.Auth{User: user, Pass: password, IsToken: strings.EqualFold(options["tokenauth"], "true")}
	var login sasl.Mechanism
	switch strings.TrimSpace(p["sasl.mechanism"]) {
	case "PLAIN":
		login = plain.Auth{User: user, Pass: password}.AsMechanism()
	case "SCRAM-SHA-256":
		login = secret.AsSha256Mechanism()
	case "SCRAM-SHA-512":
		login = secret.AsSha512Mechanism()
	default:
		return nil, errors.New("config.sasl.mechanism is none of PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512; gust cannot log in by Kerberos (GSSAPI, the default), " +
			"OAuth or a Java class, so use Kafka's kafka-consumer-groups.sh --describe")
	}
	if user == "" || password == "" {
		return nil, errors.New("config.sasl.jaas.config has no username and password; a JAAS file of the workers is not read")
	}
	return login, nil
}

// jaasOptions reads those of a line like `some.LoginModule required username="ann" password='a \' b';`. It gives nil for one that is too long.
func jaasOptions(line string) map[string]string {
	if len(line) > maxLogin {
		return nil
	}
	options := map[string]string{}
	for {
		before, rest, _ := strings.Cut(line, "=")
		words := strings.Fields(before)
		if rest = strings.TrimSpace(rest); rest == "" || len(words) == 0 {
			return options
		}
		ends := " \t\r\n;"
		if rest[0] == '"' || rest[0] == '\'' {
			ends, rest = rest[:1], rest[1:]
		}
		var value []byte
		for ; rest != "" && strings.IndexByte(ends, rest[0]) < 0; rest = rest[1:] {
			if rest[0] == '\\' && len(rest) > 1 {
				rest = rest[1:]
			}
			value = append(value, rest[0])
		}
		options[words[len(words)-1]], line = string(value), rest[min(1, len(rest)):]
	}
}

// store gives the key store or trust store that the spout names, if any. The author may name only what the operator has listed:
// else he could have the daemon's own key shown to a broker, or any file probed.
func (p properties) store(kind string, stores []string) (keystore.File, error) {
	file := keystore.File{Path: p["ssl."+kind+".location"], Password: p["ssl."+kind+".password"]}
	if file.Path != "" && !slices.Contains(stores, file.Path) {
		return file, fmt.Errorf("the file of config.ssl.%s.location is not listed in %s", kind, config.GustUiLagStores)
	}
	return file, nil
}

// trusted reads certificates in PEM. One of 500 KB would take a core for minutes in each handshake, and no deadline ends that.
func trusted(text []byte) (*x509.CertPool, error) {
	pool, found := x509.NewCertPool(), false
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			continue
		}
		if key, ok := cert.PublicKey.(*rsa.PublicKey); ok && key.N.BitLen() > maxKeyBits {
			return nil, fmt.Errorf("config.ssl.truststore.certificates has a key of more than %d bits", maxKeyBits)
		}
		pool.AddCert(cert)
		found = true
	}
	if !found {
		return nil, errors.New("config.ssl.truststore.certificates has no certificate in PEM")
	}
	return pool, nil
}

func (p properties) tls(stores []string) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	trust, err := p.store("truststore", stores)
	if err != nil {
		return nil, err
	}
	if text := p["ssl.truststore.certificates"]; text != "" {
		if cfg.RootCAs, err = trusted([]byte(text)); err != nil {
			return nil, err
		}
	} else if trust.Path != "" {
		if cfg.RootCAs, err = trust.Trusted(); err != nil {
			return nil, err
		}
	}
	if check, ok := p["ssl.endpoint.identification.algorithm"]; ok && check == "" {
		keystore.AnyName(cfg)
	}
	key, err := p.store("keystore", stores)
	if err != nil {
		return nil, err
	}
	if text := p["ssl.keystore.key"]; text != "" {
		pair, err := tls.X509KeyPair([]byte(p["ssl.keystore.certificate.chain"]), []byte(text[:min(len(text), maxLogin)]))
		if err != nil {
			return nil, errors.New("config.ssl.keystore.key and config.ssl.keystore.certificate.chain are not a matching, unencrypted PEM key pair")
		}
		cfg.Certificates = []tls.Certificate{pair}
	} else if key.Path != "" {
		pair, err := key.Key()
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}
