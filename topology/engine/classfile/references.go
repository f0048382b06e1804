// SPDX-License-Identifier: Apache-2.0

// This file lists what a class refers to.

package classfile

import "slices"

// Reference names a class, or a field or method of it if Name is set.
type Reference struct {
	Class, Name, Descriptor string
}

// References returns the classes and members in the constant pool. It leaves out those whose entries are invalid.
func (c *Class) References() (references []Reference) {
	for i, k := range c.pool {
		r := &reader{}
		var found Reference
		switch k.kind {
		case classConstant:
			found.Class = c.className(r, uint16(i))
		case fieldConstant, methodConstant, interfaceMethodConstant:
			member, _ := c.at(k.b, nameAndTypeConstant)
			found = Reference{Class: c.className(r, k.a), Name: c.utf8(r, member.a), Descriptor: c.utf8(r, member.b)}
		default:
			continue
		}
		if r.err == nil {
			references = append(references, found)
		}
	}
	return references
}

// Declares reports whether the class itself has a field or a method.
func (c *Class) Declares(name, descriptor string) bool {
	return slices.ContainsFunc(c.Methods, func(m Method) bool { return m.Name == name && m.Descriptor == descriptor }) ||
		slices.ContainsFunc(c.Fields, func(f Field) bool { return f.Name == name && f.Descriptor == descriptor })
}
