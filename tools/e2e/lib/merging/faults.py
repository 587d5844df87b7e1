"""The slower steps of checks.py, in which rounds meet crashes and cuts."""
import concurrent.futures
import json
import time

from harness import CONNECTION_ERRORS, Failure, require, say
from sites import GRAPH, TAG

# A round merges 100,000 dots in one transaction, so this takes three.
BULK_QUADS = 250_000
BULK = "<http://example.org/bulk>"


def sync_until_it_succeeds(world, site, peer):
    site.wait_for(f"the {site.name} has synced", lambda: site.try_sync(peer.url)["ok"])
    world.synced(site, peer)
    world.check(site, peer)


def cut_during_rounds(world):
    hub = world.hub

    def shards():
        return [str(one["shard"]) for one in json.loads(hub.run("shard", "list", "-o", "json"))]

    def cut():
        # The balancer may be at work on the same shard, so each cut is tried until it succeeds.
        for place in (0, 2, 1):
            hub.wait_for("a shard is split", lambda: hub.run("shard", "split", shards()[place]))
        hub.wait_for("two shards are merged", lambda: hub.run("shard", "merge", *shards()[:2]))

    rounds = []
    with concurrent.futures.ThreadPoolExecutor() as pool:
        cutting = pool.submit(cut)
        while not cutting.done():
            for site in world.sites:
                world.write_at_random(site)
            rounds += world.sync(world.ship, hub) + world.sync(world.shop, hub)
        cutting.result()
    say(f"  {len(rounds)} rounds ran during the cuts.")
    world.converge()


def bulk_at(site):
    return int(site.select(1, f"SELECT (COUNT(*) AS ?n) {{ GRAPH <{GRAPH}> {{ ?s {BULK} ?o }} }}")[0][0])


def break_off(site, peer, receiver, victim, before):
    """Kills the victim's node 1 once the receiver has merged a part of the round."""

    def sync():
        try:
            return site.try_sync(peer.url)
        except (Failure, *CONNECTION_ERRORS) as error:
            return {"ok": False, "error": str(error)}

    with concurrent.futures.ThreadPoolExecutor() as pool:
        syncing = pool.submit(sync)
        # The sync's own timeout bounds this wait.
        while not syncing.done() and bulk_at(receiver) == before:
            time.sleep(0.2)
        if syncing.done():
            raise Failure(f"the round has ended before the crash: {syncing.result()}")
        victim.kill(1)
        require(not syncing.result()["ok"], "the round has ended before the crash")
    victim.restart(1)
    arrived = bulk_at(receiver)
    require(0 < arrived < BULK_QUADS, f"the {receiver.name} has {arrived} quads of the round")
    say(f"  After a crash of the {victim.name}, the {receiver.name} has {arrived:,} quads.")


def crash_during_large_rounds(world):
    hub, ship, shop = world.sites
    triples = [(f"<urn:bulk:{number}>", BULK, f'"{number}"') for number in range(BULK_QUADS)]
    world.write(ship, inserts=triples)
    break_off(ship, hub, receiver=hub, victim=ship, before=0)
    # The shop must take over the partial copy, and not conclude that the rest was deleted.
    require(shop.try_sync(hub.url)["ok"], "the shop cannot pull a partial copy")
    require(bulk_at(shop) == bulk_at(hub), "the shop has another part than the hub")
    hub.kill(3)
    sync_until_it_succeeds(world, ship, hub)
    hub.restart(3)
    sync_until_it_succeeds(world, shop, ship)

    # Deletions travel in the same way, and the crash now hits the receiver.
    world.write(ship, deletes=triples)
    break_off(shop, ship, receiver=shop, victim=shop, before=BULK_QUADS)
    require(shop.try_sync(hub.url)["ok"], "the shop cannot pull from a site that is behind")
    require(bulk_at(shop) < BULK_QUADS, "the hub has revived deleted quads")
    world.converge()
    world.model.forget(BULK)


def run_timed_rounds(world):
    hub, ship, _ = world.sites
    ship.run("merge", "join", GRAPH, "--peer", hub.url, "--every", "1s")
    hub.stop(1)
    world.write(ship, inserts=[("<urn:timed>", TAG, '"from the ship"')])
    ship.wait_for("a round has failed", lambda: "error" in ship.status()["peers"][0])
    hub.restart(1)
    world.write(hub, inserts=[("<urn:timed>", TAG, '"from the hub"')])
    world.synced(ship, hub)
    ship.wait_for("the timed rounds have merged", lambda: world.check(ship, hub) or True)
    ship.wait_for("the error is gone", lambda: "error" not in ship.status()["peers"][0])
    ship.run("merge", "join", GRAPH, "--peer", hub.url)
