#!/bin/bash
# Backups in a bucket. SeaweedFS is the real service, behind a proxy that damages its listings. A
# mock plays what SeaweedFS does not do: redirects, lost answers, a path in the endpoint and TLS.
#   s3_test.sh QUADRAFT
set -euo pipefail
here=$(dirname "$0")
source "$here/lib/real_nodes.sh"
begin_test s3 "$1"
mkdir -p "$folder/home/.aws" "$folder/weed"
plan_cluster 1
read -r mock_port tls_port proxy_port s3_port weed_ports < <(free_ports 11)
pids=()
clean_up() {
  end_processes "${pids[@]}"
  # SeaweedFS makes a socket in /tmp for each of its gRPC ports.
  for port in $weed_ports; do rm -f /tmp/seaweedfs-*-grpc-"$port".sock; done
}
trap clean_up EXIT
unset "${!AWS_@}" SSL_CERT_FILE
export HOME=$folder/home

weed=$(PATH=${QUADRAFT_SERVERS:-}:$PATH command -v weed || true)
if [ -n "$weed" ]; then
  read -ra p <<<"$weed_ports"
  echo '{"identities": [{"name": "test", "credentials": [{"accessKey": "key", "secretKey": "secret"}],
         "actions": ["Admin", "Read", "Write", "List"]}]}' >"$folder/weed/s3.json"
  (cd "$folder/weed" && exec "$weed" server -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1 \
    -master.telemetry=false -master.peers=none -master.volumeSizeLimitMB=16 -volume.minFreeSpace=0 \
    -master.port="${p[0]}" -master.port.grpc="${p[1]}" -volume.port="${p[2]}" -volume.port.grpc="${p[3]}" \
    -filer.port="${p[4]}" -filer.port.grpc="${p[5]}" -filer.localSocket=filer.sock \
    -s3 -s3.config=s3.json -s3.port="$s3_port" -s3.port.grpc="${p[6]}" -s3.port.iceberg=0 \
    -s3.localSocket=s3.sock) >"$folder/weed.log" 2>&1 &
  pids+=($!)
fi

"$quadraft" cert "$folder/bucket-ca" bucket 127.0.0.1 >/dev/null
"$quadraft" cert "$folder/cluster-ca" node 127.0.0.1 >/dev/null
python3 "$here/lib/s3_mock.py" "$mock_port" key secret >"$folder/mock.log" 2>&1 &
pids+=($!)
python3 "$here/lib/s3_mock.py" "$tls_port" key secret "$folder"/bucket-ca/bucket.{crt,key} 2>/dev/null &
pids+=($!)
found_cluster 1
node=$(url 1)
"$quadraft" update -e "$node" 'INSERT DATA { <urn:a> <urn:p> 1 . <urn:b> <urn:p> 2 }' >/dev/null

listening() { (exec 3<>"/dev/tcp/127.0.0.1/$1") 2>/dev/null; }
stderr_name=error
cli() { "$quadraft" backup "$@" -e "$node" --scratch "$folder"; }
write_credentials() {
  printf '[backups]\naws_access_key_id = key\naws_secret_access_key = %s\n' "$1" >"$HOME/new"
  mv "$HOME/new" "$HOME/.aws/credentials"
}
eventually listening "$mock_port"
eventually listening "$tls_port"

# The endpoint comes from ~/.aws/config and has a path, without which the mock has no such bucket.
export AWS_PROFILE=backups
printf '[profile backups]\nendpoint_url = http://127.0.0.1:%s/gateway/\n' "$mock_port" >"$HOME/.aws/config"
refused 'no credentials' list s3://bucket/a
write_credentials wrong
refused SignatureDoesNotMatch list s3://bucket/a

# A running schedule takes up corrected credentials.
"$quadraft" backup schedule s3://bucket/a -e "$node" --every 1 --no-log >"$folder/schedule.log" 2>&1 &
schedule=$!
pids+=("$schedule")
eventually grep -q SignatureDoesNotMatch "$folder/schedule.log"
write_credentials secret
eventually grep -q 'backup 2 is whole' "$folder/schedule.log"
kill "$schedule"
wait "$schedule" || fail "schedule ended with $?"
works verify s3://bucket/a

# The name of a bucket chooses how the mock behaves.
for bucket in flaky moved unconditional; do
  works create "s3://$bucket/a"
  works verify "s3://$bucket/a"
done
for event in RequestTimeout SlowDown lost-answer TemporaryRedirect NotImplemented; do
  grep -q "$event" "$folder/mock.log" || fail "the mock never played $event"
done
refused 'AWS_REGION=eu-west-3' list s3://elsewhere/a
refused 'is not followed' list s3://foreign/a

