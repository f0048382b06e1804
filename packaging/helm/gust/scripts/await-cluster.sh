#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# Waits until Nimbus leads and has a supervisor, and then runs its arguments.
set -eu

deadline=$(($(date +%s) + 240))
until gust top --json 2>/tmp/error | grep -q '"supervisors": [1-9]'; do
  if [ "$(date +%s)" -ge "$deadline" ]; then
    echo "After four minutes, no Nimbus answers or it has no supervisor. $(cat /tmp/error)" >&2
    exit 1
  fi
  sleep 1
done
exec "$@"
