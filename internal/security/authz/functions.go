// SPDX-License-Identifier: Apache-2.0

// This file implements DRPCSimpleACLAuthorizer, which reads the users of each DRPC function from a file.

package authz

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
)

const (
	// FunctionKey is the key under which an authorizer receives the name of a DRPC function.
	FunctionKey = "function.name"
	// aclAge is how long the ACL file is used before it is read again, as in Storm.
	aclAge = 5 * time.Second
)

// functionUsers lists who may call a function, and who may serve it.
type functionUsers struct{ clients, invokers []string }

// functionACL denies everything while its file cannot be read, because the former content may grant what has been revoked.
type functionACL struct {
	path   string
	strict bool

	mu        sync.Mutex // guards the rest
	read      time.Time
	functions map[string]functionUsers
	fault     error
}

func newFunctionACL(conf config.Conf, confDir string) (Authorizer, error) {
	a := &functionACL{path: conf.String(config.DrpcAuthorizerAclFilename, "drpc-auth-acl.yaml"), strict: conf.Bool(config.DrpcAuthorizerAclStrict, false)}
	if confDir != "" && !filepath.IsAbs(a.path) { // Storm looks on its class path, and then in the working directory.
		inConf := filepath.Join(confDir, a.path)
		_, notInConf := os.Stat(inConf)
		if _, notHere := os.Stat(a.path); notInConf == nil || notHere != nil {
			a.path = inConf
		}
	}
	if _, err := a.current(); err != nil {
		return nil, fmt.Errorf("conf key %s, which %s needs: %w", config.DrpcAuthorizerAclFilename, config.DrpcAuthorizer, err)
	}
	return a, nil
}

func (a *functionACL) Permit(_ context.Context, c Caller, operation string, conf config.Conf) (bool, error) {
	functions, err := a.current()
	if err != nil {
		return false, err
	}
	name := conf.String(FunctionKey, "")
	users, listed := functions[name]
	open := name != "" && !listed && !a.strict
	switch operation {
	case "execute":
		return open || c.among(users.clients), nil
	case "fetchRequest", "result", "failRequest":
		return open || c.among(users.invokers), nil
	}
	return false, nil
}

func (a *functionACL) current() (map[string]functionUsers, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.read.IsZero() || time.Since(a.read) >= aclAge {
		a.read = time.Now()
		text, err := os.ReadFile(a.path)
		if err == nil {
			a.functions, err = parseFunctions(text, a.strict)
		}
		if a.fault = nil; err != nil {
			a.fault = fmt.Errorf("read the ACL file %s: %w", a.path, err)
		}
	}
	return a.functions, a.fault
}

func parseFunctions(text []byte, strict bool) (map[string]functionUsers, error) {
	file, err := config.ParseYAML(text)
	if err != nil {
		return nil, err
	}
	list, present := file[config.DrpcAuthorizerAcl]
	entries, isMap := list.(map[string]any)
	// A file that an editor has just truncated must not open all functions.
	if list != nil && !isMap || !present && !strict {
		return nil, errors.New("it needs the key " + config.DrpcAuthorizerAcl + " with a map of functions")
	}
	functions := make(map[string]functionUsers, len(entries))
	for name, value := range entries {
		entry, ok := value.(map[string]any)
		if !ok {
			return nil, fmt.Errorf("function %q needs a map with client.users and invocation.user", name)
		}
		functions[name] = functionUsers{config.Conf(entry).Strings("client.users"), config.Conf(entry).Strings("invocation.user")}
	}
	return functions, nil
}
