"""An HTTP proxy on loopback that damages chosen answers, for the tests of backups.

    cutting_proxy.py PORT TARGET_PORT MODE_FILE

The proxy reads MODE_FILE at each request, and prints the mode whenever it damages an answer.

    cut-once         The next listing of a bucket ends in the middle of its XML.
    empty            Every listing is well-formed and has no objects.
    fail-once PATH   The next request for this path gets the status 500.
    stall BYTES      The stream of a backup stops after so many bytes, and stays open.
"""

import http.client
import pathlib
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

PORT, TARGET_PORT = int(sys.argv[1]), int(sys.argv[2])
MODE_FILE = pathlib.Path(sys.argv[3])
EMPTY_LISTING = b"<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"
HOP_HEADERS = ("content-length", "transfer-encoding", "connection")


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, format: str, *args: object) -> None:
        pass

    def relay(self) -> None:
        mode, _, argument = MODE_FILE.read_text().strip().partition(" ")
        request = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        if mode == "fail-once" and self.path == argument:
            MODE_FILE.write_text("")
            print(mode, flush=True)
            self.send_error(500)
            return
        target = http.client.HTTPConnection("127.0.0.1", TARGET_PORT)
        target.request(self.command, self.path, request or None, dict(self.headers))
        answer = target.getresponse()
        is_backup = answer.status == 200 and self.path.startswith(("/backup?", "/backup/ranges?"))
        stalls = mode == "stall" and is_backup
        body = answer.read(int(argument)) if stalls else answer.read()
        if "list-type=2" in self.path and mode in ("cut-once", "empty"):
            body = EMPTY_LISTING if mode == "empty" else body.partition(b"<Contents>")[0]
            print(mode, flush=True)
            if mode == "cut-once":
                MODE_FILE.write_text("")
        self.send_response_only(answer.status)
        for name, value in answer.getheaders():
            if name.lower() not in HOP_HEADERS:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body) + stalls))
        self.end_headers()
        self.wfile.write(body)
        if stalls:
            print(mode, flush=True)
            self.rfile.read()  # Returns when the client has gone.
            self.close_connection = True
        target.close()

    do_GET = do_PUT = do_POST = do_DELETE = relay


ThreadingHTTPServer(("127.0.0.1", PORT), Handler).serve_forever()
