#!/bin/bash
# Nodes on three hosts of one link find each other by multicast DNS. A real Avahi on a fourth host
# resolves them, shares its port with a node, and publishes an instance that they find.
#   mdns_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
enter_namespaces "$@"
needs avahi-daemon avahi-browse avahi-publish dbus-daemon
begin_test mdns "$(readlink -f "$1")"

ip link add lan type bridge mcast_snooping 0
ip address add 10.9.0.9/24 dev lan
ip link set lan up
for host in 1 2 3; do
  ip netns add "host$host"
  ip link add "port$host" type veth peer name eth0 netns "host$host"
  ip link set "port$host" master lan up
  ip -n "host$host" address add "10.9.0.$host/24" dev eth0
  ip -n "host$host" link set lo up
  # The third host's link comes up after its node has started.
  [ $host = 3 ] || ip -n "host$host" link set eth0 up
  launcher=(ip netns exec "host$host")
  run_node $host --node $host --founders 1,2,3 --replicas 3 --listen "10.9.0.$host:7001" --http 0.0.0.0:8001 --insecure \
    --data "$folder/data$host" --discover mdns
done
eventually grep -qs 'no interface with multicast is up' "$folder/3.log"
ip -n host3 link set eth0 up
for host in 1 2 3; do ready "http://10.9.0.$host:8001"; done
"$quadraft" update -e http://10.9.0.3:8001 'INSERT DATA { <urn:a> <urn:p> 1 }' >/dev/null

# Avahi insists on its user, and its tools need a system bus. Both exist only in this namespace.
for file in passwd group; do
  { cat /etc/$file; sed -n 's/^root:/avahi:/p' /etc/$file; } >"$folder/$file"
  mount --bind "$folder/$file" /etc/$file
done
export DBUS_SYSTEM_BUS_ADDRESS=unix:path=/run/bus
cat >"$folder/bus.conf" <<END
<busconfig><listen>$DBUS_SYSTEM_BUS_ADDRESS</listen><policy context="default">
<allow user="*"/><allow own="*"/><allow send_destination="*"/><allow receive_sender="*"/></policy></busconfig>
END
dbus-daemon --nofork --config-file "$folder/bus.conf" >"$folder/bus.log" 2>&1 &
eventually test -S /run/bus
printf '[server]\nuse-ipv6=no\nallow-interfaces=lan\n[wide-area]\nenable-wide-area=no\n' >"$folder/avahi.conf"
avahi-daemon --no-drop-root --no-chroot --no-rlimits -f "$folder/avahi.conf" >"$folder/avahi.log" 2>&1 &
eventually grep -q 'Server startup complete' "$folder/avahi.log"
launcher=()
run_node 4 --node 4 --cluster-name other --listen 10.9.0.9:7001 --http 10.9.0.9:8001 --insecure --data "$folder/data4" --discover mdns:lan
resolves() { # THE_ADDRESSES
  avahi-browse --resolve --terminate --parsable --no-db-lookup _quadraft._tcp >"$folder/browsed.log"
  [ "$(awk -F';' '$1 == "=" { print $8 ":" $9 }' "$folder/browsed.log" | sort | xargs)" = "$1" ]
}
eventually resolves "10.9.0.1:7001 10.9.0.2:7001 10.9.0.3:7001 10.9.0.9:7001"
grep -q '"url=http://10.9.0.2:8001".*"node=2".*"cluster=quadraft"' "$folder/browsed.log" || fail "the TXT record is wrong"

# Without its goodbye, Avahi would list the node for two more minutes.
stop_node 3
eventually resolves "10.9.0.1:7001 10.9.0.2:7001 10.9.0.9:7001"
avahi-publish --service 'A node, by Avahi' _quadraft._tcp 7777 >"$folder/publish.log" 2>&1 &
eventually grep -q 'found 10.9.0.9:7777 by mdns' "$folder/1.log"
! grep 'found 10.9.0.9:7001' "$folder/1.log" || fail "a node of another cluster was greeted"
echo "mdns: ok with $(avahi-daemon --version)"
