"""One mock of Slack and PagerDuty, for the messages of both the real Alertmanager and the nodes.

    same_fields.py PORT FOLDER

Each message becomes the file FOLDER/SENDER.SERVICE.STATE, which lists its fields that are not
empty, with their types. The path of a request is /SENDER/SERVICE.
"""

import http.server
import json
import pathlib
import sys
from collections.abc import Iterator
from typing import Any

SEVERITIES = ("critical", "error", "warning", "info")


def fields_of(value: Any, path: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from fields_of(inner, f"{path}.{key}")
    elif isinstance(value, list):
        yield f"{path} list"
        for inner in value:
            if isinstance(inner, dict):
                yield from fields_of(inner, path)
    elif value != "":
        yield f"{path} {type(value).__name__}"


def state_of_slack(message: Any) -> str:
    (attachment,) = message["attachments"]
    assert attachment["title"] and attachment["fallback"]
    return {"danger": "firing", "good": "resolved"}[attachment["color"]]


def state_of_pagerduty(event: Any) -> str:
    payload = event["payload"]
    assert event["routing_key"] == "KEY" and 0 < len(event["dedup_key"]) <= 255
    assert 0 < len(payload["summary"]) <= 1024 and payload["source"]
    assert payload["severity"] in SEVERITIES
    return {"trigger": "firing", "resolve": "resolved"}[event["event_action"]]


class Service(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        _, sender, service = self.path.split("/")
        assert self.headers["content-type"] == "application/json"
        message = json.loads(self.rfile.read(int(self.headers["content-length"])))
        state = state_of_slack(message) if service == "slack" else state_of_pagerduty(message)
        fields = "".join(f"{field}\n" for field in sorted(set(fields_of(message))))
        pathlib.Path(sys.argv[2], f"{sender}.{service}.{state}").write_text(fields)
        self.send_response(200 if service == "slack" else 202)
        self.send_header("content-length", "2")
        self.end_headers()
        self.wfile.write(b"ok")


http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Service).serve_forever()
