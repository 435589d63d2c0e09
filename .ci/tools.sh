# Installs the programs that the end-to-end tests and the linters need, and puts them on the PATH.
#
#   source .ci/tools.sh && install_tools [full]
#
# conda-forge needs `micromamba`, and Debian's packages need root. Without those, the tests name what they skip.

tools=${XDG_CACHE_HOME:-$HOME/.cache}/konorkestra-tools
export PATH=$tools/ci/bin:$tools/argocd/bin:$tools/full/bin:$tools/linters/bin:$PATH
# Terraform and Pulumi check for updates by default.
export CHECKPOINT_DISABLE=1 PULUMI_SKIP_UPDATE_CHECK=true

install_tools() {
  install_conda ci opentofu=1.11 terraform=1.15 kubernetes-helm=4 kubernetes-server=1.34 kubernetes-client=1.34 \
    etcd docker-compose=5 vault=2 &&
    install_conda argocd argocd-cli=3.4.3 redis-server &&
    install_conda linters ruff=0.16 mypy=2 actionlint=1 &&
    install_debian ansible-core binutils busybox-static chromium docker.io iproute2 iptables || return
  [ "${1:-}" = full ] || return 0
  install_conda full kubernetes-node=1.34 coredns &&
    install_debian conntrack containerd containernetworking-plugins debootstrap docker-registry rpm runc systemd-container
}

# Only the requested programs get onto the PATH, so an environment's own Python or OpenSSL hides nothing.
install_conda() {
  local name=$1 prefix=$tools/$1 program
  shift
  if [ "$(cat "$prefix/packages" 2>/dev/null)" != "$*" ]; then
    command -v micromamba >/dev/null || { echo "micromamba is missing, so these are not installed: $*" && return; }
    rm -rf "$prefix"
    retry micromamba create --yes --quiet --prefix "$prefix/env" --override-channels --channel conda-forge "$@" || return
    echo "$*" >"$prefix/packages"
  fi
  mkdir -p "$prefix/bin"
  for program in "$prefix"/env/bin/{actionlint,argocd,coredns,docker-compose,etcd,helm,kube*,mypy,redis-{cli,server},ruff,terraform,tofu,vault}; do
    [ ! -e "$program" ] || ln -sf "$program" "$prefix/bin/"
  done
}

# Run level 1 keeps the packages' services from starting. The lock is that of simulations/kit/system-program.test.kit.ts.
install_debian() {
  local package missing=()
  [ -f /etc/debian_version ] || { echo "This is not Debian or Ubuntu, so these are not installed: $*" && return; }
  for package in "$@"; do
    [ "$(dpkg-query --show --showformat='${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
  done
  [ ${#missing[@]} -gt 0 ] || return 0
  [ "$(id -u)" = 0 ] || { echo "Only root can install these Debian packages: ${missing[*]}" && return; }
  retry flock "${TMPDIR:-/tmp}/konor-apt.lock" env DEBIAN_FRONTEND=noninteractive RUNLEVEL=1 sh -c \
    'apt-get -qq update && apt-get -qq install --yes --no-install-recommends "$@" >/dev/null' sh "${missing[@]}"
}

# For downloads, which a network can interrupt.
retry() {
  local attempt
  for attempt in 1 2 3; do
    "$@" && return
    echo "$1 failed (attempt $attempt of 3)"
    sleep $((attempt * 5))
  done
  return 1
}
