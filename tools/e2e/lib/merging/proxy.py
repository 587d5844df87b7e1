"""Stands between two sites of the test, and damages the step of a round that carries the dots."""
import contextlib
import http.client
import http.server
import threading

from harness import HOST

# These are from core/proto/merge.proto.
STEP_FIELD, REQUEST_DOTS, REQUEST_VECTOR, ANSWER_DOTS = 2, 14, 15, 12
DOTS_STEP, MERGE_STEP = 10, 11


def varint(number):
    return bytes([number]) if number < 128 else bytes([number % 128 + 128]) + varint(number >> 7)


def replaced(field, value):
    """Returns a function that gives a message's field another value. The last occurrence counts."""
    return lambda message: message + varint(field << 3 | 2) + varint(len(value)) + value


def many_dots(count):
    """Returns a well-formed write set that has one term, and so many inserts."""
    return b"\x01\x01\x01x\x00" + varint(count) + bytes(4 * count)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        proxy = self.server
        body = self.rfile.read(int(self.headers["Content-Length"]))
        # The message begins with its version and its step, of one byte each.
        step = body[3] if body[2] == STEP_FIELD << 3 else None
        if step == MERGE_STEP and proxy.damage_request:
            body = proxy.damage_request(body)
        with contextlib.closing(http.client.HTTPConnection(HOST, proxy.port)) as connection:
            connection.request("POST", self.path, body, {"Content-Type": self.headers["Content-Type"]})
            answer = connection.getresponse()
            status, kind, body = answer.status, answer.getheader("Content-Type"), answer.read()
        if step == MERGE_STEP:
            proxy.statuses.append(status)
        if step == DOTS_STEP and proxy.damage_answer:
            body = proxy.damage_answer(body)
        if proxy.refusal:
            status, kind, body = 400, "text/plain", proxy.refusal
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class Proxy(http.server.ThreadingHTTPServer):
    def __init__(self, stack, port):
        super().__init__((HOST, 0), Handler)
        self.port, self.url = port, f"http://{HOST}:{self.server_address[1]}"
        self.damage_request = self.damage_answer = self.refusal = None
        self.statuses = []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        stack.callback(self.shutdown)
