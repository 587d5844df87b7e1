#!/bin/bash
# The Debian package and the tarball are made, have the version in their names, and hold programs that run.
#   archives_test.sh QUADRAFT SIMULATOR PACKAGE
set -euo pipefail
folder=${TEST_TMPDIR:?}/archives
version=$("$1" --version | awk 'NR == 1 {print $2}')
"$3" --no-image "$folder" "$1" "$2"
cd "$folder"
dpkg-deb --field quadraft_"$version"*~deb*_amd64.deb Depends | grep -E 'android-libboringssl \(<< [0-9]+~\)'
dpkg-deb --extract quadraft_*.deb root
root/usr/bin/quadraft config check root/etc/quadraft/quadraft.toml
tar -xzf quadraft-"$version"*-linux-amd64.tar.gz
# This machine has a new C++ runtime, but the machine of an operator may not.
for program in root/usr/bin/* quadraft-*/libexec/quadraft-pkcs11; do
  ldd "$program" | grep -F "libstdc++.so.6 => $PWD/"
done
quadraft-*/bin/quadraft --version | grep -x "quadraft $version"
quadraft-*/bin/quadraft-sim run --scenario log --seed 1 | tail -n 1
cd .. && rm -rf "$folder"
