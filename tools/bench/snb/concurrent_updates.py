"""Sends updates from several clients at once, so that their transactions overlap."""

import concurrent.futures
import queue
from collections.abc import Sequence

from snb import schema
from snb.clients import System
from snb.generator import Event


def insert_concurrently(clients: Sequence[System], updates: Sequence[Event]) -> None:
    """An update waits only for the earlier ones that create an entity which it refers to."""
    idle: queue.SimpleQueue[System] = queue.SimpleQueue()
    for client in clients:
        idle.put(client)

    def insert(update: Event, needed: list[concurrent.futures.Future[None]]) -> None:
        for earlier in needed:
            earlier.result()
        client = idle.get()
        try:
            client.insert(update.rows)
        finally:
            idle.put(client)

    creators: dict[str, concurrent.futures.Future[None]] = {}
    futures = []
    # The pool begins the updates in their order, so none waits for one that has not begun.
    with concurrent.futures.ThreadPoolExecutor(len(clients)) as pool:
        for update in updates:
            entities = schema.referenced_entities(update.rows) & creators.keys()
            futures.append(pool.submit(insert, update, [creators[one] for one in entities]))
            creators |= dict.fromkeys(schema.created_subjects(update.rows), futures[-1])
    for future in futures:
        future.result()
