#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
#
# The entry point of the image. It runs storm and gust as the user storm if the container was started as root, and writes a
# storm.yaml unless the user has provided one.
set -eu

case "$(id -u):${1:-}" in
  0:storm | 0:gust)
    # A new volume belongs to root. A read-only one cannot be changed, and the daemon reports it if that matters.
    find -H "$STORM_CONF_DIR" "$STORM_DATA_DIR" "$STORM_LOG_DIR" ! -user storm -exec chown -h storm:storm {} + 2>/dev/null || true
    HOME=$STORM_DATA_DIR exec setpriv --reuid storm --regid storm --init-groups "$0" "$@"
    ;;
esac

default_conf() { # DATA_DIRECTORY LOG_DIRECTORY
  printf '%s\n' "storm.zookeeper.servers: [zookeeper]" "nimbus.seeds: [nimbus]" "storm.local.dir: $(quote "$1")" "storm.log.dir: $(quote "$2")"
}
quote() { printf "'%s'" "$(printf %s "$1" | sed "s/'/''/g")"; }

conf=$STORM_CONF_DIR/storm.yaml
wanted=$(default_conf "$STORM_DATA_DIR" "$STORM_LOG_DIR")
shipped=$(default_conf /data /logs)
if [ ! -e "$conf" ] || { [ "$wanted" != "$shipped" ] && [ "$(cat "$conf")" = "$shipped" ]; }; then
  if ! (printf '%s\n' "$wanted" >"$conf") 2>/dev/null; then
    echo "gust: cannot write $conf as uid $(id -u); mount a storm.yaml there, or a directory that this user may write to at $STORM_CONF_DIR" >&2
    exit 1
  fi
fi
exec "$@"
