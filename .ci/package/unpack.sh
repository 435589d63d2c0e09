#!/bin/sh
# konor, compressed with gzip below these lines. Its first run unpacks it into the cache of the user; then that file runs.
cache=${XDG_CACHE_HOME:-${HOME:-/nonexistent}/.cache}
# Under sudo HOME may be another user's, who must not be able to change what root runs.
[ "$(command -p id -u)" = 0 ] && cache=/var/cache
program=$cache/konor-unpacked/@DIGEST@/konor
if [ ! -f "$program" ]; then
  # Without this check, the system would report that the unpacked file or a symbol is missing.
  libc=$(command -p getconf GNU_LIBC_VERSION 2>/dev/null || command -p ldd --version 2>&1)
  case $libc in
    musl*) minor=0 ;;
    'glibc 2.'*) minor=${libc#glibc 2.} ;;
    *) minor=@NODE_GLIBC_MINOR@ ;;
  esac
  if [ "${minor%%.*}" -lt @NODE_GLIBC_MINOR@ ]; then
    echo "konor: this system has musl or an old glibc. The agent needs glibc @GLIBC@ or later. Use a newer system or the container image." >&2
    exit 2
  fi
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
