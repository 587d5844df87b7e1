"""Receivers of alerts on loopback, for tools/e2e/alerts_test.sh: receivers.py FOLDER CERT KEY WEB STARTTLS IMPLICIT PLAIN SILENT

The last five are ports. Mail goes to aiosmtpd. Slack, PagerDuty and the SMS gateway are mocks, which refuse what their published APIs
refuse. Each message that is taken becomes a line of FOLDER/heard: who heard it, and what.
"""
import base64
import email.policy
import hmac
import http.server
import json
import socket
import ssl
import sys
import time
import urllib.parse

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult

folder, certificate, key = sys.argv[1:4]
web, starttls, implicit, plain, silent = map(int, sys.argv[4:])
incidents, threads, first_try = {}, set(), {}


def hear(*words):
    with open(f"{folder}/heard", "a", encoding="utf-8") as heard:
        heard.write(" ".join(words) + "\n")


def alerts_in(body, who):
    message = json.loads(body)
    assert message.keys() == {"version", "groupKey", "truncatedAlerts", "status", "receiver", "groupLabels", "commonLabels",
                              "commonAnnotations", "externalURL", "alerts"} and message["version"] == "4"
    for alert in message["alerts"]:
        assert alert.keys() == {"status", "labels", "annotations", "startsAt", "endsAt", "generatorURL", "fingerprint"}
        hear(who, alert["status"], alert["labels"]["alertname"])
    return 200


class Web(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["content-length"]))
        self.send_response(getattr(self, self.path.split("/")[1])(body))
        self.send_header("retry-after", "3")
        self.send_header("content-length", "0")
        self.end_headers()

    def alertmanager(self, body):  # What the real one passes on.
        return alerts_in(body, "alertmanager")

    def hook(self, body):
        signed = f"{self.headers['webhook-id']}.{self.headers['webhook-timestamp']}.".encode() + body
        if self.headers["webhook-signature"] != "v1," + base64.b64encode(hmac.digest(b"SECRET", signed, "sha256")).decode():
            return 401
        if "hook" not in first_try:
            first_try["hook"] = True
            return 503
        return alerts_in(body, "hook")

    def chat(self, body):
        if time.monotonic() - first_try.setdefault("chat", time.monotonic()) < 2:
            hear("chat is busy")
            return 429
        for attachment in json.loads(body)["attachments"]:
            hear("chat", attachment["color"], attachment["title"])
        return 200

    def pager(self, body):
        event = json.loads(body)
        if event["routing_key"] != "SECRET":
            return 400
        if event["event_action"] == "trigger":
            payload = event["payload"]
            if not (0 < len(payload["summary"]) <= 1024 and payload["source"] and payload["severity"] in ("critical", "error", "warning", "info")):
                return 400
            incidents[event["dedup_key"]] = payload["class"]
        hear("pager", event["event_action"], incidents[event["dedup_key"]])
        return 202

    def sms(self, body):  # As Twilio's Messages resource.
        if self.headers["authorization"] != "Basic " + base64.b64encode(b"account:SECRET").decode():
            return 401
        if self.headers.get_all("content-type") != ["application/x-www-form-urlencoded"]:
            return 400
        fields = urllib.parse.parse_qs(body.decode(), strict_parsing=True)
        hear("sms", fields["To"][0], fields["Body"][0])
        return 201

    def v1(self, body):  # /v1/traces
        with open(f"{folder}/traces", "ab") as traces:
            traces.write(self.headers["x-key"].encode() + b" " + body + b"\n")
        return 200


class Mailbox:
    async def handle_RCPT(self, server, session, envelope, address, options):
        if address.startswith("gone@"):
            return "550 no such user"
        if address.startswith("grey@") and address not in first_try:
            first_try[address] = True
            return "451 greylisted, try again later"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server, session, envelope):
        mail = email.message_from_bytes(envelope.content, policy=email.policy.strict)
        assert mail["date"].datetime and "cluster: quadraft" in mail.get_content()
        hear("mail", *envelope.rcpt_tos, "reply" if mail["in-reply-to"] in threads else "new", mail["subject"])
        threads.add(str(mail["message-id"]))
        return "250 OK"


def log_in(server, session, envelope, mechanism, shown):
    success = (shown.login, shown.password) == (b"node", b"SECRET")
    if not success:
        with open(f"{folder}/wrong-logins", "a", encoding="utf-8") as wrong:
            wrong.write("wrong\n")
    return AuthResult(success=success, handled=False)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
common = {"hostname": "127.0.0.1", "server_hostname": "localhost", "ready_timeout": 30, "authenticator": log_in, "auth_required": True}
Controller(Mailbox(), port=starttls, tls_context=tls, require_starttls=True, **common).start()
Controller(Mailbox(), port=implicit, ssl_context=tls, auth_require_tls=False, auth_exclude_mechanism=["PLAIN"], **common).start()
Controller(Mailbox(), port=plain, **{**common, "auth_required": False}).start()
never_answers = socket.create_server(("127.0.0.1", silent))
server = http.server.ThreadingHTTPServer(("127.0.0.1", web), Web)
hear("ready")
server.serve_forever()
