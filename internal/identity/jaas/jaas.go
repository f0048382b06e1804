// SPDX-License-Identifier: Apache-2.0

// This file defines the content of a JAAS file, and finds Java's system properties.

package jaas

import (
	"fmt"
	"net/url"
	"os"
	"os/user"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// maxBytes limits the size of a file.
const maxBytes = 4 << 20

// Entry is one login module of a section.
type Entry struct {
	// Module is the name of a Java class. Flag is "required", "requisite", "sufficient" or "optional".
	Module, Flag string
	Options      map[string]string
}

// Bool reports whether an option is "true", in any case, as Java's login modules do.
func (e Entry) Bool(name string) bool { return strings.EqualFold(e.Options[name], "true") }

// File maps the name of each section to its login modules.
type File map[string][]Entry

// Read reads the file at a path or a file: URL. A ${name} in a value is replaced with the system property that jvmOptions set, or with a
// standard one such as user.home. An error names the file and the line.
func Read(path string, jvmOptions ...string) (File, error) {
	path = strings.TrimPrefix(path, "=") // -Djava.security.auth.login.config==FILE tells Java to read no other file
	if u, err := url.Parse(path); err == nil && u.Scheme == "file" {
		path = u.Path + u.Opaque
	}
	data, err := regularfile.ReadAtMost(path, maxBytes)
	if err != nil {
		return nil, fmt.Errorf("read the JAAS file: %w", err)
	}
	file, err := parse(data, func(name string) string {
		if value := Property(jvmOptions, name); value != "" {
			return value
		}
		return standardProperty(name)
	})
	if err != nil {
		return nil, fmt.Errorf("JAAS file %s, %w", path, err)
	}
	return file, nil
}

// Option returns an option of the first module in a section that has it, or "".
func (f File) Option(section, name string) string {
	for _, entry := range f[section] {
		if value, ok := entry.Options[name]; ok {
			return value
		}
	}
	return ""
}

// Passwords returns the password of each user that a section lists in an option user_<name>.
func (f File) Passwords(section string) map[string]string {
	passwords := map[string]string{}
	for _, entry := range f[section] {
		for option, password := range entry.Options {
			if name, ok := strings.CutPrefix(option, "user_"); ok {
				passwords[name] = password
			}
		}
	}
	return passwords
}

// Kerberos returns the first Krb5LoginModule of a section.
func (f File) Kerberos(section string) (Entry, bool) {
	for _, entry := range f[section] {
		if strings.HasSuffix(entry.Module, "Krb5LoginModule") {
			return entry, true
		}
	}
	return Entry{}, false
}

// Property returns the value of the last -Dname=value among the options of a JVM, or "". An element may hold several options, as Storm's
// childopts do.
func Property(jvmOptions []string, name string) string {
	for _, element := range slices.Backward(jvmOptions) {
		options := strings.Fields(element)
		if len(options) > 1 && !slices.ContainsFunc(options[1:], func(word string) bool { return word[0] == '-' }) {
			options = []string{strings.TrimSpace(element)} // one option with spaces in its value
		}
		for _, option := range slices.Backward(options) {
			if value, ok := strings.CutPrefix(strings.Trim(option, `"'`), "-D"+name+"="); ok {
				return strings.Trim(value, `"'`)
			}
		}
	}
	return ""
}

// standardProperty returns a property that every JVM of Storm has, or "".
func standardProperty(name string) (value string) {
	switch name {
	case "/", "file.separator":
		return "/"
	case "path.separator":
		return ":"
	case "java.io.tmpdir":
		return "/tmp"
	case "java.home":
		return os.Getenv("JAVA_HOME")
	case "storm.home":
		return os.Getenv("STORM_HOME")
	case "user.dir":
		value, _ = os.Getwd() // without one the property is not set
	case "user.home":
		value, _ = os.UserHomeDir() // likewise
	case "user.name":
		if current, err := user.Current(); err == nil {
			return current.Username
		}
	}
	return value
}
