// SPDX-License-Identifier: Apache-2.0

// This file splits a line into words.

package stormcli

import (
	"errors"
	"strings"
)

// Words splits text at spaces as a shell does, but expands nothing.
func Words(text string) ([]string, error) {
	var words []string
	var word strings.Builder
	var quote rune
	inWord, escaped := false, false
	for _, r := range text {
		switch {
		case escaped:
			if quote == '"' && r != '"' && r != '\\' {
				word.WriteByte('\\')
			}
			word.WriteRune(r)
			escaped = false
		case r == '\\' && quote != '\'':
			escaped, inWord = true, true
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote, inWord = r, true
		case quote != 0 || !strings.ContainsRune(" \t\r\n", r):
			word.WriteRune(r)
			inWord = true
		case inWord:
			words, inWord = append(words, word.String()), false
			word.Reset()
		}
	}
	if quote != 0 || escaped {
		return nil, errors.New("a quotation mark is not closed, or a backslash is at the end")
	}
	if inWord {
		words = append(words, word.String())
	}
	return words, nil
}

// JVMOptions splits text at white space. Quotation marks group only if they enclose a whole option or value that has white space
// in it. All others, and backslashes, are part of the option.
func JVMOptions(text string) []string {
	const space = " \t\r\n"
	var options []string
	for text = strings.TrimLeft(text, space); text != ""; text = strings.TrimLeft(text, space) {
		end := strings.IndexAny(text, space)
		if end < 0 {
			end = len(text)
		}
		option, rest := text[:end], text[end:]
		if open := strings.IndexAny(option, `"'`); open == 0 || open > 0 && option[open-1] == '=' {
			quoted, after, closed := strings.Cut(text[open+1:], option[open:open+1])
			if closed && strings.ContainsAny(quoted, space) && (after == "" || strings.ContainsAny(after[:1], space)) {
				option, rest = option[:open]+quoted, after
			}
		}
		options, text = append(options, option), rest
	}
	return options
}
