"""Checks mergeable graphs on three real sites (sites.py) against an independent model (model.py).

    checks.py QUADRAFT            the commands, rights, random writes, offline sites, bad rounds,
                                  copied folders, restores and erasures
    checks.py QUADRAFT faults     crashes during large rounds, cuts during rounds, and timed rounds
"""
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parents[3] / "bench"))

import faults  # noqa: E402
import proxy  # noqa: E402
from harness import require, run_checks, say  # noqa: E402
from model import LAST, SUM, integer  # noqa: E402
from sites import GRAPH, SUBJECTS, TAG, World  # noqa: E402

CONFLICTS = """PREFIX qr: <urn:quadraft:> SELECT DISTINCT ?s ?p {
  GRAPH qr:conflicts { [] qr:subject ?s ; qr:predicate ?p } }"""


def create_and_join(world):
    hub, ship, shop = world.sites
    hub.expect(0, "no mergeable graph", "merge", "status")
    hub.expect(2, "lies below urn:quadraft:merge:", "merge", "create", "urn:stock")
    hub.expect(2, "neither stored", "merge", "create", GRAPH, "--last", "ex:name")
    hub.expect(2, "does not take --last", "merge", "sync", "--last", LAST)
    hub.text(1, "PUT", "/repositories/ds/namespaces/ex", "http://example.org/")
    hub.run("merge", "create", GRAPH, "--last", "ex:name", "--sum", SUM)
    hub.expect(1, "policies", "merge", "create", GRAPH)
    world.write(hub, inserts=[("<urn:item:0>", TAG, '"first"')])
    ship.expect(2, "with its unit", "merge", "join", GRAPH, "--peer", hub.url, "--every", "5")
    ship.expect(2, "is empty", "merge", "leave", GRAPH, "--peer", "")
    for site, peer in ((ship, hub), (shop, ship)):
        site.expect(0, "has joined", "merge", "join", GRAPH, "--peer", peer.url)
        world.synced(site, peer)
    ship.expect(0, f"Policy last: {LAST}", "merge", "status")

    # The shop's login may only read.
    world.write(shop, inserts=[("<urn:item:0>", TAG, '"from the shop"')])
    shop.expect(1, "manage", "merge", "join", GRAPH, "--peer", hub.url)
    shop.expect(0, "has failed", "merge", "status")
    world.check(*world.sites)
    shop.run("merge", "join", GRAPH, "--peer", hub.url, "--pull-only")
    shop.expect(0, "pull only", "merge", "status")


def write_and_conflict(world):
    world.churn(250)
    for site in world.sites:
        values = [("<urn:item:1>", predicate, f'"{site.name}"') for predicate in (TAG, LAST)]
        world.write(site, inserts=values)
    world.converge()
    predicted = world.model.conflicts("hub")
    for site in world.sites:
        page = json.loads(site.run("merge", "conflicts", GRAPH, "-o", "json"))
        found = {(one["subject"], one["predicate"]): {value["object"] for value in one["values"]}
                 for one in page["conflicts"]}
        require(found == predicted, f"the {site.name} has the conflicts {found}, not {predicted}")
        queried = {(f"<{s}>", f"<{p}>") for s, p in site.select(1, CONFLICTS)}
        require(queried == set(predicted), f"a query at the {site.name} finds {queried}")
    world.hub.expect(0, f"1 of {len(predicted)} conflicts", "merge", "conflicts", GRAPH, "--limit", "1")
    visitors = world.hub.status()["visitors"]
    require(len(visitors) == 2 and all("lag_seconds" in one for one in visitors), f"{visitors}")


def stay_offline_beyond_the_history(world):
    hub, ship, shop = world.sites
    world.write_at_random(hub)
    methods = {one["method"] for one in world.sync(ship, hub)}
    require(methods == {"history"}, f"sites that have just met use {methods}")
    hub.run("config", "set", "history", "0")
    hub.run("config", "set", "retention", "100")
    met = world.write_at_random(hub)["log_index"]

    def history_is_gone():
        for site in (hub, hub, hub, ship, shop) * 10:
            world.write_at_random(site)
        hub.run("compact")
        return hub.call(1, "GET", f"/diff?from={met}").status == 410

    hub.wait_for("the hub has dropped its history", history_is_gone)
    require(world.sync(ship, hub)[0]["method"] == "tree", "the round did not use the tree")
    hub.run("config", "unset", "history")
    hub.run("config", "unset", "retention")


