"""A small S3 service on loopback, for tests: it keeps objects in memory, and refuses requests whose signature is wrong.

    s3_mock.py PORT KEY_ID SECRET [CERTIFICATE KEY]        the endpoint is /gateway; with a certificate it speaks TLS

Written from AWS' description of Signature Version 4 and of the calls ListObjectsV2, GetObject, PutObject and DeleteObject. Like a
bucket with Object Lock, it refuses a PUT without Content-MD5. It prints each error code that it sends. Some buckets are special:

    flaky            The first PUTs get RequestTimeout, get SlowDown, and are done without an answer.
    moved, foreign   Requests are redirected: to the bucket "moved-here", and to this server under another host name.
    elsewhere        It is in another region.
    conditional      A PUT without If-None-Match is refused, as a bucket's policy can demand.
    stalling         The first GET of a piece is never answered.
    unconditional    If-None-Match is not implemented.
"""
import base64
import hashlib
import hmac
import re
import ssl
import sys
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from xml.sax.saxutils import escape

port, key_id, secret = int(sys.argv[1]), sys.argv[2], sys.argv[3]
objects, lock = {}, threading.Lock()
mishaps = ["RequestTimeout", "SlowDown", "lost-answer"]
stalled = threading.Event()
PAGE = 3  # Names of one listing: there are always several pages.


def sign(key, text):
    return hmac.new(key, text.encode(), hashlib.sha256).digest()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, status, body=b"", headers=()):
        self.send_response(status)
        for name, value in headers:
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code, message, *headers):
        print(code, flush=True)
        self.answer(status, f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode(), headers)

    def signature_is_right(self, body):
        head = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=([^/]+)/(\d{8})/([^/]+)/s3/aws4_request, SignedHeaders=([^,]+), Signature=([0-9a-f]{64})",
                            self.headers.get("Authorization", ""))
        content = hashlib.sha256(body).hexdigest()
        if not head or head[1] != key_id or self.headers.get("x-amz-content-sha256") != content:
            return False
        _, date, region, names, signature = head.groups()
        path, _, query = self.path.partition("?")
        query = "&".join(sorted(query.split("&"))) if query else ""
        headers = "".join(f"{name}:{self.headers[name].strip()}\n" for name in names.split(";"))
        canonical = "\n".join([self.command, path, query, headers, names, content])
        scope = f"{date}/{region}/s3/aws4_request"
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, hashlib.sha256(canonical.encode()).hexdigest()])
        key = sign(sign(sign(sign(b"AWS4" + secret.encode(), date), region), "s3"), "aws4_request")
        return hmac.compare_digest(hmac.new(key, text.encode(), hashlib.sha256).hexdigest(), signature)

    def put(self, bucket, key, body):
        if self.headers.get("Content-MD5") != base64.b64encode(hashlib.md5(body).digest()).decode():
            return self.refuse(400, "InvalidRequest", "Content-MD5 is required for Object Lock")
        if self.headers.get("If-None-Match") == "*":
            if bucket == "unconditional":
                return self.refuse(501, "NotImplemented", "A header implies functionality that is not implemented")
            if (bucket, key) in objects:
                return self.refuse(412, "PreconditionFailed", "A precondition did not hold")
        elif bucket == "conditional":
            return self.refuse(403, "AccessDenied", "The policy demands If-None-Match")
        mishap = mishaps.pop(0) if bucket == "flaky" and mishaps else None
        if mishap in ("RequestTimeout", "SlowDown"):
            return self.refuse(400 if mishap == "RequestTimeout" else 503, mishap, "Try again")
        objects[bucket, key] = body
        if mishap:
            print(mishap, flush=True)
            self.close_connection = True
            return None
        return self.answer(200)

    def handle_one(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        if not self.signature_is_right(body):
            return self.refuse(403, "SignatureDoesNotMatch", "The request signature we calculated does not match")
        path, _, query = self.path.partition("?")
        if not path.startswith("/gateway/"):
            return self.refuse(404, "NoSuchBucket", "The specified bucket does not exist")
        bucket, _, key = urllib.parse.unquote(path).removeprefix("/gateway/").partition("/")
        if bucket in ("moved", "foreign"):
            host = "127.0.0.1" if bucket == "moved" else "localhost"
            location = f"http://{host}:{port}{self.path.replace(bucket, 'moved-here', 1)}"
            return self.refuse(307, "TemporaryRedirect", "Send it there", ("Location", location))
        if bucket == "elsewhere":
            return self.refuse(301, "PermanentRedirect", "Use another endpoint", ("x-amz-bucket-region", "eu-west-3"))
        if bucket == "stalling" and self.command == "GET" and key.endswith(".piece") and not stalled.is_set():
            stalled.set()
            print("stalls", flush=True)
            threading.Event().wait()
        with lock:
            if self.command == "PUT":
                return self.put(bucket, key, body)
            if self.command == "DELETE":
                objects.pop((bucket, key), None)
                return self.answer(204)
            if key:
                if (bucket, key) not in objects:
                    return self.refuse(404, "NoSuchKey", "The specified key does not exist")
                return self.answer(200, objects[bucket, key])
            fields = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
            names = sorted(name for b, name in objects if b == bucket and name.startswith(fields["prefix"]) and name > fields.get("continuation-token", ""))
            rows = "".join(f"<Contents><Key>{escape(n)}</Key><Size>{len(objects[bucket, n])}</Size></Contents>" for n in names[:PAGE])
            more = f"<NextContinuationToken>{escape(names[PAGE - 1])}</NextContinuationToken>" if len(names) > PAGE else ""
            more += f"<IsTruncated>{'true' if more else 'false'}</IsTruncated>"
            return self.answer(200, f"<?xml version='1.0'?><ListBucketResult>{rows}{more}</ListBucketResult>".encode())

    do_GET = do_PUT = do_DELETE = handle_one


server = ThreadingHTTPServer(("127.0.0.1", port), Handler)
if sys.argv[4:]:
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*sys.argv[4:6])
    server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
