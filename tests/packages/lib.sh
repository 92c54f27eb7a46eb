# Sourced by the tests of packages.
# shellcheck shell=bash
fail() { echo "FAIL: $*" >&2; exit 1; }

# The directory of the packages to test. build_packages builds them there, unless $PACKAGES names finished ones.
packages=${PACKAGES:-$PWD/build/packages}
build_packages() { [ -n "${PACKAGES:-}" ] || ./deploy/package "$packages"; }

previous_release() { # prints its commit
    PYTHONPATH=tests/system python3 -B -c 'from suites import PREVIOUS, RELEASES; print(RELEASES[PREVIOUS])'
}

# until_true SECONDS COMMAND...: tries it again each tenth of a second.
until_true() {
    local end=$((SECONDS + $1)); shift
    until "$@"; do
        [ "$SECONDS" -lt "$end" ] || return 1
        sleep 0.1
    done
}

# machine_folder ROOT FOLDER: what is written there goes with the namespace.
machine_folder() {
    mkdir -p "$2"
    mount -t tmpfs tmpfs "$2"
    mkdir "$2/new" "$2/work" "$2/root"
    mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/new,workdir=$2/work" "$2/root"
    mount_system "$2/root"
}

# mount_system ROOT: /proc and /dev.
mount_system() {
    mount -t proc proc "$1/proc"
    mount -t tmpfs -o mode=755 tmpfs "$1/dev"
    for device in null zero full random urandom tty; do
        touch "$1/dev/$device"
        mount --bind "/dev/$device" "$1/dev/$device"
    done
    mkdir "$1/dev/shm" "$1/dev/pts"
    mount -t devpts -o newinstance,ptmxmode=0666 devpts "$1/dev/pts"
    ln -s pts/ptmx "$1/dev/ptmx"
    ln -s /proc/self/fd "$1/dev/fd"
    ln -s fd/0 "$1/dev/stdin"
}

# share_network ROOT: gives it this machine's name server, proxy for apt and certificates.
share_network() {
    cp -L /etc/resolv.conf /etc/hosts "$1/etc"
    echo "127.0.0.1 $(hostname)" >>"$1/etc/hosts"
    apt-config dump | grep -E '^Acquire::(https?::Proxy|Check-)' >"$1/etc/apt/apt.conf.d/99host" || true
    cp /etc/ssl/certs/ca-certificates.crt "$1/etc/host-certificates.crt"
    printf '[global]\ncert = /etc/host-certificates.crt\n' >"$1/etc/pip.conf"
}

# make_root SUITE NAME PACKAGES: in $roots/NAME, a minimal Debian with these packages besides. It is kept.
roots=${XDG_CACHE_HOME:-$HOME/.cache}/writ/roots
make_root() {
    [ ! -e "$roots/$2/.whole" ] || [ "$(cat "$roots/$2/.whole")" != "$3" ] || return 0
    echo "== debootstrap $1"
    rm -rf "${roots:?}/$2"
    mkdir -p "$roots/$2"
    # In memory first: dpkg syncs each file.
    # shellcheck disable=SC2016 # for the inner shell
    timeout 1800 unshare --mount sh -ec 'mount -t tmpfs -o mode=755 tmpfs /mnt
        debootstrap --variant=minbase ${3:+--include=$3} "$1" /mnt/root ||
            { tail -n 5 /mnt/root/debootstrap/debootstrap.log; exit 1; }
        rm -f /mnt/root/var/cache/apt/archives/*.deb
        cp -a /mnt/root/. "$2"' sh "$1" "$roots/$2" "$3" >"$roots/$2.log" 2>&1 ||
        { tail -n 8 "$roots/$2.log"; fail "debootstrap $1 failed or exceeded 30 minutes; see $roots/$2.log"; }
    echo "$3" >"$roots/$2/.whole"
}