def refuse_bad_rounds(world):
    ship, shop = world.ship, world.shop
    with contextlib.ExitStack() as stack:
        between = proxy.Proxy(stack, ship.http_ports[1])
        shop.run("merge", "join", GRAPH, "--peer", between.url)
        world.synced(shop, ship)

        def refused(text):
            before = [(page["root"], page["digest"]) for page in (ship.status(), shop.status())]
            shop.expect(1, text, "merge", "sync", GRAPH, "--peer", between.url)
            after = [(page["root"], page["digest"]) for page in (ship.status(), shop.status())]
            require(before == after, f"a round that was refused with '{text}' has changed a site")

        world.write(shop, inserts=[("<urn:item:2>", TAG, '"pushed"')])
        for text, between.damage_request in (
            ("no step of a round", lambda message: message + b"\xff"),
            ("dots are malformed", proxy.replaced(proxy.REQUEST_DOTS, b"\x01\x7f")),
            ("vector is malformed", proxy.replaced(proxy.REQUEST_VECTOR, b"\x05")),
            ("too many", proxy.replaced(proxy.REQUEST_DOTS, proxy.many_dots(250_001))),
        ):
            refused(text)
            require(between.statuses[-1] in (400, 413), f"the ship answers {between.statuses}")
        world.write(ship, inserts=[("<urn:item:2>", TAG, '"pulled"')])
        for text, dots in (("malformed", b"\x01\x7f"), ("too many", proxy.many_dots(250_001))):
            between.damage_answer = proxy.replaced(proxy.ANSWER_DOTS, dots)
            refused(text)
        between.refusal = b"no\x1b[2J way"
        refused("no?[2J way")
        shop.expect(0, "no?[2J way", "merge", "status")
        shop.expect(0, "keeps its copy", "merge", "leave", GRAPH, "--peer", between.url)
    world.sync(shop, ship)


def rejoin_a_copied_folder(world):
    hub, ship, _ = world.sites
    world.converge()
    copy = ship.folder / "copy"
    ship.stop(1)
    shutil.copytree(ship.data(1), copy, ignore=shutil.ignore_patterns("reserve"))
    heard = set(world.model.heard["ship"])
    ship.restart(1)
    world.write(ship, inserts=[("<urn:item:3>", TAG, '"after the copy"')])
    world.sync(ship, hub)
    ship.stop(1)
    shutil.rmtree(ship.data(1))
    copy.rename(ship.data(1))
    world.model.heard["ship"] = heard
    ship.restart(1)
    only_here = ("<urn:item:3>", TAG, '"on the copy"')
    world.write(ship, inserts=[only_here])
    ship.expect(1, "merge rejoin", "merge", "sync")
    old = ship.status()
    require(old["state"] == "stopped", f"the copy was not noticed: {old}")
    (ship.folder / "taken").write_text("mine")
    ship.expect(1, "taken exists", "merge", "rejoin", GRAPH, "--save", "taken")
    require((ship.folder / "taken").read_text() == "mine", "a file was overwritten")
    world.check(*world.sites)

    ship.expect(0, "1 quad that only this site has (rows A), and 1 ", "merge", "rejoin", GRAPH)
    world.model.heard["ship"] = set(world.model.heard["hub"])
    world.check(ship, hub)
    require(ship.status()["site"] != old["site"], "the site has kept its name")
    (saved,) = ship.folder.glob("rejoin-*.rdfp")
    rows = saved.read_text().splitlines(keepends=True)
    saved.write_text("".join(row for row in rows if not row.startswith("D ")))
    ship.run("patch", str(saved))
    world.model.update("ship", inserts=[only_here])


