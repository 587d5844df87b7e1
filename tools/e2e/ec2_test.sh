#!/bin/bash
# Nodes find each other by their tags in moto's EC2, which checks their signatures and rights.
#   ec2_test.sh QUADRAFT
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
source "$here/lib/real_nodes.sh"
source "$here/lib/namespaces.sh"
enter_namespaces "$@"
needs moto_server
begin_test ec2 "$(readlink -f "$1")"

endpoint=http://127.0.0.1:5000
export AWS_REGION=eu-west-1 AWS_EC2_METADATA_DISABLED=true HOME=$folder
moto_server -H 127.0.0.1 -p 5000 >"$folder/moto.log" 2>&1 &
eventually curl -fs -o /dev/null "$endpoint/moto-api/"

# The nodes come after 200 other instances with the tag, so they are on the second page.
"$(dirname "$(readlink -f "$(command -v moto_server)")")/python" - "$endpoint" >"$folder/credentials" <<'PY'
import json, sys, boto3
def client(name):
    return boto3.client(name, endpoint_url=sys.argv[1], region_name="eu-west-1", aws_access_key_id="a", aws_secret_access_key="b")
ec2, iam = client("ec2"), client("iam")
def run(address, value):
    tags = [{"ResourceType": "instance", "Tags": [{"Key": "app:cluster", "Value": value}]}]
    return ec2.run_instances(ImageId="ami-1", MinCount=1, MaxCount=1, PrivateIpAddress=address, TagSpecifications=tags)["Instances"][0]["InstanceId"]
for address in [f"127.0.1.{n}" for n in range(1, 201)] + ["127.0.0.1", "127.0.0.2", "127.0.0.3"]:
    run(address, "rdf & more")
run("127.0.0.8", "other")
ec2.stop_instances(InstanceIds=[run("127.0.0.9", "rdf & more")])
iam.create_user(UserName="node")
policy = {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "ec2:DescribeInstances", "Resource": "*"}]}
iam.put_user_policy(UserName="node", PolicyName="find", PolicyDocument=json.dumps(policy))
key = iam.create_access_key(UserName="node")["AccessKey"]
print(f"[default]\naws_access_key_id = {key['AccessKeyId']}\naws_secret_access_key = {key['SecretAccessKey']}")
PY
curl -fsS -o /dev/null -H 'Content-Type: text/plain' -d 0 "$endpoint/moto-api/reset-auth"

export AWS_SHARED_CREDENTIALS_FILE=$folder/renewed
sed 's/\(aws_secret_access_key = \).*/\1wrong/' "$folder/credentials" >"$AWS_SHARED_CREDENTIALS_FILE"
start() { # NODE FLAG...
  run_node "$1" --node "$1" --founders 1,2,3 --replicas 3 --listen "127.0.0.$1:7001" --http "127.0.0.$1:8001" --data "$folder/data$1" \
    --discover 'ec2:app:cluster=rdf & more:7001' "${@:2}"
}
start 1 --ec2-endpoint "$endpoint"
eventually grep -q 'answers HTTP 40.*ec2:DescribeInstances' "$folder/1.log"
cp "$folder/credentials" "$AWS_SHARED_CREDENTIALS_FILE"
export AWS_ENDPOINT_URL_EC2=$endpoint
start 2
start 3
for node in 1 2 3; do eventually curl -fs -o /dev/null "http://127.0.0.$node:8001/readyz"; done
"$quadraft" update -e http://127.0.0.3:8001 'INSERT DATA { <urn:a> <urn:p> 1 }' >/dev/null
[ "$(cat "$folder"/[1-3].log | grep -o 'found 127[0-9.]*' | sort -u | wc -l)" = 203 ] || fail "not all 203 instances were found, or others too"

# Without a region, a node looks in the wrong one and says so.
stop_nodes
AWS_REGION= start 1
eventually grep -q 'no running instance in us-east-1 has that tag' "$folder/1.log"
grep -q 'no region is set' "$folder/1.log" || fail "the default region is not mentioned"

# A rate limit is not blamed on the rights.
python3 - 2>"$folder/throttling.log" <<'PY' &
import http.server
class Throttling(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["content-length"]))
        self.send_response(503)
        self.end_headers()
        self.wfile.write(b"<Response><Errors><Error><Code>RequestLimitExceeded</Code></Error></Errors></Response>")
http.server.HTTPServer(("127.0.0.1", 5001), Throttling).serve_forever()
PY
start 2 --ec2-endpoint http://127.0.0.1:5001
eventually grep -q 'RequestLimitExceeded.*asks less often' "$folder/2.log"

! "$quadraft" start --node 1 --listen 127.0.0.1:1 --http 127.0.0.1:2 --data "$folder/x" --discover ec2:cluster:7001 2>"$folder/error.log" || fail "a filter without a value was accepted"
grep -q 'expected ec2:TAG=VALUE:PORT' "$folder/error.log" || fail "the error does not name the form"
echo "ec2: ok"
