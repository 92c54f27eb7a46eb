#!/bin/sh
# release.sh DIRECTORY COMMIT: builds an earlier release from this repository's history, once.
# DIRECTORY/COMMIT then holds its sources, without tests, and build/release/writ; that path is
# the last line printed. The upgrade tests find DIRECTORY in WRIT_RELEASES.
# release.sh --package DIRECTORY COMMIT: the same in DIRECTORY/COMMIT-package, with the release's Debian
# packages in its directory `packages`. deploy/package must have run before.
set -eu
package=""
[ "${1:-}" != --package ] || { package=-package && shift; }
[ $# = 2 ] || { sed -n '2,6s/^# //p' "$0" >&2; exit 2; }
here=$(cd "$(dirname "$0")/../.." && pwd)
mkdir -p "$1"
dir=$(cd "$1" && pwd)/$2$package
exec 9>"$dir.lock" # several suites may need the release at the same time
flock 9
if ! [ -x "$dir/build/release/writ" ]; then
    git -C "$here" rev-parse --verify -q "$2^{commit}" >/dev/null ||
        { echo "release.sh: $2 is not in this repository's history (a shallow clone?)" >&2; exit 77; }
    rm -rf "$dir"
    mkdir -p "$dir/build/release"
    git -C "$here" archive "$2" -- . ':!tests' | tar -x -C "$dir"
    mkdir "$dir/tests"
    : >"$dir/tests/CMakeLists.txt"
    ln -s "$here/build/console-tools" "$dir/build/console-tools"
    [ -z "$package" ] || ln -s "$here/build/libcjson" "$here/build/libcurl" "$dir/build"
    # Where the system's libraft is another version, deploy/fetch-libraft has put ours here.
    export PKG_CONFIG_PATH="$here/build/libraft${PKG_CONFIG_PATH:+:$PKG_CONFIG_PATH}"
    # No optimisation and no debug information: the fastest build. No warnings: a release cannot
    # follow newer compilers.
    flags='-O0 -DNDEBUG -w -pipe'
    {
        cmake -S "$dir" -B "$dir/objects" -G Ninja -DCMAKE_BUILD_TYPE=Release \
            -DCMAKE_PROJECT_INCLUDE="$here/tests/layer/combine.cmake" \
            -DCMAKE_C_FLAGS_RELEASE="$flags" -DCMAKE_CXX_FLAGS_RELEASE="$flags" &&
            cmake --build "$dir/objects" --target writ ${package:+writ_portable}
    } >"$dir.log" 2>&1 || { tail -n 20 "$dir.log" >&2; exit 1; }
    [ -z "$package" ] || (
        cd "$dir"
        mkdir build/package packages
        deploy/library-licences objects >build/package/libraries.txt
        DEBFULLNAME=Test DEBEMAIL=test@example.com "$here/deploy/package-debian" "$dir/objects" "$dir/packages" \
            "$(objects/writ version | sed -n 's/^writ //p')"
    )
    mv "$dir/objects/writ" "$dir/build/release/writ"
    rm -r "$dir/objects"
fi
echo "$dir"
