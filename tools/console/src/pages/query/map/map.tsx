// The geometries of an answer as a map, with the values of one row beside it.
import { Fragment } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { count } from "../../../ui/format";
import { declaredPrefixes } from "../../../ui/prefixes";
import { Cell } from "../result/cell";
import type { Run } from "../run";
import type { Canvas } from "./canvas";
import { findLiterals, termsOf } from "./literals";
import "./map.css";
import type { Shapes } from "./shapes";

const geometriesMax = 20_000;
const systemShownMax = 200;
const units = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });

export function MapView({ run }: { run: Run }) {
  const found = useMemo(() => findLiterals(run, geometriesMax), [run.rows]);
  const box = useRef<HTMLDivElement>(null);
  const [canvas, setCanvas] = useState<Canvas>();
  const [failed, setFailed] = useState(false);
  const [hovered, setHovered] = useState<number>();
  const [clicked, setClicked] = useState<number>();
  const [width, setWidth] = useState<number>();
  useEffect(() => {
    let gone = false;
    let made: Canvas | undefined;
    import("./canvas")
      .then(({ draw }) => gone || setCanvas((made = draw(box.current!, found.literals, { hovered: setHovered, clicked: setClicked, spans: setWidth }))))
      .catch(() => setFailed(true));
    return () => ((gone = true), made?.destroy());
  }, [found]);
  // By now the line above the map has its text, so the map has its final height.
  useEffect(() => canvas?.show(), [canvas]);
  const chosen = hovered ?? clicked;
  useEffect(() => canvas?.mark(chosen), [canvas, chosen]);

  const drawn = canvas?.shapes.drawn ?? [];
  const row = chosen === undefined ? undefined : drawn[chosen]?.row;
  const step = (by: number): void => {
    const next = ((clicked ?? (by > 0 ? -1 : 0)) + by + drawn.length) % drawn.length;
    setClicked(next);
    canvas?.show(next);
  };
  return (
    <div class="q-graph q-map">
      <p class="q-line" role="note">
        {canvas ? summaryOf(canvas.shapes, found.unreadRows) : failed ? "The map could not be loaded. The table has all values." : "Drawing…"}
      </p>
      <div class="q-picture" ref={box} role="application" tabIndex={0} aria-label="Map. The arrow keys move it, and plus and minus zoom.">
        {width !== undefined && <span class="q-span">{units.format(width)} units across</span>}
      </div>
      <div class="q-things">
        <p class="row">
          <button class="quiet" disabled={drawn.length === 0} onClick={() => step(-1)}>Previous</button>
          <button class="quiet" disabled={drawn.length === 0} onClick={() => step(1)}>Next</button>
          <button class="quiet" disabled={drawn.length === 0} onClick={() => canvas?.show()}>Show all</button>
        </p>
        <div role="status" aria-label="Values of the row">
          {row === undefined ? <p class="soft">Point at a geometry to see its row, and click to keep it here.</p> : <Values run={run} row={row} />}
        </div>
      </div>
    </div>
  );
}

function Values({ run, row }: { run: Run; row: number }) {
  const own = useMemo(() => declaredPrefixes(run.text), [run.text]);
  const terms = useMemo(() => termsOf(run, row), [run.rows, row]);
  return (
    <>
      <p><strong>Row {count(row + 1)}</strong></p>
      <dl>{run.rows!.names.map((name, at) => terms[at] && <Fragment key={at}><dt>{name}</dt><dd><Cell term={terms[at]} own={own} /></dd></Fragment>)}</dl>
    </>
  );
}

function summaryOf({ drawn, system, left }: Shapes, unreadRows: number): string {
  const reasons: [number, string][] = [
    [left.tooLarge, "with more vertices than the map has room for"],
    [left.otherSystem, "in another reference system"],
    [left.unreadable, "that cannot be read"],
    [left.empty, "without any point"],
    [unreadRows, `${unreadRows === 1 ? "row" : "rows"} at the end of this large answer`],
  ];
  const omitted = reasons.filter(([number]) => number > 0).map(([number, why]) => `${count(number)} ${why}`);
  const shown = `The map shows ${count(drawn.length)} ${drawn.length === 1 ? "geometry" : "geometries"}${system && ` in the coordinates of ${system.slice(0, systemShownMax)}`}.`;
  return omitted.length === 0 ? shown : `${shown} It leaves out ${new Intl.ListFormat("en").format(omitted)}. The table has all of them.`;
}
