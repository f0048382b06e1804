// SPDX-License-Identifier: Apache-2.0

package postgres

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
)

func TestUnsupportedOptionsAreNamed(t *testing.T) {
	for _, option := range []string{
		"sslcrl=/etc/list", "gssencmode=require", "keepalives_idle=soon", "hostaddr=db", "hostaddr=::1,::2", "load_balance_hosts=yes", "scram_client_key=hunter2",
	} {
		name, _, _ := strings.Cut(option, "=")
		text := fmt.Sprint(Server{URL: "postgres://db/shop?" + option}.check())
		if !strings.Contains(text, "the option "+name+" ") || strings.Contains(text, "hunter2") {
			t.Errorf("%s: %s", option, text)
		}
	}
}

func TestHostsKeepTheirAddressesAndNamesInAnyOrder(t *testing.T) {
	orders := map[string]bool{}
	for range 100 {
		config, err := Server{URL: "host=a,b hostaddr=::1,::2 sslmode=prefer load_balance_hosts=random ssl_min_protocol_version=TLSv1.3"}.parse()
		if err != nil {
			t.Fatal(err)
		}
		if err := applyOptions(config); err != nil {
			t.Fatal(err)
		}
		var order strings.Builder
		for _, attempts := range hostsOf(config) {
			first := attempts[0]
			fmt.Fprintf(&order, "%s=%s,%d,%t ", first.TLSConfig.ServerName, first.Host, len(attempts), first.TLSConfig.MinVersion == tls.VersionTLS13)
		}
		orders[order.String()] = true
	}
	if len(orders) != 2 || !orders["a=::1,2,true b=::2,2,true "] || !orders["b=::2,2,true a=::1,2,true "] {
		t.Error(orders)
	}
}
