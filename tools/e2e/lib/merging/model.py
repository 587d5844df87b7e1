"""Predicts what the sites of a mergeable graph show, from the rules in docs/merging.md.

The model shares no idea with the product's dots and version vectors. It remembers every write
forever, and each site is just the set of the writes that it has heard of. A write names the earlier
inserts that it overrides. Terms are strings in the syntax of N-Triples.
"""
import collections
import dataclasses
import hashlib

LAST, SUM = "<http://example.org/name>", "<http://example.org/count>"


def integer(number):
    return f'"{number}"^^<http://www.w3.org/2001/XMLSchema#integer>'


@dataclasses.dataclass
class Write:
    """What one update does to one subject and predicate."""

    update: int  # Updates are numbered in the order of the wall clock.
    site: str
    inserted: str | None = None
    overrides: frozenset = frozenset()  # It has pairs of an update and the object that it inserted.
    added: int = 0


class Model:
    def __init__(self):
        self.updates = 0
        self.writes = collections.defaultdict(list)
        self.heard = collections.defaultdict(set)

    def known(self, site, key):
        return [write for write in self.writes[key] if write.update in self.heard[site]]

    def standing(self, site, key):
        """Returns the inserts that no write has overridden, as far as the site knows."""
        known = self.known(site, key)
        gone = {pair for write in known for pair in write.overrides}
        return [one for one in known if one.inserted and (one.update, one.inserted) not in gone]

    def total(self, site, key):
        return sum(write.added for write in self.known(site, key))

    def objects(self, site, key):
        if key[1] == SUM:
            return {integer(self.total(site, key))} - {integer(0)}
        standing = self.standing(site, key)
        return {write.inserted for write in (standing[-1:] if key[1] == LAST else standing)}

    def update(self, site, deletes=(), inserts=()):
        """Both lists have triples. An update inserts at most one for a subject and predicate."""
        self.updates += 1
        self.heard[site].add(self.updates)
        for subject, predicate, value in deletes:
            self.delete(site, (subject, predicate), value)
        for subject, predicate, value in inserts:
            self.insert(site, (subject, predicate), value)

    def overridden(self, site, key, value):
        standing = self.standing(site, key)
        chosen = (one for one in standing if key[1] == LAST or one.inserted == value)
        return frozenset((one.update, one.inserted) for one in chosen if one.update != self.updates)

    def delete(self, site, key, value):
        if value in self.objects(site, key):
            overrides = self.overridden(site, key, value)
            added = -self.total(site, key)
            self.writes[key].append(Write(self.updates, site, None, overrides, added))

    def insert(self, site, key, value):
        if key[1] == SUM:
            write = Write(self.updates, site, added=int(value.split('"')[1]) - self.total(site, key))
        else:
            write = Write(self.updates, site, value, self.overridden(site, key, value))
        self.writes[key].append(write)

    def send(self, sender, receiver):
        self.heard[receiver] |= self.heard[sender]

    def forget(self, term):
        """Drops all writes that name the term, as an erasure does once all sites have heard of it."""
        for key, writes in list(self.writes.items()):
            writes[:] = [write for write in writes if term not in (*key, write.inserted)]
            if not writes:
                del self.writes[key]

    def lines(self, site):
        return {f"{s} {p} {o} .\n" for s, p in list(self.writes) for o in self.objects(site, (s, p))}

    def conflicts(self, site):
        """Maps each subject and predicate with a conflict to its objects, also the hidden ones."""
        found = {}
        for key in list(self.writes):
            standing = self.standing(site, key)
            objects = {write.inserted for write in standing}
            if len(objects) > 1 and len({write.site for write in standing}) > 1:
                found[key] = objects
        return found

    def digest(self, site):
        hashes = (hashlib.sha256(line.encode()).digest()[:16] for line in self.lines(site))
        return f"{sum(int.from_bytes(one, 'big') for one in hashes) % 2**128:032x}"
