// SPDX-License-Identifier: Apache-2.0

package stormcli

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/spf13/pflag"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/internal/format/yamlfile"
)

func testFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	flags.StringArrayP("conf", "c", nil, "")
	flags.String("config", "", "")
	flags.BoolP("ignore-errors", "i", false, "")
	return flags
}

func TestNormalize(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ line, normal, unknown string }{
		{"-storm_config_opts a=b -storm_config_opts=c=d", "--conf a=b --conf=c=d", ""},
		{"--ign name --confi=f", "--ignore-errors name --config=f", ""},
		{"--con x", "x", "--con"},
		{"--config -x -i -x -ca=b -y", "--config -x -i -ca=b", "-x -y"},
		{"- -- -x --ign", "- -- -x --ign", ""},
		{"-é -c", "-c", "-é"},
	} {
		normal, unknown := Normalize(strings.Fields(c.line), testFlags())
		if strings.Join(normal, " ") != c.normal || strings.Join(unknown, " ") != c.unknown {
			t.Errorf("%s gives %q and unknown options %q", c.line, normal, unknown)
		}
	}
}

func TestExtract(t *testing.T) {
	t.Parallel()
	flags := testFlags()
	isKey := func(key string) bool { return key == "a.b" }
	rest, err := Extract(strings.Fields("a -c k=v --ign -i -cp x -ca.b=c -client.id=7 --ignore-errors b -h -- -c"), flags, isKey)
	if got := strings.Join(rest, " "); err != nil || got != "a --ign -i -cp x -client.id=7 b -h -c" {
		t.Errorf("the program gets %q, %v", got, err)
	}
	if got := flags.Lookup("conf").Value.String(); got != "[k=v,a.b=c]" || !flags.Changed("ignore-errors") {
		t.Errorf("the options are %s", got)
	}
	if _, err := Extract([]string{"a", "--config"}, testFlags(), isKey); err == nil {
		t.Error("an option without its value is accepted")
	}
}

func TestCredentials(t *testing.T) {
	t.Parallel()
	const text = "# comment \\\n! comment\n\na=1\n  b : two words \nc 3\nd\\ e\\:=x\\\n   y\\\\\nf\ng==\\u00e9\\ud83d\\ude00\\n\\q\nh=\\"
	want := map[string]string{"a": "1", "b": "two words ", "c": "3", "d e:": `xy\`, "f": "", "g": "=é😀\nq", "h": ""}
	for name, saved := range map[string]string{"clean": text, "Windows": "\uFEFF" + strings.ReplaceAll(text, "\n", "\r\n")} {
		got, err := Credentials(yamlfile.Text([]byte(saved)))
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v (-want +got):\n%s", name, err, diff)
		}
	}
	if got, err := Credentials(` {"a": "1"}`); err != nil || got["a"] != "1" {
		t.Errorf("JSON gives %v, %v", got, err)
	}
	if _, err := Credentials("a=1\nb=sesame\\u12"); err == nil || !strings.HasPrefix(err.Error(), "line 2: ") || strings.Contains(err.Error(), "sesame") {
		t.Errorf("a short escape gives %v", err)
	}
}

func FuzzCredentials(f *testing.F) {
	f.Add("a\\\n\\u0041=\\")
	f.Fuzz(func(t *testing.T, text string) {
		if found, err := javacompat.Properties(text); err == nil && len(found) > strings.Count(text, "\n")+1 {
			t.Errorf("%q has %d entries", text, len(found))
		}
	})
}

func TestInterruptible(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	silent, writer := io.Pipe()
	in := Interruptible(ctx, silent)
	cancel()
	if _, err := io.ReadAll(in); !errors.Is(err, context.Canceled) {
		t.Errorf("a read that waits ends with %v", err)
	}
	writer.CloseWithError(nil)
}

func TestJVMOptions(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		` -Dre=a\.b  -Dj={"a":1} `:     `-Dre=a\.b|-Dj={"a":1}`,
		`-Dwho=O'Brien -Dand=D'Arcy`:   `-Dwho=O'Brien|-Dand=D'Arcy`,
		`-Da="x" -Db="y" -Dc="`:        `-Da="x"|-Db="y"|-Dc="`,
		`-Da="x y" '-Db=c:\ d' -Xmx1g`: `-Da=x y|-Db=c:\ d|-Xmx1g`,
	} {
		if got := strings.Join(JVMOptions(text), "|"); got != want {
			t.Errorf("%s gives %s, want %s", text, got, want)
		}
	}
}
