#!/usr/bin/env python3
"""Makes the figures and the plot of docs/scaling.md.

    tools/bench/scaling.py STEP... --runs FOLDER [OPTIONS]

fit       Fits the simulator's table of costs to nine real data nodes, writes it to --costs, and
          compares its predictions with three and six real data nodes.
curve     Measures simulated clusters of each size, and writes the plot to --svg.
bends     Checks that the model sees a bottleneck: without relays, and with all sessions in one shard.
quota     Saturates three, six and twelve real data nodes, each of which may use the same share of a
          core, and compares their growth with the model's.
forecast  Compares such a growth from one and from three nodes with that of `quadraft forecast --add`.

FOLDER keeps the result of each run, so a step that was interrupted goes on where it stopped. Take
an empty folder after a change of the programs.
"""

import argparse
import concurrent.futures
import hashlib
import itertools
import json
import pathlib
import statistics
import subprocess
from collections.abc import Callable

from harness import Arguments, Json, require, run_checks, say, take_turns
from scaling_plot import Curves, plot
from scaling_real import REPLICAS, forecast_growth, measure_real, measure_under_quota

WORK = ("message", "byte", "entry", "sync", "request", "job", "timer")
LOADS = {"read": "Point reads", "write": "One-shard writes", "two-shards": "Two-shard updates"}
FITTED_SIZE = 9
PREDICTED_SIZES = (3, 6)
QUOTA_SIZES = (3, 6, 12)
# The sizes that forecast, and the sizes that each forecasts. A single node keeps its one replica.
FORECASTS = {1: [3], 3: [6, 12]}
# The requests a second of a whole real cluster. They are low, because processes that wait for one
# of two cores form larger batches than nodes with a core each.
REAL_RATES = {
    "read": (144, 360),
    "write": (108, 252),
    "long-write": (108,),
    "two-shards": (36, 90),
}
FIT_ROUNDS = 2
DESCENT_ROUNDS = 5000
# The equal load is this share of what saturates the smallest cluster. Batches grow with the load,
# so a lower share underestimates the capacity.
LOAD_SHARE = 0.9
# A run measures this many milliseconds of all nodes together, but no less than the bound.
NODE_MILLISECONDS = 12_000
MILLISECONDS_MIN = 200
# The low rates of real nodes need longer runs.
FIT_MILLISECONDS = 2000
# Saturated runs take long to simulate and to warm up, so larger clusters get only the equal load.
SATURATED_SIZE_MAX = 48
WARM_UP_MILLISECONDS = 150
LARGE_WARM_UP_MILLISECONDS = 60

Run = dict[str, float]
# The work per second of a simulated node, and the share of a core that the real node has used.
Sample = tuple[list[float], float]


def kept(options: argparse.Namespace, key: Json, run: Callable[[], Json]) -> Json:
    path = options.runs / f"{hashlib.sha256(json.dumps(key).encode()).hexdigest()[:16]}.json"
    if not path.exists():
        path.write_text(json.dumps({"key": key, "result": run()}))
    return json.loads(path.read_text())["result"]


