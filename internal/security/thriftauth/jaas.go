// SPDX-License-Identifier: Apache-2.0

// This file finds the JAAS file and the Kerberos configuration of a conf.

package thriftauth

import (
	"fmt"
	"os"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/identity/jaas"
)

// The sections of Storm's JAAS file.
const (
	serverSection = "StormServer"
	clientSection = "StormClient"
)

// jvmOptions returns the options that Storm's processes would be started with, those of a client first.
func jvmOptions(conf config.Conf) []string {
	options := []string{os.Getenv("STORM_JAR_JVM_OPTS")}
	for _, daemon := range []string{"nimbus", "supervisor", "drpc", "ui", "logviewer"} {
		options = append(options, strings.Join(conf.Strings(daemon+".childopts"), " "))
	}
	return options
}

// Krb5Conf returns the first existing file that -Djava.security.krb5.conf names in STORM_JAR_JVM_OPTS or in a daemon's childopts.
// Without one it returns "", which stands for KRB5_CONFIG or /etc/krb5.conf. Missing files are passed over because one storm.yaml
// often holds the options of daemons on other machines.
func Krb5Conf(conf config.Conf) string {
	for _, options := range jvmOptions(conf) {
		if path := jaas.Property([]string{options}, "java.security.krb5.conf"); path != "" {
			if _, err := os.Stat(path); err == nil {
				return path
			}
		}
	}
	return ""
}

func jaasPath(conf config.Conf) string { return conf.String(config.JavaSecurityAuthLoginConfig, "") }

// JAAS reads the file that java.security.auth.login.config names. It returns an empty File if the key is not set.
func JAAS(conf config.Conf) (jaas.File, error) {
	if jaasPath(conf) == "" {
		return jaas.File{}, nil
	}
	file, err := jaas.Read(jaasPath(conf), jvmOptions(conf)...)
	if err != nil {
		return nil, fmt.Errorf("conf key %s: %w", config.JavaSecurityAuthLoginConfig, err)
	}
	return file, nil
}

// fromJAAS returns a value that derive makes of the JAAS file, and makes again when that changes. Calls of derive do not overlap.
func fromJAAS[T any](conf config.Conf, derive func(jaas.File) (T, error)) *filecache.Value[T] {
	return filecache.New(func() (value T, err error) {
		file, err := JAAS(conf)
		if err != nil {
			return value, err
		}
		return derive(file)
	}, strings.TrimPrefix(jaasPath(conf), "file:"))
}

// lacks returns the error for a section of the JAAS file that does not have what a transport needs.
func (t transport) lacks(conf config.Conf, section, what string) error {
	if jaasPath(conf) == "" {
		return fmt.Errorf("conf key %s: it needs a JAAS file with %s in the section %s; set %s", t.key, what, section, config.JavaSecurityAuthLoginConfig)
	}
	return fmt.Errorf("conf key %s: it needs %s in the section %s of %s", t.key, what, section, jaasPath(conf))
}
