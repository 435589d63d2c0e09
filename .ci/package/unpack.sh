#!/bin/sh
# konor, compressed with gzip below these lines. Its first run unpacks it into the cache of the user; then that file runs.
cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}
# Under sudo HOME may be another user's, who must not be able to change what root runs.
[ "$(command -p id -u)" = 0 ] && cache=/var/cache
program=$cache/konor-unpacked/@DIGEST@/konor
if [ ! -f "$program" ]; then
  (
    PATH=$PATH:/usr/bin:/bin
    umask 022
    trap 'rm -f "$program.$$"' EXIT
    mkdir -p "${program%/*}" && tail -n +@FIRST_LINE@ "$0" | gzip -d >"$program.$$" &&
      chmod 755 "$program.$$" && mv -f "$program.$$" "$program"
  ) || {
    echo "konor: cannot unpack $0 to $program. Unpacking requires gzip, a complete download, and 120 MB of free space there (XDG_CACHE_HOME)." >&2
    exit 1
  }
fi
exec "$program" "$@"
