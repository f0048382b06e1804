// SPDX-License-Identifier: Apache-2.0

package room

import "testing"

func TestStorageThatEndsWithItsPod(t *testing.T) {
	t.Parallel()
	const pod = `700 600 0:90 / / rw,relatime - overlay overlay rw,lowerdir=/a,upperdir=/b
701 700 254:0 /var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/data /data rw - ext4 /dev/vda rw
702 701 8:16 / /data/my\040disk rw - ext4 /dev/sdb rw
damaged
`
	for dir, want := range map[string]bool{"/data/state": true, "/data/my disk/state": false, "/data/my diskette": true, "/opt/storm": true} {
		if got := isEphemeral(pod, dir); got != want {
			t.Errorf("%s is ephemeral: %t", dir, got)
		}
	}
	if isEphemeral("20 1 254:0 / / rw - ext4 /dev/vda rw\n", "/var/lib/storm") {
		t.Error("the disk of a machine is ephemeral")
	}
}
