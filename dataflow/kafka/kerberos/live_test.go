// SPDX-License-Identifier: Apache-2.0

//go:build live

package kerberos

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

func TestABrokerThatIsGivenByItsAddress(t *testing.T) {
	name := nameOf(t.Context(), "127.0.0.1")
	if name == "" {
		testbed.Missing(t, "needs a name for 127.0.0.1")
	}
	name = kerberos.FullHostName(t.Context(), name)
	kdc := kdctest.Start(t)
	kdc.Keytab(t, "named/"+name, "numbered/127.0.0.1")
	keytab := kdc.Keytab(t, "ann")
	for service, problem := range map[string]string{"named": "<nil>", "numbered": "<nil>", "none": "none/" + name} {
		_, _, err := Mechanism(Client{Keytab: keytab, Service: service, Config: kdc.Conf}).Authenticate(t.Context(), "127.0.0.1:9092")
		if !strings.Contains(fmt.Sprint(err), problem) {
			t.Errorf("%s: got %v, want %s", service, err, problem)
		}
	}
}
