"""Three real sites, and a client that checks them against the model.

    shop --pulls--> hub <--pulls and pushes-- ship <--pulls and pushes-- shop

The hub is an elastic cluster of four nodes, encrypted and with logins, whose node 1 holds no shard.
The ship is one node with one shard, and the shop one node with two.
"""
import json
import os
import random
import subprocess
import urllib.parse

from harness import HOST, Cluster, require
from model import LAST, SUM, Model, integer

GRAPH = "urn:quadraft:merge:stock"
TAG = "<http://example.org/tag>"
SUBJECTS = [f"<urn:item:{number}>" for number in range(12)]
WORDS = ['"red"', '"gr\\"een"', '"bl\u00e5"@no', '"two\\nlines"', "<urn:colour:none>"]


class Site(Cluster):
    def __init__(self, stack, program, name):
        super().__init__(stack, program, size_max=4)
        self.name, self.token = name, None
        self.url = f"http://{HOST}:{self.http_ports[1]}"

    def client(self, node):
        client = super().client(node)
        client.headers |= {"Authorization": f"Bearer {self.token}"} if self.token else {}
        return client

    def command(self, *words):
        """Keeps the errors apart from the output."""
        variables = {name: value for name, value in os.environ.items() if "QUADRAFT" not in name}
        variables |= {"QUADRAFT_ENDPOINT": self.url, "HOME": str(self.folder)}
        variables |= {"QUADRAFT_TOKEN": self.token} if self.token else {}
        return subprocess.run([self.program, *words], env=variables, cwd=self.folder, text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, check=False)

    def expect(self, code, text, *words):
        """Runs a command, which must end with that code and print that text. Returns its output."""
        done = self.command(*words)
        require(done.returncode == code and text in done.stdout + done.stderr,
                f"at the {self.name}, {' '.join(words)} should end with {code} and say '{text}', "
                f"but ended with {done.returncode}: {done.stdout}{done.stderr}")
        return done.stdout

    def run(self, *words):
        return self.expect(0, "", *words).strip()

    def status(self):
        return json.loads(self.run("merge", "status", GRAPH, "--digest", "-o", "json"))[0]

    def lines(self):
        path = "/store?" + urllib.parse.urlencode({"graph": GRAPH})
        answer = self.call(1, "GET", path, "", {"Accept": "application/n-triples"})
        require(answer.status in (200, 404), f"the {self.name} answers {answer}")
        return set(answer.text.splitlines(keepends=True)) if answer.status == 200 else set()

    def try_sync(self, peer_url):
        body = json.dumps({"graph": GRAPH, "peer": peer_url})
        headers = {"Content-Type": "application/json"}
        return json.loads(self.text(1, "POST", "/merges/sync", body, headers))


class World:
    def __init__(self, stack, program, seed):
        self.model, self.random = Model(), random.Random(seed)
        self.hub, self.ship, self.shop = self.sites = [
            Site(stack, program, name) for name in ("hub", "ship", "shop")
        ]
        self.links = [(self.ship, self.hub), (self.shop, self.hub), (self.shop, self.ship)]
        self.found_hub()
        for site, right, shards in ((self.ship, "manage", "1"), (self.shop, "read", "2")):
            token = self.hub.run("token", "create", site.name, "--role", "none")
            self.hub.run("grant", site.name, right, "--graph", GRAPH, "--to", "token")
            logins = site.secret_file("logins", f"{self.hub.url}/ bearer {token}\n")
            site.found(1, "--shards", shards, "--remote-logins", str(logins))
        for site in self.sites:
            site.await_formats()

    def found_hub(self):
        hub = self.hub
        key, password = (hub.secret_file(name, os.urandom(32).hex()) for name in ("key", "password"))
        for node in range(1, 5):
            hub.flags[node] = [*hub.peer_flags(range(1, 5)), "--shards", "3", "--replicas", "3"]
            hub.flags[node] += ["--auth", "required", "--master-key", f"file:{key}"]
            hub.flags[node] += ["--encryption", "on", "--weight", "0" if node == 1 else "100"]
            hub.start(node)
        hub.wait_until_ready()
        first = hub.data(1) / "admin-token"
        hub.token = hub.wait_for("there is a first token", lambda: first.read_text().strip())
        hub.await_formats()
        hub.run("user", "add", "root", "--role", "admin", "--password-file", str(password))
        hub.token, hub.login = None, f"root:{password.read_text()}"
        hub.token = json.loads(hub.text(1, "PUT", "/tokens/test", '{"role": "admin"}'))["token"]
        hub.login = None
        require(hub.metric(2, "quadraft_encrypted") == 1, "the hub is not encrypted")

    def write(self, site, deletes=(), inserts=()):
        operations = [
            f"{verb} DATA {{ GRAPH <{GRAPH}> {{ {' . '.join(map(' '.join, triples))} }} }}"
            for verb, triples in (("DELETE", deletes), ("INSERT", inserts)) if triples
        ]
        answer = site.update(1, "; ".join(operations)).json()
        self.model.update(site.name, deletes, inserts)
        return answer

    def write_at_random(self, site):
        """Inserts, deletes or replaces values of up to three subjects, in one update."""
        choose, deletes, inserts = self.random.choice, [], []
        for subject in self.random.sample(SUBJECTS, self.random.randint(1, 3)):
            key = (subject, choose([TAG, LAST, SUM]))
            values = [integer(number) for number in range(-3, 9)] if key[1] == SUM else WORDS
            shown = sorted(self.model.objects(site.name, key))
            kind = choose(["insert", "insert", "delete", "replace"])
            if kind != "insert":
                deletes.append((*key, choose(shown if shown and choose([0, 1, 1]) else values)))
            if kind != "delete":
                inserts.append((*key, choose(values)))
        return self.write(site, deletes, inserts)

    def synced(self, site, peer):
        """Tells the model of a sync that has succeeded."""
        self.model.send(peer.name, site.name)
        if (site, peer) != (self.shop, self.hub):
            self.model.send(site.name, peer.name)

    def sync(self, site, peer):
        page = site.try_sync(peer.url)
        require(page["ok"], f"the {site.name} cannot sync with the {peer.name}: {page}")
        self.synced(site, peer)
        self.check(site, peer)
        return page["rounds"]

    def check(self, *sites):
        for site in sites:
            shown, predicted = site.lines(), self.model.lines(site.name)
            require(shown == predicted, f"the {site.name} lacks {sorted(predicted - shown)[:9]}, "
                                        f"and should not have {sorted(shown - predicted)[:9]}")

    def churn(self, steps, sync=None):
        for _ in range(steps):
            if self.random.random() < 0.15:
                (sync or self.sync)(*self.random.choice(self.links))
            else:
                self.write_at_random(self.random.choice(self.sites))
        self.check(*self.sites)

    def converge(self):
        """Lets all sites meet. Their digests must be the one that the model predicts."""
        for link in ((self.shop, self.ship), (self.ship, self.hub), (self.shop, self.hub)):
            self.sync(*link)
        predicted = self.model.digest("hub")
        pages = [site.status() for site in self.sites]
        require([page["digest"] for page in pages] == [predicted] * 3, f"not {predicted}: {pages}")
        require(len({page["root"] for page in pages}) == 1, f"the dots differ: {pages}")
        return predicted