# The bucket's authorities are apart from the cluster's.
(
  export AWS_ENDPOINT_URL=https://127.0.0.1:$tls_port/gateway QUADRAFT_TLS_CA=$folder/cluster-ca/ca.crt
  refused AWS_CA_BUNDLE list s3://bucket/a
  AWS_CA_BUNDLE=$folder/bucket-ca/ca.crt works create s3://bucket/a
  SSL_CERT_FILE=$folder/bucket-ca/ca.crt works verify s3://bucket/a
  export QUADRAFT_TLS_CA=$folder/bucket-ca/ca.crt
  works list s3://bucket/a
  AWS_CA_BUNDLE=$folder/cluster-ca/ca.crt refused CERTIFICATE_VERIFY_FAILED list s3://bucket/a
)

[ -n "$weed" ] || skip "SeaweedFS (weed) is not installed: tools/test_services installs it"
eventually listening "$s3_port"
put() {
  curl -fsS -X PUT --aws-sigv4 aws:amz:us-east-1:s3 --user key:secret -o /dev/null \
    -H "x-amz-content-sha256: $(printf %s "$2" | sha256sum | cut -d' ' -f1)" \
    -H 'Content-Type: text/plain' --data "$2" "http://127.0.0.1:$s3_port/$1" 2>>"$folder/curl.log"
}
eventually put real ''
eventually put real/ready yes
: >"$folder/mode"
python3 "$here/lib/cutting_proxy.py" "$proxy_port" "$s3_port" "$folder/mode" >"$folder/proxy.log" 2>&1 &
pids+=($!)
eventually listening "$proxy_port"
export AWS_ENDPOINT_URL=http://127.0.0.1:$proxy_port
place='s3://real/some where/+&=é'
works create "$place"
"$quadraft" update -e "$node" 'DELETE DATA { <urn:a> <urn:p> 1 }' >/dev/null
works create "$place"

# A listing that is cut is read again. One that hides the backups cannot get them overwritten.
echo cut-once >"$folder/mode"
works create "$place"
grep -q cut-once "$folder/proxy.log" || fail "no listing was cut"
grep -q '^backup 3:' "$folder/out" || fail "after a cut listing: $(cat "$folder/out")"
echo empty >"$folder/mode"
refused 'nothing was overwritten' create "$place"
: >"$folder/mode"
works verify "$place" --number 1
grep -q ' 2 quads' "$folder/out" || fail "backup 1 was changed: $(cat "$folder/out")"
works restore "$place" --data "$folder/restored"
grep -q 'backup 3: 1 quads' "$folder/out" || fail "$(cat "$folder/out")"

# Of two commands at once, no two report the same backup, and each reported backup is whole.
racers=()
for i in 1 2; do
  "$quadraft" backup create s3://real/race -e "$node" >"$folder/race$i" 2>&1 &
  racers+=($!)
done
wait "${racers[@]}" || true
numbers=$(sed -n 's/^backup \([0-9]*\):.*/\1/p' "$folder"/race[12])
[[ -n $numbers && -z $(uniq -d <<<"$numbers") ]] || fail "two at once: $(cat "$folder"/race[12])"
for number in $numbers; do works verify s3://real/race --number "$number"; done

# A sealed place, in which pruning reads the heads of objects and deletes the old key.
(umask 077 && for name in old new; do "$quadraft" keys generate >"$folder/$name.key"; done)
old=file:$folder/old.key new=file:$folder/new.key
for flag in --full --no-log --full; do works create s3://real/sealed --backup-key "$old" "$flag"; done
get() {
  curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user key:secret \
    -H "x-amz-content-sha256: $(sha256sum </dev/null | cut -d' ' -f1)" "http://127.0.0.1:$s3_port/real/sealed/$1" 2>>"$folder/curl.log"
}
[[ $(get 000003/end.json) == '{"format": 2, "sealed": '* ]] || fail "a note in the bucket is not sealed"
refused 'wrong key' list s3://real/sealed --backup-key "$new"
refused 'needs --backup-key' create s3://real/sealed
works rekey s3://real/sealed --backup-key "$new" --old-backup-key "$old"
works verify s3://real/sealed --backup-key "$new" --number 2
get 000001/key >/dev/null || fail "the first key is not in the bucket"
works prune s3://real/sealed --backup-key "$new" --keep 1
! get 000001/key >/dev/null || fail "the key of the pruned backups is still in the bucket"
works restore s3://real/sealed --backup-key "$new" --data "$folder/unsealed"
grep -q 'backup 3: 1 quads' "$folder/out" || fail "$(cat "$folder/out")"

refused 'does not list it' create s3://real/double//slash
echo "s3: ok"
