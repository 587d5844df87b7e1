"""What an endurance run has measured, and the goals by which it is judged. All times are in seconds."""

import collections
import dataclasses
import statistics
import time
import typing

ANSWER_SECONDS_MAX = 5
IN_TIME_SHARE_MIN = 0.999
# A resource levels off if its mean in the last quarter of the run exceeds that in the second by at
# most this factor. The first quarter does not count, because the caches and the history fill in it.
GROWTH_MAX = 1.25
RESOURCES = ("memory in MB", "descriptors", "disk in MB")


class Request(typing.NamedTuple):
    """`seconds` runs from the moment at which the request was due, and includes all its retries."""

    kind: str
    due: float
    seconds: float


class Fault(typing.NamedTuple):
    kind: str
    detail: str
    start: float
    end: float


def percentile(ascending: list[float], share: float) -> float:
    return ascending[min(int(share * len(ascending)), len(ascending) - 1)]


@dataclasses.dataclass
class Record:
    """Moments count from the creation of the record."""

    requests: list[Request] = dataclasses.field(default_factory=list)
    faults: list[Fault] = dataclasses.field(default_factory=list)
    # The moments and values for each of RESOURCES and each node.
    samples: dict[str, dict[int, list[tuple[float, float]]]] = dataclasses.field(
        default_factory=lambda: {name: collections.defaultdict(list) for name in RESOURCES}
    )
    start: float = dataclasses.field(default_factory=time.monotonic)

    def now(self) -> float:
        return time.monotonic() - self.start

    def late_requests(self) -> list[Request]:
        return [request for request in self.requests if request.seconds > ANSWER_SECONDS_MAX]

    def growth(self, resource: str, node: int) -> float:
        values = [value for _, value in self.samples[resource][node]]
        quarter = len(values) // 4
        return statistics.mean(values[-quarter:]) / statistics.mean(values[quarter : 2 * quarter])

    def goals(self, steady_nodes: tuple[int, ...]) -> dict[str, bool]:
        """Returns a sentence on each goal, and whether it is met. `steady_nodes` were never killed."""
        late, total = len(self.late_requests()), len(self.requests)
        share = 1 - late / total
        in_time = f"{share:.3%} of {total:,} requests succeeded within {ANSWER_SECONDS_MAX} s, and {late:,} later"
        goals = {in_time: share >= IN_TIME_SHARE_MIN}
        for resource in RESOURCES:
            growth = max(self.growth(resource, node) for node in steady_nodes)
            goals[f"{resource}: the last quarter has {growth:.2f} times as much as the second"] = growth <= GROWTH_MAX
        return goals
