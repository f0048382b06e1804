// SPDX-License-Identifier: Apache-2.0

package statetype

// This file compares the descriptions of two states.
//
// A description has clauses with "; " between them, as in "process/1; key string; state {Count int64}". The first names the operator.
// Any other that ends with a signature and is not about the key describes a type of the user's values.

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

var errOperator = errors.New("only the types of the stored values can change, and not the key, the windows or the kind of operator")

// clause is a part of a description. values is nil unless it describes a user's values, and head is the text before their signature.
type clause struct {
	head   string
	values *Type
}

func clausesOf(description string) (clauses []clause) {
	start, space, depth := 0, 0, 0
	for i, c := range description + ";" {
		switch {
		case c == '{':
			depth++
		case c == '}':
			depth--
		case depth == 0 && c == ' ':
			space = i + 1
		case depth == 0 && c == ';':
			next := clause{head: strings.TrimSpace(description[start:i])}
			if len(clauses) > 0 && space > start && !strings.HasPrefix(next.head, "key ") {
				if t, err := Parse(description[space:i]); err == nil {
					next = clause{strings.TrimSpace(description[start:space]), t}
				}
			}
			clauses, start = append(clauses, next), i+1
		}
	}
	return clauses
}

// Compare returns the types of the user's values in a stored state, in the order of its description, or else why a build that needs
// another description cannot convert that state.
func Compare(stored, needed string, migrations []Migration) (values []*Type, err error) {
	return (&checker{migrations: migrations}).compare(stored, needed)
}

// CompareBuilds is like Compare for two results of JoinLines. It also refuses to undo a migration of the first build by deleting its results.
// It returns the fields whose values the conversion deletes.
func CompareBuilds(running, next string) (deleted []string, err error) {
	stored, earlier := SplitLines(running)
	needed, migrations := SplitLines(next)
	c := checker{migrations: migrations, earlier: earlier}
	if _, err := c.compare(stored, needed); err != nil {
		return nil, err
	}
	slices.Sort(c.deleted)
	return slices.Compact(c.deleted), nil
}

func (c *checker) compare(stored, needed string) (values []*Type, err error) {
	c.assumed = map[pair]bool{}
	old, next := clausesOf(stored), clausesOf(needed)
	for i := range max(len(old), len(next)) {
		if i >= min(len(old), len(next)) || old[i].head != next[i].head || (old[i].values == nil) != (next[i].values == nil) {
			return nil, errOperator
		}
		if old[i].values == nil {
			continue
		}
		if err := c.checkWhole(old[i].values, next[i].values); err != nil {
			return nil, fmt.Errorf("%w; dataflow.Migrate can convert the stored values", err)
		}
		values = append(values, old[i].values)
	}
	if values == nil {
		return nil, errOperator
	}
	return values, nil
}

// JoinLines returns a line with a description, and two with the types of each migration. A program passes them to Nimbus in this form.
func JoinLines(description string, migrations []Migration) string {
	lines := []string{description}
	for _, m := range migrations {
		lines = append(lines, m.From, m.To)
	}
	return strings.Join(lines, "\n")
}

// SplitLines reverses JoinLines.
func SplitLines(text string) (description string, migrations []Migration) {
	lines := strings.Split(text, "\n")
	for i := 2; i < len(lines); i += 2 {
		migrations = append(migrations, Migration{From: lines[i-1], To: lines[i]})
	}
	return lines[0], migrations
}

// CompareStart is like Compare for a stored description of which only the start is known. It accepts what that start does not rule out.
func CompareStart(start, needed string) error {
	old, next := clausesOf(start), clausesOf(needed)
	if strings.Count(start, "{") == strings.Count(start, "}") && len(old) > 0 {
		old = old[:len(old)-1] // it may be cut short
	}
	for i, c := range old {
		if i >= len(next) || c.head != next[i].head {
			return errOperator
		}
	}
	return nil
}
