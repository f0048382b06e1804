// SPDX-License-Identifier: Apache-2.0

// This file writes the type of a field as Java's reflection does.

package classfile

import "strings"

// maxNesting limits how deeply the arguments of a type are read.
const maxNesting = 64

// Type returns what getGenericType().getTypeName() returns in Java, such as "java.util.Map<java.lang.String, int[]>". It is "" if the
// class file is invalid.
func (f Field) Type() string {
	if f.Signature == "" {
		return f.RawType()
	}
	return typeName(f.Signature)
}

// RawType returns what getType().getTypeName() returns.
func (f Field) RawType() string { return typeName(f.Descriptor) }

// IsStatic reports whether the field belongs to the class and not to its instances.
func (f Field) IsStatic() bool {
	const static = 0x0008
	return f.Flags&static != 0
}

func typeName(signature string) string {
	p := &typeParser{rest: signature}
	p.readType(0)
	if p.invalid || p.rest != "" {
		return ""
	}
	return p.name.String()
}

type typeParser struct {
	rest    string
	name    strings.Builder
	invalid bool
}

// accept skips a prefix, and reports whether it was there.
func (p *typeParser) accept(prefix string) (found bool) {
	p.rest, found = strings.CutPrefix(p.rest, prefix)
	return found
}

func (p *typeParser) readType(depth int) {
	if p.rest == "" || depth > maxNesting {
		p.invalid = true
		return
	}
	letter := p.rest[0]
	p.rest = p.rest[1:]
	switch letter {
	case '[':
		p.readType(depth + 1)
		p.name.WriteString("[]")
	case 'L', 'T':
		p.readClass(depth)
	default:
		primitive := map[byte]string{'B': "byte", 'C': "char", 'D': "double", 'F': "float", 'I': "int", 'J': "long", 'S': "short", 'Z': "boolean"}[letter]
		p.invalid = p.invalid || primitive == ""
		p.name.WriteString(primitive)
	}
}

// readClass reads a class or a type variable, up to its semicolon.
func (p *typeParser) readClass(depth int) {
	for !p.invalid {
		end := strings.IndexAny(p.rest, "<.;")
		if end < 0 {
			p.invalid = true
			return
		}
		p.name.WriteString(strings.ReplaceAll(p.rest[:end], "/", "."))
		delimiter := p.rest[end]
		p.rest = p.rest[end+1:]
		switch delimiter {
		case ';':
			return
		case '.':
			p.name.WriteByte('$')
		default:
			p.readArguments(depth + 1)
		}
	}
}

func (p *typeParser) readArguments(depth int) {
	for separator := "<"; !p.invalid && !p.accept(">"); separator = ", " {
		p.name.WriteString(separator)
		switch {
		case p.accept("*"), p.accept("+Ljava/lang/Object;"):
			p.name.WriteString("?")
			continue
		case p.accept("+"):
			p.name.WriteString("? extends ")
		case p.accept("-"):
			p.name.WriteString("? super ")
		}
		p.readType(depth)
	}
	p.name.WriteByte('>')
}
