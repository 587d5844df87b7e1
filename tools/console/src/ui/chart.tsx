// Lines over time, with their values as text: the latest ones, or those under the cursor, which the arrow keys move as well.
//
//   <Chart title="Queries a second" span={3600} times={seconds} incomplete={[]} lines={[{ label: "queries", values }]} format={(value) => value.toFixed(1)} />
import { useEffect, useRef, useState } from "preact/hooks";
import uPlot from "uplot";
import "uplot/dist/uPlot.min.css";
import "./chart.css";

export interface Line {
  label: string;
  values: (number | null)[]; // One for each time.
}

export interface ChartProps {
  title: string;
  span: number; // Seconds that the chart is wide, whether or not there are values for all of them.
  times: number[]; // Seconds since 1970, growing.
  lines: Line[];
  format: (value: number) => string;
  // For each time, this says what its values lack, or is empty. Times with such a text are shaded.
  incomplete: string[];
}

const height = 130;
const colours = ["--accent", "--iri", "--literal", "--soft"];
const dashes = [[], [6, 3], [2, 3], [10, 3, 2, 3]]; // Lines differ without their colours, too.
const look = (i: number) => ({ colour: colours[i % colours.length]!, dash: dashes[(i + Math.floor(i / colours.length)) % dashes.length]! });

export function Chart({ title, span, times, lines, format, incomplete }: ChartProps) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot | undefined>(undefined);
  const [at, setAt] = useState<number | null>(null); // The place under the cursor; null: none.
  const known = lines.some(({ values }) => values.some((value) => value !== null));
  const width = useRef(span);
  width.current = span;
  const shaded = useRef(incomplete);
  shaded.current = incomplete;
  const labels = lines.map(({ label }) => label).join("\n");

  useEffect(() => {
    if (!known || !place.current) return undefined;
    const made = new uPlot(options(place.current, width, shaded, lines, format, setAt), [times, ...lines.map(({ values }) => values)], place.current);
    plot.current = made;
    const ended = follow(made, place.current);
    return () => {
      ended();
      made.destroy();
      plot.current = undefined;
    };
  }, [known, labels]);
  useEffect(() => plot.current?.setData([times, ...lines.map(({ values }) => values)]), [times, lines, incomplete]);

  const move = (event: KeyboardEvent) => {
    const last = times.length - 1;
    const from = at ?? last;
    const step = event.shiftKey ? 10 : 1;
    const to = { ArrowLeft: from - step, ArrowRight: from + step, Home: 0, End: last }[event.key];
    if (to === undefined || !plot.current) return;
    event.preventDefault();
    const index = Math.max(0, Math.min(last, to));
    plot.current.setCursor({ left: plot.current.valToPos(times[index]!, "x"), top: 0 });
  };
  const shown = at !== null && at < times.length ? at : null;
  const moment = (index: number) => [timeText(times[index]!), incomplete[index]].filter(Boolean).join(", ");
  const said = lines.map(({ label, values }) => `${label} ${text(shown === null ? latest(values) : values[shown], format)}`).join(", ");
  return (
    <figure class="chart">
      <figcaption>
        <strong>{title}</strong>
        <span class="time">{shown === null ? "" : moment(shown)}</span>
      </figcaption>
      {known ? (
        <>
          <ul class="values">
            {lines.map(({ label, values }, i) => (
              <li key={label}>
                {lines.length > 1 && <Sample {...look(i)} />}
                {lines.length > 1 && `${label} `}<b>{text(shown === null ? latest(values) : values[shown], format)}</b>
              </li>
            ))}
          </ul>
          <div
            ref={place} class="plot" role="slider" tabIndex={0} onKeyDown={move} aria-label={title} aria-valuemin={0} aria-valuemax={times.length - 1}
            aria-valuenow={shown ?? times.length - 1} aria-valuetext={`${moment(shown ?? times.length - 1)}: ${said}`}
          />
          <p class="hidden">{lines.map((line) => summary(line, format)).join(" ")}</p>
        </>
      ) : (
        <p class="soft">Nothing was measured in this time.</p>
      )}
    </figure>
  );
}

function Sample({ colour, dash }: { colour: string; dash: number[] }) {
  return (
    <svg width="22" height="8" aria-hidden="true">
      <line x1="0" y1="4" x2="22" y2="4" stroke={`var(${colour})`} stroke-width="2" stroke-dasharray={dash.join(" ")} />
    </svg>
  );
}

