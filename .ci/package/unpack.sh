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
    libraries=${program%/*}/konor-lib
    trap 'rm -f "$program.$$" "$libraries.$$"' EXIT
    # The executable embeds its libraries. The arguments are a name, the first byte and the size.
    extract() { tail -c "+$2" "$program.$$" | head -c "$3" >"$libraries.$$" && chmod 755 "$libraries.$$" && mv -f "$libraries.$$" "$libraries/$1"; }
    mkdir -p "$libraries" && tail -n +@FIRST_LINE@ "$0" | gzip -d >"$program.$$" &&
      @EXTRACT@ &&
      chmod 755 "$program.$$" && mv -f "$program.$$" "$program"
  ) || {
    echo "konor: cannot unpack $0 to $program. Unpacking requires gzip, a complete download, and 140 MB of free space there (XDG_CACHE_HOME)." >&2
    exit 1
  }
fi
exec "$program" "$@"