def restore_a_backup(world):
    hub, ship, _ = world.sites
    world.write(ship, inserts=[("<urn:item:4>", SUM, integer(100))])
    ship.run("backup", "create", "place")
    heard, name = set(world.model.heard["ship"]), ship.status()["site"]
    world.write(ship, inserts=[("<urn:item:4>", SUM, integer(120)), ("<urn:item:4>", TAG, '"late"')])
    world.sync(ship, hub)
    world.write(ship, inserts=[("<urn:item:4>", TAG, '"lost with the disk"')])
    ship.kill(1)
    shutil.rmtree(ship.data(1))
    ship.run("backup", "restore", "place", "--data", str(ship.data(1)))
    world.model.heard["ship"] = heard
    ship.restart(1)
    ship.wait_for("the restored site is paused", lambda: ship.status()["state"] == "paused")
    require(ship.status()["site"] != name, "the restored site has kept its name")
    world.check(ship)
    world.write(ship, inserts=[("<urn:item:4>", SUM, integer(101))])
    world.sync(ship, hub)
    require(ship.status()["state"] == "active", "a sync has not resumed the graph")


def erase_while_a_site_is_offline(world):
    hub, ship, shop = world.sites
    person = "<urn:person:ann>"
    # These have nothing in common, so compression leaves each of them readable.
    hidden, shown, offline = marks = "QZXJVKWY", "ZJQWXYKV", "XKZYJWVQ"
    world.write(hub, inserts=[(person, LAST, f'"hidden {hidden}"'), (person, SUM, integer(2))])
    world.write(ship, inserts=[(person, LAST, f'"shown {shown}"'), (SUBJECTS[0], TAG, person)])
    world.converge()
    world.write(ship, inserts=[(person, TAG, f'"offline {offline}"'), (person, SUM, integer(5))])
    ship.update(1, f"INSERT DATA {{ {person} {TAG} 'ordinary' }}")
    ship.run("compact")
    require(all(has_text(ship, mark) for mark in marks), "the search misses text that is there")
    for site in (ship, shop):
        site.run("config", "set", "compact-after-peer-erasures", "true")
    ship.stop(1)
    hub.run("erase", "--subject", person)
    hub.expect(1, "has not confirmed 1 of the erasures", "erase", "status")
    ship.restart(1)
    # The ship's copy reaches the shop first, and still does not get back to the hub.
    require(shop.try_sync(ship.url)["ok"], "the shop cannot sync with the ship")
    world.model.forget(person)
    world.sync(shop, hub)
    world.converge()
    for site in (ship, shop):
        site.wait_for(f"the {site.name} has compacted",
                      lambda: not any(has_text(site, mark) for mark in marks))
    require(len(ship.select(1, f"SELECT * {{ {person} ?p ?o }}")) == 1, "another graph was erased")

    # The names that the ship had before its rejoin and its restore can confirm nothing.
    names = {site.status()["site"] for site in (ship, shop)}
    for name in {visitor["site"] for visitor in hub.status()["visitors"]} - names:
        hub.expect(0, "has forgotten", "merge", "leave", GRAPH, "--visitor", name)
    hub.run("erase", "status")
    world.write(ship, inserts=[(person, TAG, '"a new customer"')])


def has_text(site, text):
    search = pathlib.Path(__file__).parents[2] / "privacy_check.py"
    done = subprocess.run([sys.executable, search, "search", text, site.data(1)],
                          capture_output=True, check=False)
    require(done.returncode == 0, "a file has gone during the search")
    return done.stdout != b""


def leave(world):
    hub, ship, shop = world.sites
    world.write(shop, inserts=[("<urn:item:5>", TAG, '"farewell"')])
    ship.stop(1)
    shop.expect(1, "force", "merge", "leave", GRAPH)
    ship.restart(1)
    shop.expect(0, "Other sites keep theirs", "merge", "leave", GRAPH)
    world.synced(shop, ship)
    require(not shop.lines(), "the shop has kept its copy")
    world.sync(ship, hub)


def main():
    steps = [write_and_conflict, stay_offline_beyond_the_history, refuse_bad_rounds]
    steps += [rejoin_a_copied_folder, restore_a_backup, erase_while_a_site_is_offline]
    if sys.argv[2:] == ["faults"]:
        steps = [faults.cut_during_rounds, faults.crash_during_large_rounds, faults.run_timed_rounds]
    with contextlib.ExitStack() as stack:
        seed = int(os.environ.get("MERGING_SEED", "1"))
        world = World(stack, os.path.abspath(sys.argv[1]), seed)
        for step in (create_and_join, *steps):
            say(step.__name__.replace("_", " ").capitalize())
            step(world)
        world.churn(30)
        say(f"All three sites have the predicted digest {world.converge()}.")
        leave(world)


if __name__ == "__main__":
    run_checks(main)