const latest = (values: Line["values"]) => values.findLast((value) => value !== null);
const text = (value: number | null | undefined, format: ChartProps["format"]) => (value === null || value === undefined ? "–" : format(value));
const timeText = (seconds: number) => new Date(seconds * 1000).toLocaleTimeString("en-GB");

function summary({ label, values }: Line, format: ChartProps["format"]): string {
  let [least, most] = [Infinity, -Infinity];
  for (const value of values) if (value !== null) [least, most] = [Math.min(least, value), Math.max(most, value)];
  if (most < least) return `${label}: nothing measured.`;
  return `${label}: latest ${text(latest(values), format)}, smallest ${format(least)}, largest ${format(most)}.`;
}

// Canvases know no variables of style sheets, so an element is asked what a colour is just now.
function colourOf(name: string, near: HTMLElement): string {
  const probe = document.createElement("span");
  probe.style.color = `var(${name})`;
  near.append(probe);
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

// Fills the background of each incomplete point, halfway to its neighbours.
function shade(plot: uPlot, incomplete: string[], place: HTMLElement): void {
  const { ctx, bbox, data: [times] } = plot;
  const half = ((times[1] ?? 0) - (times[0] ?? 0)) / 2;
  const xOf = (time: number) => Math.round(Math.max(bbox.left, Math.min(bbox.left + bbox.width, plot.valToPos(time, "x", true))));
  ctx.save();
  ctx.fillStyle = colourOf("--warn", place);
  ctx.globalAlpha = 0.18;
  for (let i = 0; i < times.length; ++i)
    if (incomplete[i]) ctx.fillRect(xOf(times[i]! - half), bbox.top, xOf(times[i]! + half) - xOf(times[i]! - half), bbox.height);
  ctx.restore();
}

function options(
  place: HTMLElement, span: { current: number }, incomplete: { current: string[] }, lines: Line[], format: ChartProps["format"], setAt: (at: number | null) => void,
): uPlot.Options {
  const axis = { stroke: () => colourOf("--soft", place), font: "12px system-ui, sans-serif", ticks: { show: false } };
  const grid = { stroke: () => colourOf("--line", place), width: 1 };
  const hours = (seconds: number) => new Date(seconds * 1000).toLocaleTimeString("en-GB", { hour: "2-digit", minute: "2-digit" });
  return {
    width: place.clientWidth,
    height,
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: "quadraft" } }, // All charts show the same moment.
    scales: { x: { range: (_, __, last) => [last - span.current, last] }, y: { range: (_, __, most) => [0, most > 0 ? most * 1.1 : 1] } },
    axes: [
      { ...axis, grid: { show: false }, size: 24, values: (_, splits) => splits.map(hours) },
      { ...axis, grid, size: 62, space: 32, values: (_, splits) => splits.map((value) => (value === null ? "" : format(value))) },
    ],
    series: [
      {},
      ...lines.map((_, i): uPlot.Series => ({
        stroke: () => colourOf(look(i).colour, place),
        dash: look(i).dash,
        width: 1.5,
        points: { filter: (u, series) => alone(u.data[series] ?? []), show: true, size: 4 },
      })),
    ],
    hooks: { drawClear: [(u) => shade(u, incomplete.current, place)], setCursor: [(u) => setAt(u.cursor.idx ?? null)] },
  };
}

// A value between two unknown ones is on no line: it is drawn as a point.
function alone(values: ArrayLike<number | null | undefined>): number[] {
  const found: number[] = [];
  for (let i = 0; i < values.length; ++i) if (values[i] != null && values[i - 1] == null && values[i + 1] == null) found.push(i);
  return found;
}

// Keeps its size and colours those of the page.
function follow(plot: uPlot, place: HTMLElement): () => void {
  const sizes = new ResizeObserver(() => plot.setSize({ width: place.clientWidth, height }));
  sizes.observe(place);
  const redraw = () => plot.redraw(false);
  const themes = new MutationObserver(redraw);
  themes.observe(document.documentElement, { attributeFilter: ["data-theme"] });
  const dark = matchMedia("(prefers-color-scheme: dark)");
  dark.addEventListener("change", redraw);
  return () => {
    sizes.disconnect();
    themes.disconnect();
    dark.removeEventListener("change", redraw);
  };
}
