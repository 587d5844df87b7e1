"""Draws how many times as fast as other systems QuadRaft is, with its wins and losses on one scale."""

import math
import typing

from . import svg

WIDTH, LABELS_WIDTH, FIGURES_WIDTH = 760, 330, 60
ROW_HEIGHT, BAR_HEIGHT, AXIS_HEIGHT = 22, 14, 44
INK, HEADING_COLOUR = 'stroke="black"', "#eee"


class Ratio(typing.NamedTuple):
    """QuadRaft's speed over the other system's, as the median and the range of the rounds."""

    label: str
    median: float
    low: float
    high: float


def ratio_chart(rows: list[Ratio | str]) -> str:
    """Draws a bar for each ratio, and a heading for each string.

    The scale is logarithmic, so that twice as fast and twice as slow have bars of equal length.
    """
    ratios = [row for row in rows if isinstance(row, Ratio)]
    first = math.floor(math.log2(min(0.5, *(ratio.low for ratio in ratios))))
    last = math.ceil(math.log2(max(2, *(ratio.high for ratio in ratios))))
    bottom = ROW_HEIGHT * len(rows) + ROW_HEIGHT // 2

    def x_of(value: float) -> float:
        return LABELS_WIDTH + (WIDTH - LABELS_WIDTH - FIGURES_WIDTH) * (math.log2(value) - first) / (last - first)

    parts = []
    for power in range(first, last + 1):
        x = x_of(2**power)
        parts += [svg.line([(x, 0), (x, bottom)]), svg.text(x, bottom + 16, 2**power if power >= 0 else f"1/{2**-power}")]
    parts.append(svg.line([(x_of(1), 0), (x_of(1), bottom)], INK))
    for number, row in enumerate(rows):
        y = ROW_HEIGHT * (number + 0.75)
        if isinstance(row, str):
            parts += [svg.box(0, y - ROW_HEIGHT / 2 + 2, WIDTH, ROW_HEIGHT - 4, HEADING_COLOUR), svg.text(8, y + 4, row, "start")]
            continue
        left, right = sorted((x_of(1), x_of(row.median)))
        parts.append(svg.box(left, y - BAR_HEIGHT / 2, right - left, BAR_HEIGHT, svg.SKY if row.median >= 1 else svg.ORANGE))
        parts.append(svg.line([(x_of(row.low), y), (x_of(row.high), y)], INK))
        parts.append(svg.text(LABELS_WIDTH - 16, y + 4, row.label, "end"))
        parts.append(svg.text(WIDTH - 8, y + 4, f"{row.median:.{2 if row.median < 1 else 1 if row.median < 10 else 0}f}", "end"))
    caption = "QuadRaft's speed over that of the other system. A black line is the range of several rounds, where they were run."
    return svg.picture(WIDTH, bottom + AXIS_HEIGHT, [*parts, svg.text(WIDTH / 2, bottom + 36, caption)])
