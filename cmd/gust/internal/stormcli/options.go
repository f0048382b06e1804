// SPDX-License-Identifier: Apache-2.0

// This file translates the spellings of options that Storm's script accepts into those that pflag accepts.

package stormcli

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"
)

// LongConf is the long name of -c in Storm's script. It has a single dash.
const LongConf = "-storm_config_opts"

// Normalize rewrites a command line for flags.Parse, and returns the options that flags does not define separately. It accepts LongConf,
// and any abbreviation of a long option that is not ambiguous.
func Normalize(args []string, flags *pflag.FlagSet) (normal, unknown []string) {
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			return append(normal, args[i:]...), unknown
		}
		if len(arg) < 2 || arg[0] != '-' {
			normal = append(normal, arg)
			continue
		}
		flag, spelled, hasValue := lookUp(arg, flags)
		if flag == nil {
			unknown = append(unknown, arg)
			continue
		}
		normal = append(normal, spelled)
		if !hasValue && flag.NoOptDefVal == "" && i+1 < len(args) { // the next argument is the value, whatever it looks like
			i++
			normal = append(normal, args[i])
		}
	}
	return normal, unknown
}

// lookUp finds the flag of an option. It also returns the option in pflag's spelling, and whether the option includes its value.
func lookUp(arg string, flags *pflag.FlagSet) (flag *pflag.Flag, spelled string, hasValue bool) {
	name, value, hasValue := strings.Cut(arg, "=")
	switch {
	case name == LongConf:
		flag = flags.ShorthandLookup("c")
	case strings.HasPrefix(name, "--"):
		flag = longFlag(name[2:], flags)
	default:
		return flags.ShorthandLookup(arg[1:2]), arg, len(arg) > 2
	}
	switch {
	case flag == nil:
		return nil, arg, false
	case hasValue:
		return flag, "--" + flag.Name + "=" + value, true
	}
	return flag, "--" + flag.Name, false
}

func longFlag(name string, flags *pflag.FlagSet) *pflag.Flag {
	if flag := flags.Lookup(name); flag != nil {
		return flag
	}
	var matches []*pflag.Flag
	flags.VisitAll(func(flag *pflag.Flag) {
		if strings.HasPrefix(flag.Name, name) {
			matches = append(matches, flag)
		}
	})
	if len(matches) != 1 {
		return nil
	}
	return matches[0]
}

// Alias lets flags accept a second long name for one of its flags.
func Alias(flags *pflag.FlagSet, alias, name string) {
	flags.SetNormalizeFunc(func(_ *pflag.FlagSet, given string) pflag.NormalizedName {
		if given == alias {
			given = name
		}
		return pflag.NormalizedName(given)
	})
}

// Extract is for commands that pass arguments on to a program. It takes the options that flags defines out of the line, wherever they
// stand, and returns the other arguments in their order. "--" ends the options. Abbreviations are left to the program, and so is
// --help once an argument has been seen, and -cNAME=VALUE unless isKey knows the name.
func Extract(args []string, flags *pflag.FlagSet, isKey func(string) bool) (rest []string, err error) {
	var own []string
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			rest = append(rest, args[i+1:]...)
			break
		}
		name, _, _ := strings.Cut(arg, "=")
		var ours bool
		switch {
		case arg == "-h" || arg == "--help":
			if len(rest) == 0 {
				return nil, pflag.ErrHelp
			}
		case strings.HasPrefix(name, "--"):
			ours = name != "--help" && flags.Lookup(name[2:]) != nil
		default: // -ctopology.workers=2 is a conf value, but -client.id=7 is the program's
			ours = name == "-c" || name == LongConf || strings.HasPrefix(name, "-c") && name != arg && isKey(name[2:])
		}
		if !ours {
			rest = append(rest, arg)
			continue
		}
		flag, spelled, hasValue := lookUp(arg, flags)
		own = append(own, spelled)
		if !hasValue && flag.NoOptDefVal == "" {
			if i++; i == len(args) {
				return nil, fmt.Errorf("%s needs a value", arg)
			}
			own = append(own, args[i])
		}
	}
	return rest, flags.Parse(own)
}