def simulate(options: argparse.Namespace, size: int, loads: list[str], *flags: str) -> list[Run]:
    length = max(NODE_MILLISECONDS // size, MILLISECONDS_MIN)
    if size <= FITTED_SIZE:
        length = FIT_MILLISECONDS
    warm_up = WARM_UP_MILLISECONDS if size <= SATURATED_SIZE_MAX else LARGE_WARM_UP_MILLISECONDS
    words = ["--nodes", str(size), "--measure-ms", str(length), *flags, *loads]
    words += ["--warm-up-ms", str(warm_up)]

    def run() -> list[Run]:
        command = [options.sim, "scale", "--costs", str(options.costs), *words]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        require(done.returncode == 0, f"{' '.join(command)}: {done.stderr.strip()}")
        lines = ((word.split("=") for word in line.split()[1:]) for line in done.stdout.splitlines())
        return [{name: float(value) for name, value in line} for line in lines]

    runs = kept(options, [words, options.costs.read_text()], run)
    for load, one in zip(loads, runs, strict=True):
        if one["failed"] or one["election"]:
            say(f"warning: {load} on {size} nodes had an election or failed requests")
    return runs


def say_table(head: list[str], rows: list[list[object]]) -> None:
    table: list[list[str] | list[object]] = [head, ["---"] * len(head), *rows]
    for row in table:
        say(f"| {' | '.join(map(str, row))} |")
    say("")


def least_squares(samples: list[Sample]) -> list[float]:
    """Returns the non-negative costs with the least relative error, by coordinate descent."""
    columns = [[work[kind] / used for work, used in samples] for kind in range(len(WORK))]
    costs, errors = [0.0] * len(WORK), [1.0] * len(samples)
    for _ in range(DESCENT_ROUNDS):
        for kind, column in enumerate(columns):
            pairs = list(zip(column, errors, strict=True))
            step = max(sum(x * e for x, e in pairs) / sum(x * x for x in column), -costs[kind])
            costs[kind] += step
            errors = [e - step * x for x, e in pairs]
    return costs


def compare(options: argparse.Namespace, size: int) -> list[tuple[str, Run, Run]]:
    """Returns each load with its real and its simulated run."""
    rates = [(load, rate // size) for load, both in REAL_RATES.items() for rate in both]
    rates.insert(0, ("idle", 0))
    real = kept(options, [size, rates], lambda: measure_real(options.quadraft, size, rates))
    loads = [f"{load}:{rate}" if rate else load for load, rate in rates]
    return list(zip(loads, real, simulate(options, size, loads), strict=True))


def step_fit(options: argparse.Namespace) -> None:
    options.costs.write_text("")
    # The costs change the sizes of batches a little, and so the counts.
    for _ in range(FIT_ROUNDS):
        samples = [
            ([simulated[role + kind] for kind in WORK], real[f"{role}use"])
            for _, real, simulated in compare(options, FITTED_SIZE)
            for role in ("", "leader_")
        ]
        costs = zip(WORK, least_squares(samples), strict=True)
        lines = "".join(f"{kind} {1e9 * cost:.0f}\n" for kind, cost in costs)
        options.costs.write_text(f"# Nanoseconds, written by `tools/bench/scaling.py fit`.\n{lines}")
    say(options.costs.read_text())
    rows: list[list[object]] = []
    for size in PREDICTED_SIZES:
        for load, *runs in compare(options, size):
            real, model = (1000 * (size * one["use"] + one["leader_use"]) for one in runs)
            rows.append([size, f"`{load}`", f"{real:.0f}", f"{model:.0f}", f"{model / real - 1:+.0%}"])
    say_table(["data nodes", "load", "real, ms/s", "model, ms/s", "error"], rows)


def capacity(run: Run) -> float:
    return run["served"] / max(run["use_max"], run["leader_use"])


def of_linear(curve: dict[int, float], size: int) -> str:
    return f"{curve[size] / size / (curve[min(curve)] / min(curve)):.0%}"


def equal_rates(options: argparse.Namespace, loads: list[str]) -> dict[str, int]:
    runs = zip(loads, simulate(options, options.sizes[0], loads), strict=True)
    return {load: round(LOAD_SHARE * run["served"] / run["nodes"]) for load, run in runs}


def say_curve(runs: dict[int, Run], estimated: dict[int, float], saturated: dict[int, float]) -> None:
    rows: list[list[object]] = []
    for size, run in runs.items():
        row: list[object] = [size, f"{estimated[size]:,.0f}", of_linear(estimated, size)]
        row.append(", ".join(f"{run[name]:.0%}" for name in ("use", "use_max", "leader_use")))
        row.append(f"{run['p50_ms']:.1f}, {run['p99_ms']:.1f}")
        if size in saturated:
            row += [f"{saturated[size]:,.0f}", f"{estimated[size] / saturated[size] - 1:+.0%}"]
        else:
            row += ["", ""]
        rows.append(row)
    head = ["data nodes", "estimated", "of linear", "use: mean, highest, system leader"]
    say_table([*head, "p50, p99 in ms", "saturated", "error of the estimate"], rows)


def step_curve(options: argparse.Namespace) -> None:
    loads = [f"{load}:{rate}" for load, rate in equal_rates(options, list(LOADS)).items()]
    flags = ["--logins"] if options.logins else []
    equal = {size: simulate(options, size, ["idle", *loads], *flags) for size in options.sizes}
    small = [size for size in options.sizes if size <= SATURATED_SIZE_MAX]
    full = {size: simulate(options, size, list(LOADS), *flags) for size in small}
    panels: dict[str, Curves] = {}
    for i, title in enumerate(LOADS.values()):
        runs = {size: equal[size][1 + i] for size in equal}
        estimated = {size: capacity(run) for size, run in runs.items()}
        saturated = {size: full[size][i]["served"] for size in full}
        panels[title] = {"estimated": estimated, "saturated": saturated}
        say(f"**{title}** (`{loads[i]}`):\n")
        say_curve(runs, estimated, saturated)
    rows: list[list[object]] = []
    for size, (idle, *_) in equal.items():
        uses = (f"{1000 * idle[name]:.1f}" for name in ("use", "leader_use"))
        rows.append([size, f"{idle['byte']:,.0f}", *uses])
    say_table(["data nodes", "data node, B/s", "data node, ms/s", "system leader, ms/s"], rows)
    options.svg.write_text(plot(panels))


def step_bends(options: argparse.Namespace) -> None:
    writes = equal_rates(options, list(LOADS))["write"]
    sessions = equal_rates(options, ["sessions"])["sessions"]
    sizes = (options.sizes[0], options.bend_size)
    rows: list[list[object]] = []
    for load, *flags in (
        [f"write:{writes}"],
        [f"write:{writes}", "--no-relays"],
        [f"sessions:{sessions}"],
        [f"sessions-in-one-shard:{sessions}"],
    ):
        curve = {size: capacity(simulate(options, size, [load], *flags)[0]) for size in sizes}
        rates = (f"{rate:,.0f}" for rate in curve.values())
        rows.append([f"`{' '.join([load, *flags])}`", *rates, of_linear(curve, options.bend_size)])
    say_table(["load", *(f"{size} data nodes" for size in sizes), "of linear"], rows)


def step_quota(options: argparse.Namespace) -> None:
    loads = ["read", "write"]
    turns = take_turns(QUOTA_SIZES, lambda size: measure_under_quota(options, size), options.turns)
    real = {
        size: {load: statistics.median(one[load] for one in runs) for load in loads}
        for size, runs in zip(QUOTA_SIZES, turns, strict=True)
    }
    model = {size: dict(zip(loads, simulate(options, size, loads), strict=True)) for size in QUOTA_SIZES}
    rows: list[list[object]] = []
    for load in loads:
        rates = (f"{real[size][load]:,.0f}" for size in QUOTA_SIZES)
        growths = []
        for few, many in itertools.pairwise(QUOTA_SIZES):
            growth = real[many][load] / real[few][load]
            predicted = model[many][load]["served"] / model[few][load]["served"]
            growths.append(f"{growth:.2f} ({predicted / growth - 1:+.0%})")
        rows.append([LOADS[load], *rates, *growths])
    steps = (f"{many} over {few} (error of the model)" for few, many in itertools.pairwise(QUOTA_SIZES))
    say_table(["requests a second", *(f"{size} data nodes" for size in QUOTA_SIZES), *steps], rows)


def step_forecast(options: argparse.Namespace) -> None:
    shapes = {(few, size): (size, min(few, REPLICAS)) for few, larger in FORECASTS.items() for size in (few, *larger)}
    sides = list(shapes.values())
    turns = kept(options, sides, lambda: take_turns(sides, lambda side: measure_under_quota(options, *side), options.turns))
    real = dict(zip(shapes, turns, strict=True))
    cases = list(itertools.product(("read", "write"), FORECASTS))
    # These clusters are nearly idle, so they can run together.
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        forecasts = [pool.submit(forecast_growth, options, few, load, FORECASTS[few]) for load, few in cases]
    rows: list[list[object]] = []
    for (load, few), forecast in zip(cases, forecasts, strict=True):
        for many, predicted in zip(FORECASTS[few], forecast.result(), strict=True):
            growths = [b[load] / a[load] for a, b in zip(real[few, few], real[few, many], strict=True)]
            growth = statistics.median(growths)
            measured = f"{growth:.2f} ({min(growths):.2f} to {max(growths):.2f})"
            errors = (f"{factor / growth - 1:+.0%}" for factor in (predicted, many / few))
            rows.append([LOADS[load], f"{few} to {many}", measured, f"{predicted:.2f}", *errors])
    say_table(["load", "data nodes", "real growth", "forecast", "its error", "error of linear growth"], rows)


STEPS = {"fit": step_fit, "curve": step_curve, "bends": step_bends, "quota": step_quota, "forecast": step_forecast}


def main() -> None:
    parser = Arguments(__doc__, seconds=4)
    parser.add("steps", nargs="+", choices=list(STEPS))
    parser.add("--runs", required=True, type=pathlib.Path, help="the folder for the results of runs")
    parser.add("--quadraft", default="bazel-bin/tools/quadraft", help="the program (%(default)s)")
    parser.add("--sim", default="bazel-bin/tools/quadraft-sim", help="the simulator (%(default)s)")
    parser.add("--costs", default="sim/scale/costs.txt", type=pathlib.Path, help="(%(default)s)")
    parser.add("--svg", default="docs/scaling.svg", type=pathlib.Path, help="(%(default)s)")
    sizes = [12, 24, 48, 99, 300, 999]
    parser.add("--sizes", nargs="+", type=int, default=sizes, help="data nodes, ascending %(default)s")
    parser.add("--logins", action="store_true", help="curve: every request has a token")
    parser.add("--bend-size", type=int, default=99, help="bends: the larger cluster (%(default)s)")
    parser.add("--bench-http", default="bazel-bin/tools/bench/bench-http", help="quota, forecast: (%(default)s)")
    parser.add("--turns", type=int, default=3, help="quota, forecast: how often each size runs (%(default)s)")
    parser.add("--cores", type=float, default=0.1, help="quota, forecast: the share of each node (%(default)s)")
    parser.add("--cgroup", type=pathlib.Path, help="quota, forecast: a control group whose children get the CPU controller")
    options = parser.parse()
    if {"quota", "forecast"} & set(options.steps) and options.cgroup is None:
        parser.error("`quota` and `forecast` need --cgroup")
    options.runs.mkdir(parents=True, exist_ok=True)
    for name in options.steps:
        STEPS[name](options)


if __name__ == "__main__":
    run_checks(main)
