"""Chooses the parameters of the reads, and interleaves the reads with the updates."""

from harness import Failure, require
from snb import generator
from snb.clients import SqlClient
from snb.generator import DAY, UPDATES, Event, Network
from snb.reads import COMPLEX_READS, PATH_READS, SHORT_READS, Read, answer
from snb.schema import TABLES, timestamp

# Each complex read runs once for this many updates, as specified for scale factor 1.
UPDATES_PER_READ = dict(
    zip(COMPLEX_READS, (26, 37, 69, 36, 57, 129, 87, 45, 157, 30, 16, 44, 19, 49), strict=True)
)
PERSON_READS, MESSAGE_READS = SHORT_READS[:3], SHORT_READS[3:]
DRAWS_MAX = 2000

Operation = Read | Event


def entities(events: list[Event], table: str) -> list[int]:
    """Returns the entities of a table that the events create or refer to."""
    found = {
        value
        for event in events
        for row in event.rows
        for column, value in zip(TABLES[row.table].columns, row.values, strict=True)
        if column.type == table or (column.name == "id" and row.table == table)
    }
    return sorted(value for value in found if isinstance(value, int))


class ReadChooser:
    """Draws reads about the persons and messages of some events, for periods near their end."""

    def __init__(self, reference: SqlClient, events: list[Event], seed: int) -> None:
        self.reference = reference
        self.random = generator.Random(seed)
        self.persons, self.messages = entities(events, "person"), entities(events, "message")
        self.tomorrow = (events[-1].time // DAY + 1) * DAY

    def parameters(self) -> dict[str, int | str]:
        draw = self.random
        person, other = draw.sample(self.persons, 2)
        end = self.tomorrow - (draw.randrange(180) * DAY if draw.chance(0.5) else 0)
        month = draw.randint(1, 12)
        return {
            "Person": person,
            "OtherPerson": other,
            "Message": draw.choice(self.messages),
            "FirstName": generator.first_name(draw.zipf(generator.NAMES)),
            "Country": generator.country_name(draw.zipf(generator.COUNTRIES)),
            "OtherCountry": generator.country_name(draw.zipf(generator.COUNTRIES)),
            "Tag": generator.tag_name(draw.zipf(generator.TAGS)),
            "TagClass": generator.tag_class_name(draw.zipf(generator.TAG_CLASSES)),
            "Start": timestamp(end - draw.randint(30, 90) * DAY),
            "End": timestamp(end),
            "Month": month,
            "NextMonth": month % 12 + 1,
            "Year": draw.randint(2003, 2012),
        }

    def choose(self, name: str) -> Read:
        """Returns a read for which PostgreSQL finds something now."""
        for _ in range(DRAWS_MAX):
            read = Read(name, self.parameters())
            rows = answer(self.reference, read)
            if name in PATH_READS:
                # Both systems share the search, so comparing them would not show its mistakes.
                expected = self.reference.select(name, read.parameters)
                require(rows == expected, f"{read}: the search gives {rows}, and SQL {expected}")
            if rows and rows != [["-1"]]:
                return read
        raise Failure(f"{name} found nothing with {DRAWS_MAX} sets of parameters; raise --persons")

    def all_reads(self, draws: int) -> list[Read]:
        return [self.choose(name) for name in COMPLEX_READS + SHORT_READS for _ in range(draws)]

    def mix(self, updates: list[Event]) -> list[Operation]:
        """Each complex read is followed by the short reads of a person or of a message."""
        operations: list[Operation] = []
        for number, update in enumerate(updates, 1):
            operations.append(update)
            for name, interval in UPDATES_PER_READ.items():
                if number % interval == 0:
                    following = self.random.choice((PERSON_READS, MESSAGE_READS))
                    operations += map(self.choose, (name, *following))
        return operations


def first_updates(network: Network, count: int) -> list[Event]:
    """Returns `count` updates, or as many more as it takes to have all eight kinds."""
    missing = set(UPDATES)
    for number, update in enumerate(network.updates, 1):
        missing.discard(update.name)
        if number >= count and not missing:
            return network.updates[:number]
    raise Failure(f"the data has no {count} updates that include all kinds; raise --persons")
