# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh

# A multilang spout that emits nothing.
answer="{\"pid\": $$}"
while read -r line; do
	if [ "$line" = end ]; then
		printf '%s\nend\n' "$answer"
		answer='{"command": "sync"}'
		sleep 0.2
	fi
done
