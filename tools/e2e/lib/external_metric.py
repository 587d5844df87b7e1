"""Serves one external metric to Kubernetes on loopback, as prometheus-adapter would.

    external_metric.py PORT CERTIFICATE KEY FILE_WITH_THE_VALUE
"""
import datetime
import http.server
import json
import pathlib
import ssl
import sys

VERSION = "external.metrics.k8s.io/v1beta1"
METRIC = "quadraft_cluster_nodes_wanted"


def document_at(path: str) -> dict[str, object] | None:
    if path == f"/apis/{VERSION}":
        resource = {"name": METRIC, "singularName": "", "namespaced": True, "kind": "ExternalMetricValueList", "verbs": ["get"]}
        return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": VERSION, "resources": [resource]}
    if path == f"/apis/{VERSION}/namespaces/rdf/{METRIC}":
        now = datetime.datetime.now(datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")
        item = {"metricName": METRIC, "metricLabels": {}, "timestamp": now, "value": pathlib.Path(sys.argv[4]).read_text().strip()}
        return {"kind": "ExternalMetricValueList", "apiVersion": VERSION, "metadata": {}, "items": [item]}
    return None


class MetricHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        document = document_at(self.path.partition("?")[0])
        if document is None:
            self.send_error(404)
            return
        body = json.dumps(document).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), MetricHandler)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[2], sys.argv[3])
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever()
