// SPDX-License-Identifier: Apache-2.0

// This file reads the format of java.util.Properties.

package javacompat

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"
)

const blanks = " \t\f"

// Properties parses text whose lines end in line feeds. An error names the line but not its content, which may be a secret.
func Properties(text string) (map[string]string, error) {
	found := map[string]string{}
	lines := strings.Split(text, "\n")
	for i := 0; i < len(lines); i++ {
		first := i + 1
		line := strings.TrimLeft(lines[i], blanks)
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		for (len(line)-len(strings.TrimRight(line, `\`)))%2 == 1 { // an odd number of backslashes continues the line
			line = line[:len(line)-1]
			if i+1 < len(lines) {
				i++
				line += strings.TrimLeft(lines[i], blanks)
			}
		}
		rawKey, rawValue := splitProperty(line)
		key, keyErr := unescape(rawKey)
		value, valueErr := unescape(rawValue)
		if err := errors.Join(keyErr, valueErr); err != nil {
			return nil, fmt.Errorf("line %d: %w", first, err)
		}
		found[key] = value
	}
	return found, nil
}

// splitProperty cuts a line at the first blank, colon or equals sign that is not escaped.
func splitProperty(line string) (key, value string) {
	for i := 0; i < len(line); i++ {
		if line[i] == '\\' {
			i++
		} else if strings.IndexByte(blanks+"=:", line[i]) >= 0 {
			value = strings.TrimLeft(line[i:], blanks)
			if value != "" && (value[0] == '=' || value[0] == ':') {
				value = strings.TrimLeft(value[1:], blanks)
			}
			return line[:i], value
		}
	}
	return line, ""
}

// unescape works on UTF-16 units, because two \u escapes can form one character.
func unescape(text string) (string, error) {
	in := utf16.Encode([]rune(text))
	var out []uint16
	for i := 0; i < len(in); i++ {
		unit := in[i]
		if unit == '\\' && i+1 < len(in) {
			i++
			unit = in[i]
			if at := strings.IndexRune("tnrf", rune(unit)); at >= 0 {
				unit = uint16("\t\n\r\f"[at])
			} else if unit == 'u' {
				digits := string(utf16.Decode(in[i+1 : min(i+5, len(in))]))
				code, err := strconv.ParseUint(digits, 16, 16)
				if err != nil || len(digits) != 4 {
					return "", errors.New(`not a valid character: \u must be followed by four hexadecimal digits`)
				}
				unit, i = uint16(code), i+4
			}
		}
		out = append(out, unit)
	}
	return string(utf16.Decode(out)), nil
}
