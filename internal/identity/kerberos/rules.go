// SPDX-License-Identifier: Apache-2.0

// This file turns principals into user names with auth_to_local rules, in the dialect of Hadoop and ZooKeeper.

package kerberos

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// Rules is a list of rules, of which the first that applies counts.
type Rules struct {
	defaultRealm string
	list         []rule
}

// rule is DEFAULT, or RULE:[parts:format](filter)s/pattern/replacement/g/L, in which all after the brackets is optional.
type rule struct {
	text                string
	isDefault           bool
	parts               int
	format, replacement string
	filter, pattern     *regexp.Regexp
	global, lower       bool
}

// ParseRules reads rules that are separated by white space. An empty text means DEFAULT, which maps the principals of the default realm
// to their first part.
func ParseRules(text, defaultRealm string) (*Rules, error) {
	if text = strings.TrimSpace(text); text == "" {
		text = "DEFAULT"
	}
	syntax := regexp.MustCompile(`^(?:(DEFAULT)|RULE:\[(\d{1,3}):([^\]]*)\](?:\(([^)]*)\))?(s/([^/]*)/([^/]*)/(g)?)?)/?(L)?`)
	rules := &Rules{defaultRealm: defaultRealm}
	for text != "" {
		found := syntax.FindStringSubmatch(text)
		if found == nil {
			return nil, fmt.Errorf("expected DEFAULT or a rule such as RULE:[1:$1@$0](.*@EXAMPLE.COM)s/@.*// at %.80q", text)
		}
		r := rule{text: found[0], isDefault: found[1] != "", format: found[3], replacement: found[7], global: found[8] != "", lower: found[9] != ""}
		r.parts, _ = strconv.Atoi(found[2]) // digits, or empty for DEFAULT
		var err error
		if strings.Contains(r.text, "]("+found[4]+")") {
			r.filter, err = regexp.Compile("^(?:" + found[4] + ")$")
		}
		if found[5] != "" && err == nil {
			r.pattern, err = regexp.Compile(found[6])
		}
		if err != nil {
			return nil, fmt.Errorf("the rule %s: %w", r.text, err)
		}
		rules.list, text = append(rules.list, r), strings.TrimSpace(text[len(r.text):])
	}
	return rules, nil
}

// ToLocal returns the user name of a principal. It is an error if no rule applies, or if the result still has a / or an @.
func (r *Rules) ToLocal(principal string) (string, error) {
	n := parseName(principal)
	for _, rule := range r.list {
		user, applies, err := rule.apply(n, r.defaultRealm)
		switch {
		case err != nil:
			return "", fmt.Errorf("the rule %s: %w", rule.text, err)
		case !applies:
			continue
		case user == "" || strings.ContainsAny(user, "/@"):
			return "", fmt.Errorf("the rule %s turns %s into %q, which is not a user name", rule.text, principal, user)
		case rule.lower:
			return strings.ToLower(user), nil
		}
		return user, nil
	}
	return "", fmt.Errorf("no rule applies to %s; DEFAULT covers only the realm %s", principal, r.defaultRealm)
}

func (r rule) apply(n name, defaultRealm string) (user string, applies bool, err error) {
	if r.isDefault {
		return n.parts[0], n.realm == defaultRealm, nil
	}
	if len(n.parts) != r.parts {
		return "", false, nil
	}
	base, err := substitute(r.format, append([]string{n.realm}, n.parts...))
	if err != nil || r.filter != nil && !r.filter.MatchString(base) {
		return "", false, err
	}
	if r.pattern == nil {
		return base, true, nil
	}
	limit := 1
	if r.global {
		limit = -1
	}
	var text strings.Builder
	end, groups := 0, r.pattern.FindAllStringSubmatch(base, limit)
	for i, span := range r.pattern.FindAllStringIndex(base, limit) {
		replacement, err := substitute(r.replacement, groups[i])
		if err != nil {
			return "", false, err
		}
		text.WriteString(base[end:span[0]] + replacement)
		end = span[1]
	}
	return text.String() + base[end:], true, nil
}

// substitute replaces $0 to $9 with values. A backslash escapes the next character.
func substitute(template string, values []string) (string, error) {
	var text strings.Builder
	for i := 0; i < len(template); i++ {
		switch c, last := template[i], i+1 == len(template); {
		case c == '\\' && !last:
			i++
			text.WriteByte(template[i])
		case c != '$':
			text.WriteByte(c)
		case last || int(template[i+1]-'0') >= min(10, len(values)):
			return "", fmt.Errorf("a $ in %q must be followed by a digit from 0 to %d", template, min(10, len(values))-1)
		default:
			i++
			text.WriteString(values[template[i]-'0'])
		}
	}
	return text.String(), nil
}
