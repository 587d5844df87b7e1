// A picture of a resource's neighbours, each of which expands on a click. The list beside it says the
// same, and is what keys and screen readers reach.
import type { Core } from "cytoscape";
import { useEffect, useRef, useState } from "preact/hooks";
import { graphCanvas, placeInCells, shortLabel } from "../../ui/graph_canvas";
import { messageOf, Notice } from "../../ui/notice";
import { shorten } from "../../ui/prefixes";
import { labelOf } from "./labels";
import { Name } from "./name";
import { cellsOf, expanded, linksAtOnce, neighbourhoodOf, resourcesMax, type Neighbour, type Neighbourhood } from "./neighbourhood";

const cellGap = 6;
const margin = 20;
// A picture that does not fit at this size is dragged, since smaller labels cannot be read.
const zoomMin = 0.8;

const linkText = ({ link }: Neighbour) => (link ? `${link.incoming ? "←" : "→"} ${shortLabel(shorten(link.predicate))}` : "");

function redraw(graph: Core, around: Neighbourhood, names: string[], focus: string): void {
  graph.elements().remove();
  graph.add([
    ...[...around.resources.values()].map((one, at) => ({
      classes: one.read > 0 || !one.more ? "beside expanded" : "beside",
      data: { id: one.iri, label: `${shortLabel(names[at]!)}\n${linkText(one)}`.trim() },
    })),
    ...[...around.links].map(([id, link]) => ({ data: { id, ...link } })),
  ]);
  placeInCells(graph, cellsOf(around), cellGap);
  graph.fit(undefined, margin);
  if (graph.zoom() > 1) graph.zoom(1).center();
  if (graph.zoom() < zoomMin) graph.zoom(zoomMin).center(graph.getElementById(focus).closedNeighborhood());
}

export function Neighbours({ iri }: { iri: string }) {
  const [shown, setShown] = useState(false);
  return (
    <section class="card side" aria-label="Neighbours">
      <div class="top">
        <h2>Neighbours</h2>
        <button class="quiet" aria-expanded={shown} onClick={() => setShown(!shown)}>{shown ? "Hide the picture" : "Show a picture"}</button>
      </div>
      {shown && <Picture key={iri} iri={iri} />}
    </section>
  );
}

function Picture({ iri }: { iri: string }) {
  const box = useRef<HTMLDivElement>(null);
  const [graph, setGraph] = useState<Core>();
  const [{ around, focus }, setState] = useState({ around: neighbourhoodOf(iri), focus: iri });
  const [error, setError] = useState<unknown>();
  // Each expansion builds on the one before it.
  const latest = useRef(Promise.resolve(around));
  const expand = (one: string) => {
    latest.current = latest.current.then(async (before) => {
      if (!before.resources.get(one)?.more || before.resources.size + linksAtOnce > resourcesMax) return before;
      setError(undefined);
      const after = await expanded(before, one).catch((failed: unknown) => (setError(failed), before));
      setState({ around: after, focus: one });
      return after;
    });
  };
  useEffect(() => {
    const made = graphCanvas(box.current!);
    made.then((one) => setGraph(one.on("tap", "node", (event) => expand(event.target.id())) as Core), setError);
    expand(iri);
    return () => void made.then((one) => one.destroy(), () => undefined);
  }, []);
  const all = [...around.resources.values()];
  const names = all.map((one) => labelOf(one.iri).value ?? shorten(one.iri));
  useEffect(() => graph && redraw(graph, around, names, focus), [graph, around, names.join("\n")]);
  const full = all.length + linksAtOnce > resourcesMax;
  return (
    <>
      <p class="soft small">
        {full ? `The picture has room for ${resourcesMax} resources. Open one of them to go on from there.` : `A click on a resource adds its next ${linksAtOnce} links. Drag the picture to move it.`}
      </p>
      {error !== undefined && <Notice kind="error">{messageOf(error)}</Notice>}
      <div class="neighbours">
        <div ref={box} role="img" aria-label={`Picture of ${all.length} resources; the list beside it says the same`} />
        <ul class="plain" aria-label="Resources in the picture">
          {[...cellsOf(around).keys()].map((key) => around.resources.get(key)!).map((one) => (
            <li key={one.iri}>
              <small class="soft">{linkText(one)}</small> <Name iri={one.iri} />{" "}
              <button class="quiet fold" aria-disabled={full || !one.more} onClick={() => expand(one.iri)}>
                {!one.more ? "complete" : one.read > 0 ? "more" : "expand"}<span class="hidden">: {shorten(one.iri)}</span>
              </button>
            </li>
          ))}
        </ul>
      </div>
    </>
  );
}
