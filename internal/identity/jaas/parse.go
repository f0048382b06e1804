// SPDX-License-Identifier: Apache-2.0

// This file parses the text of a JAAS file.

package jaas

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/textfile"
)

// parser consumes text. After the first error it has no text left, so that every loop ends.
type parser struct {
	all, rest string
	property  func(name string) string
	err       error
}

// parse reads sections of the form: Name { module flag option=value ...; ... };.
func parse(data []byte, property func(string) string) (File, error) {
	text := strings.NewReplacer("\r\n", "\n", "\r", "\n", "\ufeff", "").Replace(string(textfile.UTF8(data)))
	p := &parser{all: text, rest: text, property: property}
	file := File{}
	for p.skip(false); p.rest != ""; p.skip(false) {
		name := p.word("the name of a section", false)
		if _, twice := file[name]; twice {
			p.fail("the section %q appears twice", name)
		}
		if !p.take("{") {
			p.fail("expected { after the name of a section")
		}
		var entries []Entry
		for p.err == nil && !p.take("}") {
			entries = append(entries, p.entry())
		}
		p.take(";")
		file[name] = entries
	}
	if p.err != nil {
		return nil, p.err
	}
	return file, nil
}

func (p *parser) entry() Entry {
	entry := Entry{Module: p.word("the class of a login module, or }", false), Options: map[string]string{}}
	const flags = "required, requisite, sufficient or optional after the class of the login module"
	entry.Flag = strings.ToLower(p.word(flags, false))
	if !slices.Contains([]string{"required", "requisite", "sufficient", "optional"}, entry.Flag) {
		p.fail("expected %s; a semicolon belongs only after a module's last option", flags)
	}
	for p.err == nil && !p.take(";") && !strings.HasPrefix(p.rest, "}") {
		name := p.word("an option or ;", false)
		afterName := p.rest
		if !p.take("=") && p.err == nil {
			p.rest = afterName
			p.fail("expected = after the name of an option; put a value with spaces in double quotes, and end each module with ;")
		}
		entry.Options[name] = p.expand(p.word("the value of an option", true))
	}
	return entry
}

func (p *parser) fail(format string, args ...any) {
	if p.err == nil {
		line := 1 + strings.Count(p.all[:len(p.all)-len(p.rest)], "\n")
		p.err = fmt.Errorf("line %d: %s", line, fmt.Sprintf(format, args...))
	}
	p.rest = ""
}

// skip consumes white space and comments. For Java a single slash begins a comment too; before a value it begins a path here.
func (p *parser) skip(beforeValue bool) {
	for {
		p.rest = strings.TrimLeftFunc(p.rest, isSpace)
		switch {
		case strings.HasPrefix(p.rest, "/*"):
			_, p.rest, _ = strings.Cut(p.rest[2:], "*/")
		case strings.HasPrefix(p.rest, "//"), !beforeValue && p.rest != "" && (p.rest[0] == '/' || p.rest[0] == '#'):
			_, p.rest, _ = strings.Cut(p.rest, "\n")
		default:
			return
		}
	}
}

func isSpace(r rune) bool { return r <= ' ' || unicode.IsSpace(r) }

// take consumes a punctuation mark if it comes next.
func (p *parser) take(mark string) (found bool) {
	p.skip(false)
	p.rest, found = strings.CutPrefix(p.rest, mark)
	return found
}

// word consumes a name or a value, with or without quotes.
func (p *parser) word(expected string, isValue bool) string {
	p.skip(isValue)
	switch first, size := utf8.DecodeRuneInString(p.rest); {
	case size == 0:
		p.fail("expected %s, but the file ends", expected)
		return ""
	case first == '"' || first == '\'':
		return p.quoted()
	case strings.ContainsRune("“”„‘’", first):
		p.fail(`replace the typographic quotation marks with "`)
		return ""
	}
	end, inProperty := len(p.rest), false
	for i, r := range p.rest {
		before, after := p.rest[:i], p.rest[i:]
		if r == '{' && strings.HasSuffix(before, "$") && isValue || r == '}' && inProperty {
			inProperty = r == '{'
			continue
		}
		inURL := strings.HasSuffix(before, ":") || strings.HasSuffix(before, ":/")
		comment := strings.HasPrefix(after, "/*") || strings.HasPrefix(after, "//") && !inURL
		if comment || isSpace(r) || strings.ContainsRune(`{};="`, r) {
			end = i
			break
		}
	}
	word := p.rest[:end]
	if p.rest = p.rest[end:]; word == "" {
		p.fail("expected %s", expected)
	}
	return word
}

// quoted consumes a string with the escapes of Java's StreamTokenizer. As there, the end of the line also ends the string.
func (p *parser) quoted() string {
	var text strings.Builder
	quote, s := p.rest[0], p.rest[1:]
	for s != "" && s[0] != quote && s[0] != '\n' {
		if s[0] != '\\' || len(s) == 1 {
			text.WriteByte(s[0])
			s = s[1:]
			continue
		}
		s = s[1:]
		code, digits := 0, 0
		for digits < min(3, len(s)) && s[digits] >= '0' && s[digits] <= '7' && code < 0o40 {
			code = code*8 + int(s[digits]-'0')
			digits++
		}
		switch control := strings.IndexByte("abfnrtv", s[0]); {
		case digits > 0:
			text.WriteRune(rune(code))
		case control >= 0:
			text.WriteByte("\a\b\f\n\r\t\v"[control])
		default:
			text.WriteByte(s[0])
		}
		s = s[max(digits, 1):]
	}
	p.rest = strings.TrimPrefix(s, string(rune(quote)))
	return text.String()
}

// expand replaces each ${name}. Like Java, it leaves ${{text}} and a ${ that is never closed as they are.
func (p *parser) expand(value string) string {
	var text strings.Builder
	for {
		before, after, opened := strings.Cut(value, "${")
		closing := "}"
		if strings.HasPrefix(after, "{") {
			closing = "}}"
		}
		name, rest, closed := strings.Cut(after, closing)
		if !opened || !closed {
			return text.String() + value
		}
		replacement := "${" + name + closing
		if closing == "}" {
			if replacement = p.property(name); replacement == "" {
				p.fail("a value uses a ${property} that is not set; write the value out, or set the property with -D in the daemon's childopts")
			}
		}
		text.WriteString(before + replacement)
		value = rest
	}
}
