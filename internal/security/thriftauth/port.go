// SPDX-License-Identifier: Apache-2.0

// This file decides from a conf how a port is secured. It reads no files.

package thriftauth

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Port is one of the Thrift ports.
type Port int

// The ports.
const (
	Nimbus Port = iota
	NimbusTLS
	Supervisor
	DRPC
	DRPCInvocations
)

// plugin is a transport class.
type plugin uint8

const (
	simple plugin = iota
	stormTLS
	// tokenTLS is like stormTLS, but a worker also logs in with its token.
	tokenTLS
	digest
	gssapi
	plain
)

const (
	stormPackage  = "org.apache.storm.security.auth."
	stormTLSClass = stormPackage + "tls.TlsTransportPlugin"
	tokenTLSClass = "io.github.guststream.security.TlsTransportPlugin"
	// service is the name in a digest URI, and the default name of the Kerberos service.
	service = "storm_thrift_server"
)

func pluginOf(class string) (_ plugin, known bool) {
	// Releases before Storm 1.0 had their classes in another package.
	p, known := map[string]plugin{
		stormPackage + "SimpleTransportPlugin":                simple,
		stormPackage + "digest.DigestSaslTransportPlugin":     digest,
		stormPackage + "kerberos.KerberosSaslTransportPlugin": gssapi,
		stormPackage + "plain.PlainSaslTransportPlugin":       plain,
		stormTLSClass: stormTLS,
		tokenTLSClass: tokenTLS,
	}[strings.Replace(class, "backtype.storm.", "org.apache.storm.", 1)]
	return p, known
}

func (p plugin) isSASL() bool { return p == digest || p == gssapi || p == plain }

func (p plugin) isTLS() bool { return p == stormTLS || p == tokenTLS }

func (p plugin) takesTokens() bool { return p == digest || p == gssapi || p == tokenTLS }

// transport is how one port is secured.
type transport struct {
	port   Port
	plugin plugin
	// key is the conf key that names plugin, and tlsKey the one that turns TLS on, or "".
	key, tlsKey string
	// machine is set if TLS is gust's own. A certificate then takes the place of plugin's login.
	machine bool
}

// portKeys returns the key of a port's transport class, and the key that turns on gust's own TLS, if the port has one.
func portKeys(port Port) (class, machineTLS string) {
	switch port {
	case NimbusTLS:
		return config.NimbusThriftTlsTransport, ""
	case Supervisor:
		return config.SupervisorThriftTransport, config.GustSupervisorThriftTls
	case DRPC:
		return config.DrpcThriftTransport, config.GustDrpcThriftTls
	case DRPCInvocations:
		return config.DrpcInvocationsThriftTransport, config.GustDrpcInvocationsThriftTls
	default:
		return config.NimbusThriftTransport, ""
	}
}

func transportOf(conf config.Conf, port Port) (transport, error) {
	key, machineKey := portKeys(port)
	class := conf.String(key, "")
	switch {
	case class != "":
	case port == NimbusTLS:
		class = stormTLSClass
	default:
		key = config.StormThriftTransport
		class = conf.String(key, "")
	}
	t := transport{port: port, key: key}
	if class != "" && (port == NimbusTLS || !config.Unenforced(conf, key)) {
		var known bool
		if t.plugin, known = pluginOf(class); !known || port == NimbusTLS && t.plugin == simple {
			return t, fmt.Errorf("conf key %s: the transport %s is not supported", key, class)
		}
	}
	switch {
	case port == NimbusTLS:
		t.tlsKey = config.NimbusThriftTlsPort
	case port == Supervisor && conf.Bool(config.SupervisorThriftClientUseTls, false) && !config.Unenforced(conf, config.SupervisorThriftClientUseTls):
		if t.tlsKey = config.SupervisorThriftClientUseTls; conf.Bool(machineKey, false) {
			return t, fmt.Errorf("conf keys %s and %s: set only one of them", t.tlsKey, machineKey)
		}
	case machineKey != "" && conf.Bool(machineKey, false):
		if t.tlsKey, t.machine = machineKey, true; port == Supervisor && !t.plugin.isSASL() && t.plugin != tokenTLS {
			return t, fmt.Errorf("conf key %s: workers hold no certificate of the machine, so they need a login; set %s to %s",
				machineKey, config.SupervisorThriftTransport, tokenTLSClass)
		}
	case t.plugin == tokenTLS && port != Nimbus:
		t.tlsKey, t.machine = key, true
	case t.plugin.isTLS():
		return t, fmt.Errorf("conf key %s: %s works only on a port that uses TLS; %s", key, class, howToUseTLS(port, machineKey))
	}
	return t, nil
}

func howToUseTLS(port Port, machineKey string) string {
	switch port {
	case Nimbus:
		return "set " + config.NimbusThriftTlsPort + " and " + config.NimbusThriftTlsServerOnly
	case Supervisor:
		return "set " + config.SupervisorThriftClientUseTls
	default:
		return "set " + machineKey
	}
}

// unframed reports whether connections that do not log in with SASL leave out the frames.
func (t transport) unframed() bool { return t.machine || t.plugin.isTLS() }

// AcceptsTokens reports whether workers can log in to a port with their tokens.
func AcceptsTokens(conf config.Conf, port Port) bool {
	t, err := transportOf(conf, port)
	return err == nil && t.plugin.takesTokens()
}

// Authenticates reports whether every client of a port has to prove who it is. PLAIN proves nothing, so it does not count.
func Authenticates(conf config.Conf, port Port) bool {
	t, err := transportOf(conf, port)
	return err == nil && (t.plugin == digest || t.plugin == gssapi || t.plugin != plain && t.tlsKey != "" && t.needsCertificate(conf))
}

// reached returns the port to which a client of this conf connects when it wants the given one.
func reached(conf config.Conf, port Port) Port {
	if port == Nimbus && (conf.Bool(config.NimbusThriftClientUseTls, false) || conf.Bool(config.NimbusThriftTlsServerOnly, false)) {
		return NimbusTLS
	}
	return port
}
