// SPDX-License-Identifier: Apache-2.0

package classfile_test

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/topology/engine/classfile"
)

func TestTypesAreNamedAsInJava(t *testing.T) {
	t.Parallel()
	for signature, want := range map[string]string{
		"[[J": "long[][]", "TK;": "K", "Ljava/util/Map$Entry<*[I>;": "java.util.Map$Entry<?, int[]>",
		"La/B<+La/C;-TT;+Ljava/lang/Object;>.D<TT;>;": "a.B<? extends a.C, ? super T, ?>$D<T>",
		"La/B": "", "La/B<": "", "II": "", "X": "", strings.Repeat("La<", 20000): "",
	} {
		if got := (classfile.Field{Signature: signature}).Type(); got != want {
			t.Errorf("%.50s: got %q, want %q", signature, got, want)
		}
	}
}

func FuzzType(f *testing.F) {
	f.Add("La/B<+La/C;*>.D<[TT;>;")
	f.Fuzz(func(t *testing.T, signature string) {
		if name := (classfile.Field{Signature: signature}).Type(); len(name) > 12*len(signature) {
			t.Errorf("%q has become %q", signature, name)
		}
	})
}
