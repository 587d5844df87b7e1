#!/bin/bash
# What an operator does first: a fresh Debian, the package installed, a node up, data loaded, a backup, the disk wiped, a restore: the same
# dataset. Then the tarball, in a folder that has nothing else, and the container image. Packing and installing take most of the time, so one run of this test
# goes through the first day twice, with one shard and with three.
#   package_test.sh QUADRAFT SIMULATOR PACKAGE
set -euo pipefail
source "$(dirname "$0")/../e2e/lib/real_nodes.sh"
quadraft=$1
simulator=$2
package=$3
folder=${TEST_TMPDIR:?}/package
mkdir -p "$folder"
export PATH=$PATH:/usr/sbin:/sbin # chroot, and what dpkg looks for.
[ "$(id -u)" -eq 0 ] || skip "only root can install a package"
command -v mmdebstrap >/dev/null || skip "mmdebstrap is not installed"
command -v buildah >/dev/null || skip "buildah is not installed"
"$package" "$folder/packages" "$quadraft" "$simulator" >/dev/null

bare=$("$(dirname "$(readlink -f "$package")")/packaging/bare_system" 2>"$folder/mmdebstrap.log") ||
  skip "Debian's packages cannot be fetched: $(tail -n 1 "$folder/mmdebstrap.log")"
root=$folder/root
mkdir "$root"
tar -C "$root" -xf "$bare"
cp "$folder"/packages/*.deb "$root/quadraft.deb"
cp /etc/resolv.conf "$root/etc/resolv.conf"
in_root() { unshare --mount --pid --fork --kill-child --mount-proc="$root/proc" chroot "$root" "$@"; }
in_root sh -c 'apt-get update && apt-get install -y --no-install-recommends /quadraft.deb' >"$folder/install.log" 2>&1 || fail "the package does not install"

cat >"$root/first-day" <<'SH'
set -eu
quadraft --version | grep -q '^quadraft '
quadraft config check /etc/quadraft/quadraft.toml
shards=$3
rm -rf /var/lib/quadraft/* /tmp/backups
export QUADRAFT_HTTP=127.0.0.1:$1 QUADRAFT_LISTEN=127.0.0.1:$2 QUADRAFT_ENDPOINT=http://127.0.0.1:$1
up() {
  setpriv --reuid=quadraft --regid=quadraft --clear-groups quadraft start --config /etc/quadraft/quadraft.toml "$@" 2>>/tmp/node.log &
  node=$!
  for _ in $(seq 100); do quadraft query 'ASK {}' >/dev/null 2>&1 && return; sleep 0.1; done
  cat /tmp/node.log; exit 1
}
down() { kill $node; wait $node; }
hash() { quadraft query 'CONSTRUCT { ?s ?p ?o } WHERE { ?s ?p ?o }' -o nt >/tmp/all.nt; quadraft convert /tmp/all.nt --to canonical | sha256sum; }
up --shards "$shards"
printf '@prefix : <http://example.org/> . :ann :knows :bob, [ :name "Zoe" ] . :bob :age 41 .\n' >/tmp/people.ttl
quadraft load /tmp/people.ttl --quiet
before=$(hash)
quadraft backup create /tmp/backups
quadraft backup verify /tmp/backups
# Only quadraft-pkcs11 says this, so the package has it and the command finds it.
quadraft backup create /tmp/sealed --backup-key 'pkcs11:token=t;object=o?module-path=/absent.so' 2>&1 | grep -q 'the module cannot be loaded'
down
rm -rf /var/lib/quadraft/*
setpriv --reuid=quadraft --regid=quadraft --clear-groups quadraft backup restore /tmp/backups --data /var/lib/quadraft
up
[ "$(hash)" = "$before" ]
[ "$(quadraft shard list | grep -c '^[0-9]')" = "$shards" ]
quadraft fsck /var/lib/quadraft 2>&1 | grep -q 'process' # It runs: refused.
down
quadraft fsck /var/lib/quadraft
quadraft-sim run --scenario register --seed 3 | tail -n 1
SH
read -ra ports < <(free_ports 4)
for shards in 1 3; do
  in_root sh /first-day "${ports[0]}" "${ports[1]}" "$shards" >"$folder/first-day.log" 2>&1 || fail "the first day on a fresh Debian, with --shards $shards"
done
python3 - "$root/usr/share/doc/quadraft" <<'PY' || fail "links of the packaged manual lead nowhere"
import pathlib, re, sys
links = [(page, target) for page in pathlib.Path(sys.argv[1]).rglob("*.md")
         for target in re.findall(r"\]\(([^):#\s]+)[#)]", re.sub(r"(?s)```.*?```|`[^`\n]*`", "", page.read_text()))]
assert any(target.endswith(".png") for _, target in links) and any(target.endswith("FORMAT.md") for _, target in links)
dead = [(str(page), target) for page, target in links if not (page.parent / target).exists()]
assert not dead, dead
PY
in_root sh -c 'apt-get remove -y quadraft' >>"$folder/install.log" 2>&1 || fail "the package is not removed"
[ -d "$root/var/lib/quadraft/state" ] || fail "removing the package took the data"

# The tarball: from any folder, with nothing of this system but a shell.
mkdir -p "$folder/other"/{bin,dev,lib64,somewhere}
tar -C "$folder/other/somewhere" -xzf "$folder"/packages/*.tar.gz
for program in sh dirname basename readlink; do
  cp -L "$(command -v $program)" "$folder/other/bin/"
  for library in $(ldd "$(command -v $program)" | grep -o '/[^ ]*'); do
    mkdir -p "$folder/other/$(dirname "$library")"
    cp -L "$library" "$folder/other/$library"
  done
done
program=$(cd "$folder/other" && ls -d somewhere/*/bin/quadraft)
enter=$(command -v chroot)
PATH=/bin "$enter" "$folder/other" "/$program" --version >"$folder/tarball.log" 2>&1 || fail "the tarball's program does not run"
program=$folder/other/$program
tree=${program%/bin/quadraft}
for library in "$tree"/lib/*.so*; do
  [ -s "$tree/licenses/$(awk -v name="${library##*/}" '$1 == name {print $2}' "$tree/licenses/INDEX")" ] && grep -q "^${library##*/} " "$tree/licenses/INDEX" ||
    fail "the tarball has no licence for ${library##*/}"
