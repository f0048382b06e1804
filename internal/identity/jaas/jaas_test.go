// SPDX-License-Identifier: Apache-2.0

// This file reads JAAS files as Java accepts them and as people save them.

package jaas

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"
)

const sample = `/* Nimbus's
   logins */
StormServer {
   com.sun.security.auth.module.Krb5LoginModule required // from a keytab
   useKeyTab=true/* no space */
   keyTab="${keys}${/}storm.keytab"
   principal="storm/nimbus.example.com@EXAMPLE.COM";
   org.apache.zookeeper.server.auth.DigestLoginModule OPTIONAL
   user_ann="a\"b\\c\101\t; // }" "user_b b"="" user_eve="${{x}} ${" principal=other;
};
Empty { };
`

func read(t *testing.T, text string) (File, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "storm jaas.conf")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return Read("file:"+path, "-Xmx1g -Dkeys=/old -Dkeys=/keys")
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	passwords := map[string]string{"ann": "a\"b\\cA\t; // }", "b b": "", "eve": "${{x}} ${"}
	want := File{"Empty": nil, "StormServer": {
		{"com.sun.security.auth.module.Krb5LoginModule", "required", map[string]string{
			"useKeyTab": "true", "keyTab": "/keys/storm.keytab", "principal": "storm/nimbus.example.com@EXAMPLE.COM",
		}},
		{"org.apache.zookeeper.server.auth.DigestLoginModule", "optional", map[string]string{
			"user_ann": passwords["ann"], "user_b b": "", "user_eve": passwords["eve"], "principal": "other",
		}},
	}}
	var wide []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + sample)) {
		wide = binary.LittleEndian.AppendUint16(wide, unit)
	}
	for name, text := range map[string]string{
		"clean": sample, "BOM": "\ufeff" + sample, "UTF-16": string(wide),
		"CRLF": strings.ReplaceAll(sample, "\n", "\r\n"), "CR": strings.ReplaceAll(sample, "\n", "\r"),
		"other comments":  "# one\n/ two\n" + sample + "// no end of line",
		"no-break spaces": strings.ReplaceAll(sample, "   ", "\u00a0"),
		"no semicolons":   strings.NewReplacer("\n};", "}", "other;", "other").Replace(sample),
		"no quotes":       strings.NewReplacer(`"${keys}`, "${keys}", `keytab"`, "keytab", `"storm/`, " storm/", `COM"`, "COM").Replace(sample),
	} {
		got, err := read(t, text)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
	entry, found := want.Kerberos("StormServer")
	if !found || !entry.Bool("useKeyTab") || want.Option("StormServer", "principal") != entry.Options["principal"] ||
		want.Option("Absent", "principal") != "" || !cmp.Equal(want.Passwords("StormServer"), passwords) {
		t.Error("the options are not found")
	}
}

func TestErrorsNameTheLineAndNoSecret(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"A {\nm required\np=hunter2 hunter2\n\n;};": "line 3: expected =",
		"A {\nm required a=b;\np=\"hunter2\";};":    "line 3: expected required",
		"A {\nm hunter2;};":                         "line 2: expected required",
		"A { m required p=\"${hunter2}\";};":        "line 1: a value uses a ${property}",
		"A { m required p=“hunter2”;};":             "typographic",
		"A { m required p=hunter2;":                 "the file ends",
		"A { m required p=;};":                      "expected the value",
		"A {};\nA {};":                              `line 2: the section "A" appears twice`,
		"hunter2":                                   "expected {",
	} {
		_, err := read(t, text)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "jaas.conf") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v, want %q", text, err, want)
		}
	}
}

func TestProperty(t *testing.T) {
	t.Parallel()
	for want, options := range map[string][]string{
		"":    {"-Dab=1", "a=2", ""},
		"2":   {"-Da=1", " -Xmx1g\t-Da=2 -Db=3"},
		"x y": {`-Da="x y"`},
	} {
		if got := Property(options, "a"); got != want {
			t.Errorf("%q: %q, want %q", options, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte("\xff\xfeA\x00{"))
	f.Add([]byte(`A{m required a='\777\`))
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := parse(data, func(name string) string { return name })
		if (file == nil) == (err == nil) || err != nil && !strings.HasPrefix(err.Error(), "line ") {
			t.Fatalf("%v, %v", file, err)
		}
	})
}
