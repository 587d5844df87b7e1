"""Draws the plot of docs/scaling.md as SVG, with one panel for each load and logarithmic axes."""

import math
from collections.abc import Iterator

from lib.svg import BLUE, ORANGE, line, picture, text

# Each curve has a name, and the requests a second for each number of nodes.
Curves = dict[str, dict[int, float]]

PANEL_WIDTH, HEIGHT = 320, 340
LEFT, RIGHT, TOP, BOTTOM = 75, 300, 55, 265
STROKES = {
    "linear": 'stroke="#888" stroke-dasharray="5 4"',
    "estimated": f'stroke="{ORANGE}" stroke-width="2"',
    "saturated": f'stroke="{BLUE}" stroke-width="2"',
}


def panel(title: str, curves: Curves) -> Iterator[str]:
    sizes = sorted(curves["estimated"])
    linear = {size: curves["estimated"][sizes[0]] * size / sizes[0] for size in sizes}
    curves = curves | {"linear": linear}
    powers = [math.log10(rate) for curve in curves.values() for rate in curve.values()]
    low, high = math.floor(min(powers)), math.floor(max(powers)) + 1

    def x_of(size: int) -> float:
        return LEFT + (RIGHT - LEFT) * math.log(size / sizes[0], max(sizes[-1] / sizes[0], 2))

    def y_of(rate: float) -> float:
        return BOTTOM - (BOTTOM - TOP) * (math.log10(rate) - low) / (high - low)

    yield text((LEFT + RIGHT) / 2, TOP - 12, title)
    yield text((LEFT + RIGHT) / 2, BOTTOM + 34, "data nodes")
    for rate in (10**power for power in range(low, high + 1)):
        yield line([(LEFT, y_of(rate)), (RIGHT, y_of(rate))])
        yield text(LEFT - 6, y_of(rate) + 4, f"{rate:,}", "end")
    for size in sizes:
        yield line([(x_of(size), TOP), (x_of(size), BOTTOM)])
        yield text(x_of(size), BOTTOM + 16, size)
    for name, stroke in STROKES.items():
        yield line([(x_of(size), y_of(rate)) for size, rate in curves[name].items()], stroke)


def plot(panels: dict[str, Curves]) -> str:
    width = PANEL_WIDTH * len(panels)
    parts = [text(width / 2, 18, "Requests a second of simulated clusters with one core for each node")]
    for i, (title, curves) in enumerate(panels.items()):
        parts += [f'<g transform="translate({i * PANEL_WIDTH})">', *panel(title, curves), "</g>"]
    for i, (name, stroke) in enumerate(STROKES.items()):
        x, y = width / 2 - 170 + 120 * i, HEIGHT - 16
        parts += [line([(x, y), (x + 28, y)], stroke), text(x + 34, y + 4, name, "start")]
    return picture(width, HEIGHT, parts)
