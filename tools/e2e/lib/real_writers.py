"""Clients that write through all nodes of a cluster until a file appears, for tests of restarts.

    real_writers.py HOST:PORT,HOST:PORT CLIENTS STOPFILE [sessions]     prints "WRITES ERRORS", then the first errors

Every other client keeps its connection. A refused one means: the next node. Each write adds one quad. With sessions a client sends a
write again until it knows its outcome, as exactly-once sessions allow: only a definite "no" is an error then.
"""
import json
import os
import pathlib
import sys
import threading
import time

sys.path.append(str(pathlib.Path(__file__).parents[2] / "bench"))
from harness import Client  # noqa: E402

nodes, clients, stop = sys.argv[1].split(","), int(sys.argv[2]), sys.argv[3]
in_sessions = sys.argv[4:] == ["sessions"]
done, errors = [0] * clients, []
TRIES_MAX = 400


class Writer:
    def __init__(self, number):
        self.number, self.node, self.kept = number, number % len(nodes), None

    def connect(self):
        while self.kept is None:
            self.kept = Client(nodes[self.node], timeout=60)
            try:
                self.kept.connection.connect()
            except ConnectionRefusedError:
                self.kept, self.node = None, (self.node + 1) % len(nodes)

    def send(self, path, text, headers):
        """(status, body); 0: the connection broke."""
        self.connect()
        answer = self.kept.attempt("POST", path, text, headers)
        if self.number % 2 or self.kept.connection.sock is None:
            self.kept.connection.close()
            self.kept = None
        return answer.status, answer.text

    def send_until_known(self, path, text, headers):
        for _ in range(TRIES_MAX):
            status, body = self.send(path, text, headers)
            if 0 < status < 500:
                break
            self.node = (self.node + 1) % len(nodes)
            self.kept = None
            time.sleep(0.02)
        return status, body

    def write(self):
        headers = {"Content-Type": "application/sparql-update"}
        send = self.send
        if in_sessions:
            send = self.send_until_known
            headers["Quadraft-Session"] = json.loads(send("/sessions?enrolled=true", "", {})[1])["session"]
        number = 0
        while not os.path.exists(stop):
            number += 1
            if in_sessions:
                headers["Quadraft-Sequence"] = str(number)
            text = f"INSERT DATA {{ <http://e/{self.number}> <http://e/n> {number} }}"
            status, body = send("/sparql", text, headers)
            if 200 <= status < 300:
                done[self.number] += 1
            else:
                errors.append(f"client {self.number}, node {self.node + 1}, at {time.time() % 60:.3f} s of the minute: {status} {body}")


threads = [threading.Thread(target=Writer(number).write) for number in range(clients)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print(sum(done), len(errors))
for error in errors[:10]:
    print(error)
