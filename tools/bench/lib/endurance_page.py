"""Writes the record of an endurance run as one HTML page that needs no other file."""

import collections
import html
import itertools
import math
from collections.abc import Iterable, Iterator

from . import svg
from .endurance_record import ANSWER_SECONDS_MAX, Record, percentile

WIDTH, HEIGHT = 1200, 270
LEFT, RIGHT, TOP, BOTTOM = 70, 1060, 25, 235
LATENCY_POINTS = 300
TICKS_MAX = 10
Curves = dict[str, list[tuple[float, float]]]


def round_step(span: float) -> float:
    """Returns the smallest round number that divides the span into at most TICKS_MAX steps."""
    power = 10.0 ** math.floor(math.log10(span / TICKS_MAX))
    return next(power * factor for factor in (1, 2, 5, 10) if power * factor * TICKS_MAX >= span)


def ticks_up_to(end: float) -> list[float]:
    step = round_step(end)
    return [step * number for number in range(math.ceil(end / step) + 1)]


def chart(record: Record, curves: Curves, logarithmic: bool = False) -> Iterator[str]:
    """Draws the curves in front of a numbered band for each fault."""
    points = [point for curve in curves.values() for point in curve]
    minutes = ticks_up_to(max(moment for moment, _ in points) / 60 or 1)
    levels = ticks_up_to(max(value for _, value in points) or 1)
    if logarithmic:
        powers = [math.log10(value) for _, value in points]
        levels = [10.0**power for power in range(math.floor(min(powers)), math.floor(max(powers)) + 2)]

    def scale(value: float) -> float:
        return math.log10(value) if logarithmic else value

    def x_of(moment: float) -> float:
        return LEFT + (RIGHT - LEFT) * min(moment / 60 / minutes[-1], 1)

    def y_of(value: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (scale(value) - scale(levels[0])) / (scale(levels[-1]) - scale(levels[0]))

    for number, fault in enumerate(record.faults, 1):
        yield svg.box(x_of(fault.start), TOP, max(1, x_of(fault.end) - x_of(fault.start)), BOTTOM - TOP, "#eee")
        yield svg.text(x_of((fault.start + fault.end) / 2), TOP - 6, number)
    for level in levels:
        yield svg.line([(LEFT, y_of(level)), (RIGHT, y_of(level))])
        yield svg.text(LEFT - 6, y_of(level) + 4, f"{level:,g}", "end")
    yield from (svg.text(x_of(60 * minute), BOTTOM + 16, f"{minute:g}") for minute in minutes)
    yield svg.text((LEFT + RIGHT) / 2, BOTTOM + 32, "minutes")
    for row, ((name, curve), colour) in enumerate(zip(curves.items(), itertools.cycle(svg.COLOURS))):
        stroke, y = f'stroke="{colour}" stroke-width="1.5"', TOP + 14 * row
        yield svg.line(((x_of(moment), y_of(value)) for moment, value in curve), stroke)
        yield svg.line([(RIGHT + 10, y), (RIGHT + 30, y)], stroke) + svg.text(RIGHT + 35, y + 4, name, "start")


def latency_curves(record: Record) -> Curves:
    step = max(1, max(request.due for request in record.requests) / LATENCY_POINTS)
    periods = collections.defaultdict(list)
    for request in sorted(record.requests, key=lambda request: request.seconds):
        periods[(request.due // step + 0.5) * step].append(1000 * request.seconds)
    shares = {"maximum": 1, "90th percentile": 0.9, "median": 0.5}
    return {name: [(at, percentile(periods[at], share)) for at in sorted(periods)] for name, share in shares.items()}


def table(header: Iterable[str], rows: Iterable[Iterable[object]]) -> str:
    def row_of(tag: str, cells: Iterable[object]) -> str:
        return "<tr>" + "".join(f"<{tag}>{html.escape(str(cell))}</{tag}>" for cell in cells) + "</tr>"

    return "\n".join(["<table>", row_of("th", header), *(row_of("td", row) for row in rows), "</table>"])


def request_rows(record: Record) -> Iterator[list[object]]:
    for kind in sorted({request.kind for request in record.requests}):
        times = sorted(request.seconds for request in record.requests if request.kind == kind)
        milliseconds = (f"{1000 * percentile(times, share):,.0f}" for share in (0.5, 0.99, 1))
        yield [kind, f"{len(times):,}", sum(seconds > ANSWER_SECONDS_MAX for seconds in times), *milliseconds]


def fault_rows(record: Record) -> Iterator[list[object]]:
    """A request counts for the last fault that began before the request succeeded."""
    for number, fault in enumerate(record.faults, 1):
        end = record.faults[number].start if number < len(record.faults) else math.inf
        times = [one.seconds for one in record.requests if fault.start <= one.due + one.seconds < end]
        late = sum(seconds > ANSWER_SECONDS_MAX for seconds in times)
        yield [number, f"{fault.start / 60:.1f}", fault.kind, fault.detail, f"{fault.end - fault.start:.0f}", late,
               f"{1000 * max(times, default=0):,.0f}"]


REQUEST_COLUMNS = ("kind", "requests", "late", "median ms", "99th percentile ms", "maximum ms")
FAULT_COLUMNS = ("number", "minute", "fault", "where", "seconds", "late requests", "slowest request in ms")


def page(record: Record, findings: list[str]) -> str:
    parts = [
        '<!doctype html><html lang="en"><meta charset="utf-8"><title>An endurance run of QuadRaft</title>',
        "<style>body { font: 15px sans-serif; max-width: 75em; margin: 2em auto }"
        " td, th { padding: 0.1em 1em; text-align: right } li { white-space: pre-wrap }</style>",
        "<h1>An endurance run of QuadRaft</h1><ul>",
        *(f"<li>{html.escape(finding)}</li>" for finding in findings),
        "</ul>",
    ]
    if record.requests:
        parts += ["<h2>Latency in ms</h2><p>The numbered bands are the faults of the table below.</p>"]
        parts += [svg.picture(WIDTH, HEIGHT, chart(record, latency_curves(record), logarithmic=True))]
    for resource, nodes in record.samples.items():
        if curves := {f"node {node}": curve for node, curve in nodes.items()}:
            parts += [f"<h2>{resource[0].upper()}{resource[1:]}</h2>", svg.picture(WIDTH, HEIGHT, chart(record, curves))]
    parts += ["<h2>Requests</h2>", table(REQUEST_COLUMNS, request_rows(record))]
    parts += ["<h2>Faults</h2>", table(FAULT_COLUMNS, fault_rows(record))]
    return "\n".join([*parts, "</html>\n"])
