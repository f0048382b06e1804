// SPDX-License-Identifier: Apache-2.0

// This file translates Poetry's tables and the lock files of uv, Poetry and PDM for pip.

package submit

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// readLock returns a constraint for each package of a lock file. pip then installs only those that the project needs on its machine.
func readLock(file string) (pins []string, _ error) {
	var lock struct {
		Package []struct {
			Name, Version string
			Source        map[string]any
			// A package has one of these if it is locked in several versions.
			Marker            string
			Markers           any
			ResolutionMarkers []string `toml:"resolution-markers"`
		}
	}
	if err := readTOML(file, &lock); err != nil {
		return nil, err
	}
	versions := map[string]map[string]bool{}
	for _, p := range lock.Package {
		if versions[p.Name] == nil {
			versions[p.Name] = map[string]bool{}
		}
		versions[p.Name][p.Version] = true
	}
	for _, p := range lock.Package {
		if p.Version == "" || hasKey(p.Source, "virtual", "editable", "directory", "path", "git", "url") { // The project names where these come from.
			continue
		}
		pin := p.Name + "==" + p.Version
		if len(versions[p.Name]) > 1 {
			markers := append(p.ResolutionMarkers, p.Marker, mainMarker(p.Markers)) //nolint:gocritic // each package is used once
			markers = slices.DeleteFunc(markers, func(marker string) bool { return marker == "" })
			if len(markers) == 0 {
				return nil, fmt.Errorf("%s has several versions of %s, and does not say where each applies; export it to a requirements file and name that",
					file, p.Name)
			}
			pin += " ; (" + strings.Join(markers, ") or (") + ")"
		}
		if strings.ContainsAny(pin, "\r\n") || strings.HasPrefix(pin, "-") {
			return nil, fmt.Errorf("%s has the invalid package %.100q", file, pin)
		}
		pins = append(pins, pin)
	}
	return pins, nil
}

// mainMarker returns the marker of a package in poetry.lock, which may have one for each group.
func mainMarker(markers any) string {
	if byGroup, isTable := markers.(map[string]any); isTable {
		markers = byGroup["main"]
	}
	marker, _ := markers.(string)
	return marker
}

// poetryRequirements translates the table tool.poetry.dependencies.
func poetryRequirements(table map[string]any) (requirements []string, _ error) {
	for _, name := range slices.Sorted(maps.Keys(table)) {
		variants, isList := table[name].([]any)
		if !isList {
			variants = []any{table[name]}
		}
		for _, variant := range variants {
			details, isTable := variant.(map[string]any)
			if !isTable {
				details = map[string]any{"version": variant}
			}
			if name == "python" || details["optional"] == true {
				continue
			}
			requirement, err := poetryRequirement(name, details)
			if err != nil {
				return nil, fmt.Errorf("the dependency %s: %w", name, err)
			}
			requirements = append(requirements, requirement)
		}
	}
	return requirements, nil
}

func poetryRequirement(name string, details map[string]any) (string, error) {
	if extras, _ := details["extras"].([]any); len(extras) > 0 {
		name += strings.ReplaceAll(fmt.Sprint(extras), " ", ",")
	}
	version, err := poetryBounds(details["version"])
	if err != nil {
		return "", err
	}
	var comparisons []string
	for _, b := range version {
		comparisons = append(comparisons, b.operator+b.version)
	}
	name += strings.Join(comparisons, ",")
	python, err := poetryBounds(details["python"])
	var markers []string
	for _, b := range python {
		variable := "python_version"
		if strings.Count(b.version, ".") > 1 {
			variable = "python_full_version"
		}
		markers = append(markers, fmt.Sprintf("%s %s %q", variable, b.operator, b.version))
	}
	if platform, _ := details["platform"].(string); platform != "" {
		markers = append(markers, fmt.Sprintf("sys_platform == %q", platform))
	}
	if own, _ := details["markers"].(string); own != "" {
		markers = append(markers, "("+own+")")
	}
	if len(markers) > 0 {
		name += " ; " + strings.Join(markers, " and ")
	}
	return name, err
}

// bound is one of pip's comparisons with a version.
type bound struct{ operator, version string }

// poetryBounds translates a constraint, which may be nil.
func poetryBounds(value any) (bounds []bound, _ error) {
	text, isText := value.(string)
	if !isText && value != nil {
		return nil, fmt.Errorf("%v is not a version", value)
	}
	pattern := regexp.MustCompile(`^(\^|~=|~|[<>!=]=|[<>=])?\s*((\d+(?:\.\d+)*)[\w.*+-]*)[\s,]*`)
	for rest := strings.TrimSpace(text); rest != "" && rest != "*"; {
		match := pattern.FindStringSubmatch(rest)
		if match == nil {
			return nil, fmt.Errorf("pip has no equivalent of the constraint %q", text)
		}
		rest = rest[len(match[0]):]
		switch operator := match[1]; operator {
		case "^", "~":
			bounds = append(bounds, bound{">=", match[2]}, bound{"<", upperBound(operator, strings.Split(match[3], "."))})
		case "", "=":
			bounds = append(bounds, bound{"==", match[2]})
		default:
			bounds = append(bounds, bound{operator, match[2]})
		}
	}
	return bounds, nil
}

// upperBound returns the first version that a caret or a tilde excludes. A caret fixes the first number that is not 0, and a tilde the first two.
func upperBound(operator string, numbers []string) string {
	last := min(len(numbers), 2) - 1
	if operator == "^" {
		last = slices.IndexFunc(numbers, func(number string) bool { return strings.Trim(number, "0") != "" })
	}
	if last < 0 {
		last = len(numbers) - 1
	}
	number, _ := strconv.Atoi(numbers[last]) // It has only digits.
	return strings.Join(append(numbers[:last:last], strconv.Itoa(number+1)), ".")
}
