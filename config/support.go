// SPDX-License-Identifier: Apache-2.0

// The rules of support.yaml at run time: which values keep which daemon from starting.

package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Daemon is a set of gust's daemons; combine them with |.
type Daemon uint8

// The daemons. DaemonClient stands for a command that connects to ZooKeeper.
const (
	DaemonNimbus Daemon = 1 << iota
	DaemonSupervisor
	DaemonZookeeper
	DaemonGateway
	DaemonUI
	DaemonLogviewer
	DaemonClient
	DaemonDRPC

	// AllDaemons are the daemons whose refusal of a conf stops "gust dev". The DRPC server is optional there.
	AllDaemons = DaemonNimbus | DaemonSupervisor | DaemonZookeeper | DaemonGateway | DaemonUI | DaemonLogviewer
)

// action is what a daemon does about a value that gust does not support.
type action uint8

const (
	actionRefuse  action = iota
	actionProtect        // refuse, unless gust.unenforced.keys lists the key
	actionWarn
	actionEnforce // obey, unless gust.unenforced.keys lists the key
)

// rule is an entry of rules in support.yaml, which explains the fields.
type rule struct {
	key, fallback      string
	by                 Daemon
	action             action
	reason             string
	except, containing []string
	with               []setting
}

// setting is a key with a value in its printed form.
type setting struct{ key, value string }

// CheckDaemon decides whether the given daemons may start with a conf. The error joins the faults of [Validate] and of
// [Unsupported]. The warnings add to those of [Load].
func CheckDaemon(conf Conf, daemons Daemon) (warnings []string, err error) {
	invalid := validateAll(conf, func(s *keySpec) bool { return checkedAtStart(conf, s) })
	warnings, unsupported := applyRules(conf, daemons)
	return warnings, errors.Join(invalid, unsupported, checkTrustedNetworks(conf))
}

// checkedAtStart leaves out the checks for which Storm loads a plug-in's class. The rules decide those, so that a class stops only
// the daemon that would run it.
func checkedAtStart(conf Conf, s *keySpec) bool {
	_, isString := conf[s.key].(string)
	return !isString || !s.is("IsImplementationOfClass") && !s.is("IsDerivedFrom")
}

// keyIn is the key whose value the rule judges in a conf.
func (r rule) keyIn(conf Conf) string {
	if r.fallback != "" && nothing(conf[r.key]) {
		return r.fallback
	}
	return r.key
}

// Unenforced reports whether gust.unenforced.keys lists a key, so that gust runs without the protection that the key asks for.
func Unenforced(conf Conf, key string) bool {
	return slices.Contains(conf.Strings(GustUnenforcedKeys), key)
}

// Unsupported reports the values in a conf that the given daemons refuse, each with its key and the reason.
func Unsupported(conf Conf, daemons Daemon) error {
	_, err := applyRules(conf, daemons)
	return err
}

func applyRules(conf Conf, daemons Daemon) (warnings []string, err error) {
	var errs []error
	for _, r := range rules {
		key := r.keyIn(conf)
		if r.by&daemons == 0 {
			continue
		}
		what, applies := r.match(key, conf)
		switch {
		case !applies, r.action == actionEnforce && !Unenforced(conf, key):
		case r.action == actionWarn:
			warnings = append(warnings, fmt.Sprintf("%s: %s", key, r.reason))
		case r.action == actionRefuse:
			errs = append(errs, r.refusal(key, what))
		case Unenforced(conf, key):
			warnings = append(warnings, fmt.Sprintf("%s is not enforced, as %s allows: %s", key, GustUnenforcedKeys, r.reason))
		default:
			errs = append(errs, fmt.Errorf("%w. To start without it, add %s to the list %s", r.refusal(key, what), key, GustUnenforcedKeys))
		}
	}
	return warnings, errors.Join(errs...)
}

// match reports whether the rule applies to the value of key, and describes what is not supported.
func (r rule) match(key string, conf Conf) (what string, applies bool) {
	text := conf.String(key, "")
	switch {
	case nothing(conf[key]):
		return "", false
	case r.containing != nil:
		for _, part := range r.containing {
			if strings.Contains(text, part) {
				return strings.TrimSuffix(part, "="), true // the whole value may hold a password
			}
		}
		return "", false
	case r.with != nil:
		for _, other := range r.with {
			if value := conf.String(other.key, ""); value == other.value || other.value == "*" && value != "" && !slices.Contains(r.except, value) {
				return fmt.Sprintf("%s together with %s: %s", show(key, conf[key]), other.key, value), true
			}
		}
		return "", false
	}
	// Releases before Storm 1.0 had their classes in another package.
	return show(key, conf[key]), !slices.Contains(r.except, strings.Replace(text, "backtype.storm.", "org.apache.storm.", 1))
}

func (r rule) refusal(key, what string) error {
	if r.except == nil {
		return fmt.Errorf("conf key %s: %s is not supported: %s", key, what, r.reason)
	}
	return fmt.Errorf("conf key %s: %s is not supported: %s (supported: %s)", key, what, r.reason, strings.Join(r.except, ", "))
}
