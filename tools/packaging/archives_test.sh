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
# The tarball brings PROJ, which the loader's log shows, and converts a position with it.
echo '<urn:a> <urn:at> "SRID=32632;POINT(500000 0)"^^<http://www.opengis.net/ont/geosparql#wktLiteral> .' >place.nt
LD_DEBUG=libs LD_DEBUG_OUTPUT=loader quadraft-*/bin/quadraft query --data place.nt -o csv \
  'PREFIX geof: <http://www.opengis.net/def/function/geosparql/>
  SELECT (xsd:integer(ROUND(geof:minX(geof:transform(?place, "CRS:84")))) AS ?x) { ?s ?p ?place }' | grep '^9'
grep -q "calling init: $PWD/quadraft-.*/lib/libproj" loader.*
quadraft-*/bin/quadraft-sim run --scenario log --seed 1 | tail -n 1
cd .. && rm -rf "$folder"
