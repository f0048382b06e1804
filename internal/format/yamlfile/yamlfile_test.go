// SPDX-License-Identifier: Apache-2.0

package yamlfile

import (
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
)

func inUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func TestEncodings(t *testing.T) {
	t.Parallel()
	const clean = "# für Tests\ntitle: Größe €\n"
	for name, c := range map[string]struct{ file, warning string }{
		"UTF-8":            {file: clean},
		"ByteOrderMark":    {file: "\uFEFF" + clean},
		"Version1.2":       {file: "# a\n\n%YAML 1.2\n---\n" + clean},
		"CRLF":             {file: strings.ReplaceAll(clean, "\n", "\r\n")},
		"CR":               {file: strings.ReplaceAll(clean, "\n", "\r")},
		"UTF-16LE":         {file: inUTF16(binary.LittleEndian, "\uFEFF"+clean)},
		"UTF-16BE":         {file: inUTF16(binary.BigEndian, "\uFEFF"+clean)},
		"UTF-16Unmarked":   {file: inUTF16(binary.LittleEndian, clean)},
		"Latin-1Comment":   {file: "# f\xfcr\ntitle: Größe € # \xe4\x85 x\n"},
		"ShiftJISComment":  {file: "# \x83\x65\x83\x58\x83\x67\x95\x5c\ntitle: Größe €\n"},
		"GBKComment":       {file: "# \xb2\xe2\xca\xd4\ntitle: Größe €\n"},
		"TrailingMarker":   {file: "---\n" + clean + "---\n"},
		"Windows-1252Text": {"#\ntitle: Gr\xf6\xdfe \x80\n", "line 2: a value is not UTF-8 and was read as Windows-1252; save the file as UTF-8"},
		"RepeatedKey":      {"title: a\ntitle: Größe €\n", "line 2: title is set again, so its value in line 1 is ignored"},
	} {
		root, warnings, fault := Read([]byte(c.file), nil)
		if fault != nil {
			t.Errorf("%s: %v", name, fault)
			continue
		}
		if got := root.Content[len(root.Content)-1].Value; got != "Größe €" {
			t.Errorf("%s: the value is %q", name, got)
		}
		if len(warnings) > 1 || (len(warnings) == 0) != (c.warning == "") || c.warning != "" && warnings[0].Error() != c.warning {
			t.Errorf("%s: warnings %v, want %q", name, warnings, c.warning)
		}
	}
}

func TestErrorsNameLineAndCause(t *testing.T) {
	t.Parallel()
	for file, want := range map[string]string{
		" a: [x]\nb: 1\n":                     "line 2: check the indentation: this line has 0 leading spaces and line 1 has 1",
		"a: 1\n# c\n\n b: 2\nc: 3\n":          "line 4: check the indentation: this line has 1 leading spaces and line 1 has 0",
		"a:\n  b: [1]\n  c: [2]\n d: 3\ne: 4": "line 4: check the indentation",
		"a: 1\nb:\n\t- x\n":                   "line 3: the indentation has a tab",
		"a:1\nb: 2\n":                         "line 1: a space is missing after the colon",
		"a: 1\nb:2\nc: 3\n":                   "line 2: a space is missing after the colon",
		"a: 1\nb: \"x\nc: 3\nd: 4\n":          "line 2: a quotation mark is not closed",
		"a: [1,\n  2]\nb: [x\nc: 3\nd: 4\n":   "line 3: a comma or a closing bracket is missing",
		"a: 1\nb: 2\n# \x1b\nc: 3\n":          "line 3: the control character U+001B is not allowed",
		"a: 1\nb: *none\nc: 3\n":              "line 2: unknown anchor",
		"a:\u00a01\nb: 2\n":                   "line 1: the colon is followed by a non-breaking space",
		"```yaml\na: 1\n```\n":                "line 1: ``` marks a code block",
		"a: 1\nb: @x\n":                       "line 2: a value that begins with @",
		"a: b: c\n":                           "line 1: mapping values are not allowed",
		"a: 1\n---\nb: 2\n":                   "line 2: want one document",
	} {
		if _, _, fault := Read([]byte(file), nil); fault == nil || !strings.HasPrefix(fault.Error(), want) {
			t.Errorf("%q gives %v, want %q", file, fault, want)
		}
	}
}

func FuzzRead(f *testing.F) {
	for _, seed := range []string{"a: 1\n", " a: 1\nb: \"", "\xff\xfea\x00", "# \xfc\n", "\x00"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, _, fault := Read(data, nil); fault != nil && (fault.Line < 1 || fault.Text == "") {
			t.Errorf("the error has no line or no cause: %v", fault)
		}
	})
}