done
"$program" gen systemd | grep -qF "ExecStart=$(readlink -f "$program") start" || fail "the tarball's unit starts another program"
(cd "$folder" && exec "$program" start --config "$tree/quadraft.toml" --shards 3 --listen "127.0.0.1:${ports[2]}" --http "127.0.0.1:${ports[3]}") 2>"$folder/node.log" &
node=$!
trap 'end_processes $node' EXIT
ready "http://127.0.0.1:${ports[3]}"
[ "$(cat /proc/$node/comm)" = quadraft ] || fail "the tarball's process is called $(cat /proc/$node/comm)"
[ -d "$folder/quadraft-data/state" ] || fail "the tarball's node keeps its data elsewhere"
"$program" update -e "http://127.0.0.1:${ports[3]}" 'INSERT DATA { <http://e/a> <http://e/b> 1 }' >/dev/null
[ "$("$program" query -e "http://127.0.0.1:${ports[3]}" -o csv 'SELECT ?o { ?s ?p ?o }' | tail -n 1 | tr -d '\r')" = 1 ] || fail "the tarball's node has another answer"
"$program" backup create "$folder/sealed" -e "http://127.0.0.1:${ports[3]}" --backup-key 'pkcs11:token=t;object=o?module-path=/absent.so' 2>"$folder/pkcs11.log" || true
grep -q 'the module cannot be loaded' "$folder/pkcs11.log" || fail "the tarball's program does not find quadraft-pkcs11"

# The image runs its own entry point and command as its own user, in a network of its own, and keeps its data in the volume.
builder=(buildah --root "$folder/storage" --runroot "$folder/run" --storage-driver vfs)
container=$("${builder[@]}" from --quiet "oci-archive:$(ls "$folder"/packages/*.oci.tar)")
mapfile -t command < <("${builder[@]}" inspect "$container" |
  python3 -c 'import json, sys; config = json.load(sys.stdin)["OCIv1"]["config"]; print(*config["Entrypoint"], *config["Cmd"], sep="\n")')
in_container() { # COMMAND...: runs it beside a node of the image.
  # shellcheck disable=SC2016
  unshare --net sh -c 'ip link set lo up && exec "$@"' - "${builder[@]}" run --isolation chroot "$container" -- sh -ec \
    "${command[*]}"' & for _ in $(seq 100); do curl -fs http://127.0.0.1:8001/readyz >/dev/null && break; sleep 0.1; done; "$@"; kill $!; wait $!' - "$@"
}
in_container quadraft update 'INSERT DATA { <http://e/a> <http://e/b> 7 }' >"$folder/image.log" 2>&1 || fail "the image's node takes no update"
[ "$(in_container quadraft query -o csv 'SELECT ?o { ?s ?p ?o }' 2>>"$folder/image.log" | tail -n 1 | tr -d '\r')" = 7 ] || fail "the image's node has lost its data"
[ "$(stat -c %u "$folder"/storage/*/*/userdata/buildah-volumes/*/state)" = 10001 ] || fail "the volume has no data of the image's user"
"${builder[@]}" rm "$container" >/dev/null
echo "package: ok, $(ls "$folder/packages" | tr '\n' ' ')"
