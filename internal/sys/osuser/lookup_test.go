// SPDX-License-Identifier: Apache-2.0

package osuser_test

// Tests of users who are only in a directory service.

import (
	"errors"
	"os"
	"reflect"
	"testing"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestUserOfADirectoryService(t *testing.T) {
	dir := t.TempDir()
	const getent = "#!/bin/sh\ncase $3 in remote-ann|71234) echo 'remote-ann:*:71234:700:Ann:/home/ann:/bin/sh';; *) exit 2;; esac\n"
	err := errors.Join(testbed.WriteProgram(dir+"/getent", []byte(getent)), testbed.WriteProgram(dir+"/id", []byte("#!/bin/sh\necho 700 701\n")))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	want := &osuser.Account{Name: "remote-ann", Home: "/home/ann", UID: 71234, GID: 700, Groups: []int{700, 701}}
	if got, err := osuser.Lookup("remote-ann"); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if name, err := osuser.NameOf(71234); name != "remote-ann" {
		t.Errorf("the name is %q: %v", name, err)
	}
	for _, name := range []string{"remote-bob", "71234"} {
		if got, err := osuser.Lookup(name); err == nil {
			t.Errorf("%s is %+v", name, got)
		}
	}
}
